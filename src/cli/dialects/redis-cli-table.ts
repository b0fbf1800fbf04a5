/**
 * Tables of the commands and options of `redis-cli --cluster`, and the flags of trib that they map to. Includes the
 * spellings of Valkey.
 * Source: redis-cli.c (parseOptions, clusterManagerCommands), valkey-cli.c.
 */

/** An option of redis-cli and the flag of trib that replaces it. */
export interface Option {
  readonly valued: boolean;
  /** Without dashes. Undefined: the option is accepted and ignored. */
  readonly flag: string | undefined;
  /** Only for counts: the limit of the flag. Greater values have the same effect as this one. */
  readonly max?: number;
}

const toggle = (flag?: string): Option => ({ valued: false, flag });
const valued = (flag?: string): Option => ({ valued: true, flag });
const count = (flag: string, max = Number.MAX_SAFE_INTEGER): Option => ({ valued: true, flag, max });

/** The safety flags of trib that --cluster accepts too, so that a script can follow the advice of a refusal. */
const advisedSwitches = [
  ...['allow-data-loss', 'allow-eviction', 'no-save', 'copy-setup', 'separate-volumes', 'no-verify-name'],
  ...['durable', 'no-durable', 'fail-on-doubt', 'no-fail-on-doubt'],
];

/** Options of every command, except -h, -p, -u, -d, -4, -6, -x and -X, which are not simple flags. */
export const commonOptions: Readonly<Record<string, Option>> = {
  '-a': valued('pass'),
  '--pass': valued('pass'),
  '--password': valued('pass'),
  '--user': valued('user'),
  '--askpass': toggle('askpass'),
  '--tls': toggle('tls'),
  '--sni': valued('sni'),
  '--cacert': valued('cacert'),
  '--cacertdir': valued('cacertdir'),
  '--cert': valued('cert'),
  '--key': valued('key'),
  '--insecure': toggle('insecure'),
  '--no-verify-hostname': toggle('no-verify-name'),
  '--tls-expected-peer-name': valued('tls-expected-peer-name'),
  '--tls-ciphers': valued('tls-ciphers'),
  '--tls-ciphersuites': valued('tls-ciphersuites'),
  '--tls-groups': valued('tls-groups'),
  '-t': valued('connect-timeout'),
  // Flags of trib, for scripts that adopt them step by step.
  '--json': toggle('json'),
  '--events': toggle('events'),
  '--no-color': toggle('no-color'),
  ...Object.fromEntries(advisedSwitches.map((flag) => [`--${flag}`, toggle(flag)])),
  '--engine': valued('engine'),
  // Output format, protocol and database have no effect on cluster commands.
  '--no-auth-warning': toggle(),
  '--raw': toggle(),
  '--no-raw': toggle(),
  '--csv': toggle(),
  '--quoted-input': toggle(),
  '--quoted-json': toggle(),
  '--mono': toggle(),
  '--verbose': toggle(),
  '-c': toggle(),
  '-e': toggle(),
  '-2': toggle(),
  '-3': toggle(),
  '-n': valued(),
  '-r': valued(),
  '-i': valued(),
  '-D': valued(),
  '--show-pushes': valued(),
  // trib names its connections itself.
  '--name': valued(),
  // redis-cli ignores these with --cluster: the Unix socket and its other modes.
  '-s': valued(),
  '--mptcp': toggle(),
  '--stat': toggle(),
  '--latency': toggle(),
  '--latency-dist': toggle(),
  '--latency-history': toggle(),
  '--lru-test': valued(),
  '--slave': toggle(),
  '--replica': toggle(),
  '--rdb': valued(),
  '--functions-rdb': valued(),
  '--pipe': toggle(),
  '--pipe-timeout': valued(),
  '--bigkeys': toggle(),
  '--memkeys': toggle(),
  '--memkeys-samples': valued(),
  '--keystats': toggle(),
  '--keystats-samples': valued(),
  '--hotkeys': toggle(),
  '--hotkeys-count': valued(),
  '--scan': toggle(),
  '--pattern': valued(),
  '--quoted-pattern': valued(),
  '--count': valued(),
  '--cursor': valued(),
  '--top': valued(),
  '--vset-recall': valued(),
  '--vset-recall-count': valued(),
  '--vset-recall-ef': valued(),
  '--vset-recall-ele': valued(),
  '--intrinsic-latency': valued(),
};

/** Options without effect on atomic migrations: valkey-cli ignores them there, trib refuses them. */
export const migrateOptions = ['pipeline', 'replace'];

/** Options of the cluster manager, without the prefix "--cluster-". */
export const clusterOptions: Readonly<Record<string, Option>> = {
  yes: toggle('yes'),
  replicas: count('replicas'),
  'master-id': valued('master-id'),
  slave: toggle('replica'),
  from: valued('from'),
  to: valued('to'),
  slots: count('slots', 16_384),
  timeout: count('timeout', 2_147_483_647),
  pipeline: count('pipeline', 100_000),
  replace: toggle('replace'),
  'use-atomic-slot-migration': toggle('engine=atomic'),
  copy: toggle('copy'),
  threshold: valued('threshold'),
  simulate: toggle('simulate'),
  'use-empty-masters': toggle('use-empty-masters'),
  'only-masters': toggle('masters'),
  'only-replicas': toggle('replicas'),
  'search-multiple-owners': toggle('search-multiple-owners'),
  'fix-with-unreachable-masters': toggle('fix-with-unreachable-masters'),
  'from-user': valued('from-user'),
  'from-pass': valued('from-pass'),
  'from-askpass': toggle('from-askpass'),
};

/** Options that Valkey has renamed. */
export const valkeySpellings: Readonly<Record<string, string>> = {
  'primary-id': 'master-id',
  replica: 'slave',
  'use-empty-primaries': 'use-empty-masters',
  'only-primaries': 'only-masters',
  'fix-with-unreachable-primaries': 'fix-with-unreachable-masters',
};

export const clusterPrefix = '--cluster-';

/** Takes all following words that contain "=": `--cluster-weight a=1 b=2`. */
export const weightOption = '--cluster-weight';

export interface ClusterCommand {
  /** Minimum and maximum number of arguments. */
  readonly least: number;
  readonly most: number;
  /** Arguments as the help shows them. */
  readonly words: string;
  /** Cluster manager options that affect the command. Others are ignored, as in redis-cli. */
  readonly options: readonly string[];
  /** redis-cli changes the cluster without asking, even without --cluster-yes. */
  readonly neverAsks?: true;
}

const any = Number.POSITIVE_INFINITY;
const node = 'host:port';

export const clusterCommands: Readonly<Record<string, ClusterCommand>> = {
  create: { least: 1, most: any, words: 'host1:port1 ... hostN:portN', options: ['replicas', 'yes'] },
  check: { least: 1, most: 2, words: node, options: ['search-multiple-owners'] },
  info: { least: 1, most: 2, words: node, options: [] },
  fix: {
    least: 1,
    most: 2,
    words: node,
    options: ['search-multiple-owners', 'fix-with-unreachable-masters', 'timeout', 'pipeline', 'replace'],
    neverAsks: true,
  },
  reshard: {
    least: 1,
    most: 2,
    words: node,
    options: [
      ...['from', 'to', 'slots', 'yes', 'timeout', 'pipeline', 'replace'],
      'use-atomic-slot-migration',
    ],
  },
  rebalance: {
    least: 1,
    most: 2,
    words: node,
    options: [
      ...['weight', 'use-empty-masters', 'timeout', 'simulate', 'pipeline', 'threshold', 'replace'],
      'use-atomic-slot-migration',
    ],
    neverAsks: true,
  },
  'add-node': {
    least: 2,
    most: 2,
    words: 'new_host:new_port existing_host:existing_port',
    options: ['slave', 'master-id'],
    neverAsks: true,
  },
  'del-node': { least: 2, most: 2, words: `${node} node_id`, options: [], neverAsks: true },
  call: {
    least: 2,
    most: any,
    words: `${node} command arg arg .. arg`,
    options: ['only-masters', 'only-replicas'],
  },
  'set-timeout': { least: 2, most: 2, words: `${node} milliseconds`, options: [], neverAsks: true },
  import: {
    least: 1,
    most: 1,
    words: node,
    options: ['from', 'from-user', 'from-pass', 'from-askpass', 'copy', 'replace', 'timeout', 'pipeline'],
    neverAsks: true,
  },
  backup: { least: 2, most: 2, words: `${node} backup_directory`, options: [] },
  help: { least: 0, most: any, words: '', options: [] },
};

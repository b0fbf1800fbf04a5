/** Knows what people type from the habits of other tools, and what they mean by it. Pure. */

import { distance } from 'fastest-levenshtein';
import { advice, distinctAdvice } from '../../core/advice.ts';
import { say, type Text } from '../../core/text.ts';

function inverted(table: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([meant, words]) => words.split(' ').map((word) => [word, meant])),
  );
}

const commandSynonyms = inverted({
  'add-node': 'add join meet',
  backup: 'dump save snapshot',
  call: 'exec run',
  check: 'health doctor describe inspect',
  create: 'init',
  'del-node': 'remove-node delete-node rm-node forget',
  failover: 'promote switchover',
  fix: 'repair',
  clients: 'connections',
  keys: 'scan bigkeys memkeys hotkeys',
  'delete-keys': 'unlink del-keys rm-keys remove-keys',
  locate: 'keyslot where',
  nodes: 'list ls ps',
  profile: 'profiles context',
  rebalance: 'balance',
  replicate: 'replicaof slaveof',
  reshard: 'move move-slots',
  restart: 'upgrade',
  resume: 'continue',
  scale: 'grow shrink resize add-shard remove-shard',
  sync: 'copy',
  up: 'start',
  watch: 'monitor',
});

const flagSynonyms = inverted({
  '--cacert': '--ca --ca-cert --ca-file',
  '--database': '--db -n',
  '--dry-run': '--simulate --noop --what-if',
  '--exclude': '--except --keep',
  '--from': '--source --src',
  '--match': '--pattern --include',
  '--master-id': '--replica-of --replicaof --slaveof --primary --primary-id',
  '--pass': '--auth',
  '--quiet': '--silent',
  '--slots': '--count',
  '--tls': '--ssl',
  '--to': '--target --dest --destination',
  '--user': '--username',
  '--yes': '--assume-yes --auto-approve --no-confirm',
});

const addressFlags = [
  '-h',
  '-p',
  '-u',
  '--host',
  '--hostname',
  '--port',
  '--url',
  '--address',
  '--seed',
  '--cluster',
];

/** Commands in two words, in either order, as gh and kubectl have them. Nouns are in the singular. */
const phrases = inverted({
  'add-node': 'node:add node:join node:meet',
  backup: 'backup:create',
  check: 'node:check node:status node:health cluster:check cluster:status cluster:describe',
  create: 'cluster:create cluster:init',
  'del-node': 'node:remove node:rm node:delete node:del node:forget',
  'delete-keys': 'key:remove key:rm key:delete key:del',
  drain: 'node:drain',
  failover: 'node:failover node:promote',
  keys: 'key:list key:ls key:scan',
  locate: 'key:locate key:find',
  nodes: 'node:list node:ls node:get node:show node:info node:describe',
  'profile add': 'profile:add profile:create',
  'profile list': 'profile:list profile:ls',
  'profile remove': 'profile:remove profile:rm profile:delete profile:del',
  'profile show': 'profile:show profile:get profile:view',
  rebalance: 'slot:rebalance slot:balance',
  'replace-node': 'node:replace',
  reshard: 'slot:move slot:migrate slot:reshard',
  restore: 'backup:restore',
  scale: 'shard:add shard:remove shard:rm shard:delete shard:del',
  slots: 'slot:list slot:ls slot:get slot:show',
  'call HOST:PORT config get NAME': 'config:get config:show config:list',
  'call HOST:PORT config rewrite': 'config:rewrite',
  'call HOST:PORT config resetstat': 'config:resetstat',
  'call HOST:PORT acl list': 'acl:list acl:ls acl:show acl:user',
  'call HOST:PORT acl getuser NAME': 'acl:getuser acl:get',
  'call HOST:PORT acl setuser NAME RULE': 'acl:setuser',
  'call HOST:PORT acl deluser NAME': 'acl:deluser',
});

/** The nearest command does more than these words ask for, so its name alone would be harmful advice. */
const explanations = new Map(
  Object.entries({
    'stop shutdown': say`${advice`trib down`} stops the cluster of trib up, and deletes its data unless it was started with --keep.\nTo stop a running command, press Ctrl-C or send it SIGTERM.`,
    'destroy cluster:delete cluster:remove cluster:rm': say`To stop the cluster of trib up and delete its data: ${advice`trib down --purge`}`,
    'node:stop node:restart node:shutdown': say`Stop or restart a single server with its supervisor. If it is a master, first run ${advice`trib failover`}.`,
  }).flatMap(([words, text]) => words.split(' ').map((word) => [word, text])),
);

/** Names the commands that show a cluster, for an address or profile that `status` or `node` does not take. */
export function inspectHint(word: string): Text {
  // An address may be a URL with a password, so only a profile is repeated.
  const cluster = /^[@+][\w.-]+$/.test(word) ? word : 'HOST:PORT';
  return say`To check a running cluster: ${advice`trib check ${cluster}`}\nTo list its nodes: ${advice`trib nodes ${cluster}`}`;
}

/** Names the command for two words such as "node list", if there is one. */
export function phraseHint(first: string, second = ''): Text | undefined {
  const [one = '', other] = [first, second].map((word) => word.toLowerCase().replace(/(?<!u|^l)s$/, ''));
  const lookUp = <T>(table: ReadonlyMap<string, T>) =>
    table.get(`${one}:${other}`) ?? table.get(`${other}:${one}`);
  const explanation = lookUp(explanations) ?? explanations.get(one);
  if (explanation !== undefined) return explanation;
  const meant = lookUp(phrases);
  if (meant === undefined || meant === `${first} ${second}`) return undefined;
  return say`Did you mean ${advice`trib ${meant.split(' ')}`}?`;
}

export function meantCommands(typed: string, known: readonly string[]): string[] {
  const word = typed.toLowerCase();
  if (['del', 'delete', 'remove', 'rm'].includes(word)) return ['del-node', 'delete-keys'];
  if (word === 'migrate') return ['reshard', 'sync'];
  if (word === 'set') return [];
  return [commandSynonyms.get(word) ?? misspelled(word, known) ?? abbreviated(word, known) ?? []].flat();
}

/** Allows one slip, or two in a long name. More would turn "replica" into "replace", and "force" into "forget". */
function misspelled(word: string, known: readonly string[]): string | undefined {
  const letters = (text: string): string => [...text].sort().join('');
  const allowsTwo = (name: string): boolean => name.length > 8 || letters(name) === letters(word);
  if (word.length < 3) return known.find((name) => name === word);
  return known
    .filter((name) => distance(word, name) <= (allowsTwo(name) ? 2 : 1))
    .sort((a, b) => distance(word, a) - distance(word, b))[0];
}

function abbreviated(word: string, known: readonly string[]): string | undefined {
  const [name, other] = known.filter((one) => word.length > 2 && one.startsWith(word));
  return other === undefined ? name : undefined;
}

/** A sentence for an argument that is no address, if it looks like a flag without its dashes, or like keys. */
export function argumentHint(word: string, known: readonly string[]): string | undefined {
  const flag = word.replace(/^\p{Pd}*/u, '--');
  if (known.includes(flag)) return `Did you mean ${flag}?`;
  const filters = known.filter((name) => name === '--match' || name === '--exclude');
  if (filters.length === 0 || word.includes('***')) return undefined;
  const ofKeys = `To choose keys, put ${filters.join(' or ')} before each name or pattern.`;
  if (/[*?{\\]|:[a-z]/i.test(word)) return ofKeys;
  return /^[a-z][\w-]*$/i.test(word) ? `Write an address as host:port. ${ofKeys}` : undefined;
}

export interface CommandForm {
  /** With their dashes. */
  readonly flags: readonly string[];
  /** As in the help, without "trib". */
  readonly usage: string;
}

/** Sentences for unknown flags. */
export function flagHints(unknown: readonly string[], command: CommandForm): Text[] {
  const meant = unknown.flatMap((flag) =>
    otherForm(flag, command) === undefined ? (meantFlag(flag, command.flags) ?? []) : [],
  );
  return [
    ...(meant.length === 0 ? [] : [`Did you mean ${meant.join(', ')}?`]),
    ...distinctAdvice(unknown.flatMap((flag) => otherForm(flag, command) ?? [])),
  ];
}

/** Flags of other tools for what trib takes as an argument, by its name in the usage. */
const argumentFlags: readonly (readonly [argument: RegExp, flags: RegExp])[] = [
  [/ (FILE)/, /^(-f|--file|--filename|--config)$/],
  [/ (DIR)/, /^(-f|--file|--dir|--path)$/],
  [/^backup .*(DIR)/, /^(--out|--to)$/],
  [/^restore DIR (HOST:PORT)/, /^--(to|target|dest|destination)$/],
  [/PORT (NODE|OLD_NODE|REPLICA)/, /^--(node|node-id|id|replica)$/],
];

/** Flags whose nearest spelling means something else in these commands. */
const falseFriends: readonly (readonly [usage: RegExp, flags: RegExp, hint: Text])[] = [
  [
    /^reshard /,
    /^--slot$/,
    say`To move the slot with the number N, use --range N. To move N slots, use --slots N.`,
  ],
  [
    /^(sync|import|verify) /,
    /^--(to|target|dest|destination)$/,
    say`Give the target as an argument, and the source with --from: TARGET --from SOURCE`,
  ],
  [/^drain /, /^--to$/, 'drain spreads the slots over all masters. To give them to one, use trib reshard.'],
  [/^restore /, /^--from$/, 'Give the backup as the first argument: trib restore DIR HOST:PORT'],
  [/^restore /, /^--(db|database)$/, 'To restore one database of the files into database 0, use --from-db.'],
  [
    /^call /,
    /^-[hpu]$/,
    'Give the address as an argument, without a flag: HOST:PORT. The command then runs on every node.',
  ],
  [
    /^import /,
    /^--(match|exclude|pattern|include|prefix)$/,
    'import takes all keys. To copy only some, use trib sync --match PATTERN.',
  ],
  [/^import /, /^--keep$/, say`To keep the keys on the source too, use --copy.`],
  [/^backup /, /^-o$/, 'Give DIR as an argument, without -o. For output as JSON, use --json.'],
  [
    /^export /,
    /^(-o|-oyaml|--output|--format)$/,
    'It prints YAML; to save that, add > FILE. For output as JSON, use --json.',
  ],
];

/** A sentence for a flag of other tools that has no counterpart with the same value. */
function otherForm(flag: string, { flags, usage }: CommandForm): Text | undefined {
  const friend = falseFriends.find(([command, pattern]) => command.test(usage) && pattern.test(flag));
  if (friend !== undefined) return friend[2];
  for (const [argument, pattern] of argumentFlags) {
    const name = pattern.test(flag) && argument.exec(usage)?.[1];
    if (name) return `Give ${name} as an argument, without ${flag}: trib ${usage}`;
  }
  if (/^(-o(json|yaml|wide)?|--output|--format)$/.test(flag) && flags.includes('--json'))
    return say`For output as JSON, use --json.\nUsage: trib ${usage}`;
  if (flag === '--fix' && usage.startsWith('check '))
    return say`To repair the cluster: ${advice`trib fix HOST:PORT`}`;
  if (flag === '--prefix' && flags.includes('--match')) return "For a prefix, use --match 'PREFIX*'.";
  if (['-f', '--force'].includes(flag) && flags.includes('--yes') && !flags.includes('--force'))
    return say`--yes skips the confirmation. A refusal names the flag that overrides it, if there is one.`;
  if (!flags.includes('--proxy')) return undefined;
  if (addressFlags.includes(flag)) return 'Give the address as an argument, without a flag: HOST:PORT.';
  if (flag === '--node')
    return 'This command works on the whole cluster. Give any of its nodes as an argument: HOST:PORT.';
  return ['--profile', '--context'].includes(flag)
    ? 'Give the profile in place of the address: @NAME.'
    : undefined;
}

/** Their beginnings mean something else: --all is not --allow-eviction, and --replace is not --replace-target. */
const neverAbbreviated = /^(allow-|ignore-|skip-|replace-|replica-|start-|copy-|fix-|no-|forget)/;

function meantFlag(flag: string, known: readonly string[]): string | undefined {
  const synonym = flagSynonyms.get(flag) ?? flag.replace(/^--cluster-/, '--');
  if (known.includes(synonym)) return synonym;
  const word = flag.replace(/^-+/, '').toLowerCase();
  // --no-tls and --no-ttl, or --keys and --key, are not slips for each other.
  if (['no-tls', 'keys'].includes(word)) return undefined;
  const names = known.map((name) => name.slice(2));
  const meant =
    misspelled(word, names) ??
    abbreviated(
      word,
      names.filter((name) => !neverAbbreviated.test(name)),
    );
  return meant && `--${meant}`;
}

/** "1000" for "1,000", "1.000" or "1_000". Undefined for other text. */
export function withoutSeparators(text: string): string | undefined {
  return /^[1-9]\d{0,2}([,._' ]\d{3})+$/.test(text) ? text.replace(/\D/g, '') : undefined;
}

/**
 * Moves flags from before the command behind it, as in `trib --tls check`, and drops "cluster" before the command.
 * `valued`: the flags that take a value.
 */
export function commandFirst(
  words: readonly string[],
  commands: readonly string[],
  valued: ReadonlySet<string>,
): readonly string[] {
  const [first = '', ...rest] = words;
  if (first === 'cluster') return rest.length === 0 ? ['--help'] : commandFirst(rest, commands, valued);
  if (first === 'help' && rest[0] === 'cluster') return [first, ...rest.slice(1)];
  if (!first.startsWith('-')) return words;
  const at = words.findIndex(
    (word, index) => (word === 'cluster' || commands.includes(word)) && !valued.has(words[index - 1] ?? ''),
  );
  return at < 0
    ? words
    : commandFirst([...words.slice(at, at + 1), ...words.toSpliced(at, 1)], commands, valued);
}

/** Turns flags, addresses, profiles and the environment into the settings with which a command connects to nodes. */

import { existsSync } from 'node:fs';
import { boolean, string } from '@oclif/core/flags';
import type { ZonedOptions } from '../../context/options.ts';
import { LONGEST_TIMER_MS } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { SOURCE_PASSWORD } from '../../core/password-variables.ts';
import { quotedInput } from '../../core/secrets.ts';
import { mentionFlag, say } from '../../core/text.ts';
import { type Credentials, type Endpoint, formatAddress } from '../../protocol/text/addresses.ts';
import { type FlagsOf, inGroup, seconds } from '../flags/shared.ts';
import type { SourceFlags } from '../flags/source.ts';
import { tlsFlags, tlsOf } from '../flags/tls.ts';
import type { Side, Sides } from './advised-access.ts';
import { passwordOf, secretsOf, userOf } from './environment.ts';
import { LiveNodes } from './live-nodes.ts';
import type { NamedCluster } from './seeds.ts';
import { proxyOf, type Settings, settingsIn } from './settings.ts';

export const passwordFlags = inGroup('GLOBAL', {
  pass: string({
    char: 'a',
    aliases: ['password'],
    summary: 'Password for the nodes; safer in REDISCLI_AUTH or VALKEYCLI_AUTH.',
    helpValue: 'PASSWORD',
  }),
  'pass-command': string({
    summary: 'Shell command that prints the password; run again if a login is refused.',
    helpValue: 'COMMAND',
  }),
  user: string({ summary: 'ACL user for the nodes; by default VALKEYCLI_USER.', helpValue: 'NAME' }),
  askpass: boolean({ summary: 'Prompt for the password; from a pipe, read it from the first line.' }),
});

export const connectionFlags = {
  ...passwordFlags,
  'connect-timeout': seconds({
    summary: 'Maximum time to connect to a node; 0: the limit of the system.',
    helpGroup: 'GLOBAL',
    min: 0,
    max: 86_400,
  }),
  proxy: string({
    summary: 'Reach the nodes through a SOCKS5 proxy, as ssh -D offers it: socks5://HOST:PORT.',
    helpGroup: 'GLOBAL',
    helpValue: 'URL',
  }),
  ...tlsFlags,
};

/** Those that take a value, with their dashes. */
export const valuedConnectionFlags: ReadonlySet<string> = new Set([
  '-a',
  ...Object.entries(connectionFlags).flatMap(([name, { type, aliases = [] }]) =>
    type === 'option' ? [name, ...aliases].map((one) => `--${one}`) : [],
  ),
]);

/** A command has only the flags that affect it: one that contacts no nodes has no password or TLS flags. */
export type ConnectionFlags = Partial<FlagsOf<typeof connectionFlags>> & SourceFlags;

export interface Access {
  readonly connection: Pick<
    ZonedOptions,
    | 'seeds'
    | 'credentials'
    | 'sourceCredentials'
    | 'tls'
    | 'sourceTls'
    | 'client'
    | 'zones'
    | 'separateVolumes'
  >;
  readonly cluster: NamedCluster;
  /** For the commands that trib advises. They never contain a password. */
  readonly sides: Sides;
}

/** What a command connects to besides its cluster. */
export interface Others {
  /** Nodes that are to join. */
  readonly newNodes?: readonly Endpoint[];
  readonly source?: NamedCluster | undefined;
  /** The command has no TLS flags for its source, which gets those of the cluster unless it has a profile. */
  readonly sharesTls?: boolean;
}

/** The passwords of this run, to remove them from errors. */
export const givenPasswords: string[] = [];

/** The passwords in each command line. Without this cache, each of thousands of words would search them all again. */
const typedPasswords = new WeakMap<readonly string[], readonly string[]>();

/** Reads the words too, because an error can come before they are parsed. */
export function secretsOfRun(argv: readonly string[]): string[] {
  const typed = typedPasswords.getOrInsertComputed(argv, () =>
    argv.flatMap((word, at) => {
      const [flag, value = argv[at + 1]] =
        /^(?:-a|--(?:(?:cluster-)?from-)?pass|--password)(?:=(.*))?$/s.exec(word) ?? [];
      return flag === undefined ? [] : (value ?? []);
    }),
  );
  return [...givenPasswords, ...secretsOf(process.env), ...typed];
}

/** Opens no connection. Throws a TribError. */
export async function accessOf(
  flags: ConnectionFlags,
  cluster: NamedCluster,
  others: Others = {},
): Promise<Access> {
  const { newNodes = [], source, sharesTls = false } = others;
  const own = await reach(flags, cluster, newNodes, '');
  const from = source && (await reach(flags, source, [], 'from-'));
  const connectTimeout = own.side.settings['connect-timeout'] ?? from?.side.settings['connect-timeout'];
  const timeout = connectTimeout !== undefined && { connectTimeoutMs: connectTimeoutMsOf(connectTimeout) };
  const hasOwnTls = from !== undefined && (!sharesTls || source?.profile !== undefined);
  if (!hasOwnTls && from?.tls !== undefined && own.tls === undefined) throw onlySourceHasTls();
  const onlyMembers = own.side.profile !== undefined && { onlyMembers: true };
  return {
    connection: {
      seeds: cluster.seeds,
      credentials: own.credentials,
      sourceCredentials: from?.credentials,
      tls: own.tls,
      sourceTls: hasOwnTls ? (from.tls ?? false) : undefined,
      client: { proxy: own.proxy, sourceProxy: from?.proxy, ...timeout, ...onlyMembers },
      separateVolumes: own.side.settings['separate-volumes'],
    },
    cluster,
    sides: { cluster: { ...own.side, live: new LiveNodes() }, source: from?.side },
  };
}

/**
 * The plan of an import has no TLS settings of its source, so that even `trib resume` would connect without
 * them.
 */
function onlySourceHasTls(): TribError {
  return new TribError(
    'usage',
    'The address of the source asks for TLS, but the cluster is reached without.',
    {
      hint: 'An import uses the same TLS settings for both. Copy the keys with trib sync --once, which has separate ones.',
    },
  );
}

function connectTimeoutMsOf(seconds: number): number {
  return seconds === 0 ? LONGEST_TIMER_MS : Math.max(1, Math.round(seconds * 1000));
}

type Prefix = '' | 'from-';

/** The settings of the cluster or of the source. Flags override the profile. */
async function reach(
  flags: ConnectionFlags,
  { seeds, profile }: NamedCluster,
  newNodes: readonly Endpoint[],
  prefix: Prefix,
) {
  const endpoints = [...newNodes, ...seeds];
  const given = { ...settingsIn(flags, prefix), ...(endpoints.some(({ tls }) => tls) && { tls: true }) };
  const settings = { ...profile?.settings, ...given };
  const proxy = proxyOf(`--${prefix}proxy`, settings.proxy);
  if (proxy?.password !== undefined) givenPasswords.push(proxy.password);
  const tls = await tlsOf(settings, `--${prefix}`);
  // The environment does not change the login of the source, nor one that a profile has in full.
  const hasOwnLogin = prefix !== '' || profile?.settings['pass-command'] !== undefined;
  const defaultUser = hasOwnLogin ? undefined : userOf(process.env);
  const [credentials, origin] = await credentialsOf(flags, settings, endpoints, prefix, defaultUser);
  if (credentials !== undefined) givenPasswords.push(credentials.password);
  const command = settings['pass-command'];
  // `echo PASSWORD` must not be repeated.
  const isRepeatable = origin === 'command' && !command?.includes(credentials?.password ?? '');
  const login = { user: credentials?.username, 'pass-command': isRepeatable ? command : undefined };
  const besides = {
    ...given,
    user: login.user === profile?.settings.user ? undefined : login.user,
    'pass-command': given['pass-command'] && login['pass-command'],
  };
  // In another shell, TRIB_DIR may make @local another cluster.
  const isNamed = profile !== undefined && profile.name !== 'local';
  // As a flag, a file that the profile has lost would make an advised command fail.
  const lostZones = settings.zones !== undefined && !existsSync(settings.zones) && { zones: given.zones };
  const side: Side = {
    addresses: (isNamed || profile === undefined ? seeds : seeds.slice(0, 1)).map(formatAddress),
    profile: isNamed
      ? { name: profile.name, addresses: profile.addresses.map(formatAddress), besides }
      : undefined,
    settings: { ...settings, ...login, ...lostZones },
    password: origin === 'command' ? (isRepeatable ? undefined : 'typed') : origin,
  };
  return { credentials, tls, proxy, side };
}

async function askedPassword(prefix: Prefix): Promise<string> {
  const { askPassword } = await import('../questions/ask-password.ts');
  const question = `Please input ${prefix === '' ? '' : 'import source node '}password:`;
  return askPassword(question, `--${prefix}askpass`);
}

/** Replaces --askpass by its answer, so that the flags can be used twice with one question. */
export async function withTypedPassword(flags: ConnectionFlags): Promise<ConnectionFlags> {
  return flags.askpass ? { ...flags, askpass: false, pass: await askedPassword('') } : flags;
}

/** Precedence: --askpass, --pass, an address, --pass-command, the environment. */
async function credentialsOf(
  flags: ConnectionFlags,
  { user, 'pass-command': command }: Settings,
  endpoints: readonly Endpoint[],
  prefix: Prefix,
  defaultUser: string | undefined,
): Promise<[Credentials, 'typed' | 'command' | 'environment'] | []> {
  const username = user ?? defaultUser;
  if (flags[`${prefix}askpass`]) return [{ username, password: await askedPassword(prefix) }, 'typed'];
  const typed = flags[`${prefix}pass`];
  if (typed) return [{ username, password: typed }, 'typed'];
  const inAddress = endpoints.find(({ credentials }) => credentials !== undefined)?.credentials;
  // The URL of a source names its whole login.
  if (inAddress !== undefined)
    return [prefix === '' ? { ...inAddress, username: inAddress.username ?? user } : inAddress, 'typed'];
  if (command !== undefined) {
    const { credentialsByCommand } = await import('./pass-command.ts');
    const remember = (password: string): void => void givenPasswords.push(password);
    return [await credentialsByCommand(username, command, `--${prefix}pass-command`, remember), 'command'];
  }
  const password = passwordOf(process.env, prefix !== '');
  if (password !== undefined) return [{ username, password }, 'environment'];
  // --from-user and VALKEYCLI_USER without a password are ignored.
  if (user === undefined || user === 'default' || (flags['from-user'] === user && prefix !== '')) return [];
  const variable = prefix === '' ? 'REDISCLI_AUTH' : SOURCE_PASSWORD;
  throw new TribError(
    'usage',
    `${flags[`${prefix}user`] === undefined ? `The user ${quotedInput(user)}` : '--user'} needs a password.`,
    {
      hint: say`Set ${variable}, or use ${mentionFlag(`--${prefix}askpass`)}, ${mentionFlag(`--${prefix}pass`)} or --${prefix}pass-command.`,
    },
  );
}

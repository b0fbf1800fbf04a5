/** Turns flags, addresses and the environment into the settings with which a command connects to nodes. */
import { boolean, string } from '@oclif/core/flags';
import type { OperationOptions } from '../context/options.ts';
import { TribError } from '../core/errors.ts';
import type { Credentials, Endpoint } from '../protocol/text/addresses.ts';
import { passwordOf } from './environment.ts';
import { type FlagsOf, seconds } from './flags.ts';
import { proxyOf, proxyWords } from './proxy-flags.ts';
import { type SourceFlags, sourceCredentialsOf } from './source-flags.ts';
import { tlsFlags, tlsOf, tlsWords } from './tls-flags.ts';

/** Longest setTimeout delay. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export const passwordFlags = {
  pass: string({
    char: 'a',
    summary: 'Password for the nodes; safer in REDISCLI_AUTH or VALKEYCLI_AUTH.',
    helpGroup: 'GLOBAL',
    helpValue: 'PASSWORD',
  }),
  user: string({ summary: 'ACL user for the nodes.', helpGroup: 'GLOBAL', helpValue: 'NAME' }),
  askpass: boolean({
    summary: 'Prompt for the password; from a pipe, read it from the first line.',
    helpGroup: 'GLOBAL',
  }),
};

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

/** A command has only the flags that affect it: one that contacts no nodes has no password or TLS flags. */
export type ConnectionFlags = Partial<FlagsOf<typeof connectionFlags>> & SourceFlags;

export interface Access {
  readonly connection: Pick<OperationOptions, 'credentials' | 'sourceCredentials' | 'tls' | 'client'>;
  /** Connection flags of this run, for command lines that trib suggests. They never contain a password. */
  readonly accessWords: readonly string[];
}

/** The passwords of this run, to remove them from errors. */
export const givenPasswords: string[] = [];

/**
 * A password in an address counts if no flag gives one. `sources`: the given addresses of the source, for a command that
 * reads from one. Opens no connection.
 */
export async function accessOf(
  flags: ConnectionFlags,
  endpoints: readonly Endpoint[],
  sources?: readonly Endpoint[],
): Promise<Access> {
  const proxy = proxyOf('--proxy', flags.proxy);
  const sourceProxy = proxyOf('--from-proxy', sources && flags['from-proxy']);
  givenPasswords.push(...[proxy, sourceProxy].flatMap((each) => each?.password ?? []));
  const byUrl = endpoints.some(({ tls }) => tls);
  const tls = await tlsOf(flags, byUrl);
  const credentials = await credentialsOf(flags, endpoints);
  if (credentials !== undefined) givenPasswords.push(credentials.password);
  const sourceCredentials = sources && (await sourceCredentialsOf(flags, sources[0]));
  if (sourceCredentials !== undefined) givenPasswords.push(sourceCredentials.password);
  const connectTimeout = flags['connect-timeout'];
  const timeout = connectTimeout !== undefined && { connectTimeoutMs: connectTimeoutMsOf(connectTimeout) };
  return {
    connection: { credentials, sourceCredentials, tls, client: { proxy, sourceProxy, ...timeout } },
    accessWords: [
      ...(connectTimeout === undefined ? [] : ['--connect-timeout', String(connectTimeout)]),
      ...proxyWords('--proxy', proxy),
      ...proxyWords('--from-proxy', sourceProxy),
      ...userWords('--user', credentials),
      ...userWords('--from-user', sourceCredentials),
      ...tlsWords(flags, byUrl),
    ],
  };
}

function connectTimeoutMsOf(seconds: number): number {
  return seconds === 0 ? LONGEST_TIMER_MS : Math.max(1, Math.round(seconds * 1000));
}

function userWords(flag: string, credentials: Credentials | undefined): string[] {
  const user = credentials?.username;
  return user === undefined ? [] : [flag, user];
}

/** Precedence as in redis-cli: --askpass, --pass, an address, the environment. */
async function credentialsOf(
  flags: ConnectionFlags,
  endpoints: readonly Endpoint[],
): Promise<Credentials | undefined> {
  if (flags.askpass) {
    const { askPassword } = await import('./ask-password.ts');
    return { username: flags.user, password: await askPassword('Please input password:', '--askpass') };
  }
  if (flags.pass !== undefined && flags.pass !== '') return { username: flags.user, password: flags.pass };
  const inAddress = endpoints.find(({ credentials }) => credentials !== undefined)?.credentials;
  if (inAddress !== undefined) return { ...inAddress, username: inAddress.username ?? flags.user };
  const password = passwordOf(process.env);
  if (password !== undefined) return { username: flags.user, password };
  if (flags.user === undefined || flags.user === 'default') return undefined;
  throw new TribError('usage', '--user needs a password.', {
    hint: 'Set REDISCLI_AUTH, or use --askpass or --pass.',
  });
}

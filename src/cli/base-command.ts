/**
 * Base classes of the commands: flags for output, authentication and connections, the session, and error reporting. A
 * command parses its flags and runs an operation. Heavy modules are imported on demand, to keep startup fast.
 */

import { Command } from '@oclif/core/command';
import { boolean, string } from '@oclif/core/flags';
import { TribError } from '../core/errors.ts';
import type { Credentials, Endpoint } from '../protocol/text/addresses.ts';
import type { Dialect } from './dialects/dialect.ts';
import { passwordOf, secretsOf } from './environment.ts';
import { seconds } from './flags.ts';
import type { HelpGroup } from './help.ts';
import { proxyOf, proxyWords } from './proxy-flags.ts';
import type { OutputMode, Session } from './session.ts';
import { type SourceFlags, sourceCredentialsOf } from './source-flags.ts';
import { type TlsFlags, tlsFlags, tlsOf, tlsWords } from './tls-flags.ts';

/** Longest setTimeout delay. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Values of `outputFlags`. */
interface OutputFlags {
  readonly json: boolean;
  readonly events: boolean;
  readonly 'no-color': boolean;
}

export const outputFlags = {
  json: boolean({ summary: 'Print one JSON document.', helpGroup: 'GLOBAL', exclusive: ['events'] }),
  events: boolean({ summary: 'Print each event as a line of JSON as it happens.', helpGroup: 'GLOBAL' }),
  'no-color': boolean({ summary: 'Turn off colours, as NO_COLOR does.', helpGroup: 'GLOBAL' }),
};

/** Values of `passwordFlags`. */
interface PasswordFlags {
  readonly pass?: string | undefined;
  readonly user?: string | undefined;
  readonly askpass: boolean;
}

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

/** Values of `connectFlags`. */
interface ConnectFlags {
  readonly 'connect-timeout'?: number | undefined;
  readonly proxy?: string | undefined;
}

const connectFlags = {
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
};

/** A command has only the flags that affect it: one that contacts no nodes has no password or TLS flags. */
export type CommonFlags = OutputFlags & Partial<PasswordFlags> & ConnectFlags & Partial<TlsFlags>;

/** The passwords of this run, to remove them from errors. */
export const givenPasswords: string[] = [];

/** Base of commands that choose their own flags. */
export abstract class BareCommand extends Command {
  declare static group?: HelpGroup;
  /** Set by main.ts if the command line was one for redis-cli. */
  declare dialect?: Dialect;

  /** Opens the session of this run. A password in an address counts if no flag gives one. */
  protected async session(
    flags: CommonFlags,
    endpoints: readonly Endpoint[],
    from?: { readonly flags: SourceFlags; readonly source?: Endpoint },
  ): Promise<Session> {
    const { processSession } = await import('./session.ts');
    const proxy = proxyOf('--proxy', flags.proxy);
    const sourceProxy = proxyOf('--from-proxy', from?.flags['from-proxy']);
    givenPasswords.push(...[proxy, sourceProxy].flatMap((each) => each?.password ?? []));
    const byUrl = endpoints.some(({ tls }) => tls);
    const tls = await tlsOf(flags, byUrl);
    const credentials = await credentialsOf(flags, endpoints);
    if (credentials !== undefined) givenPasswords.push(credentials.password);
    const sourceCredentials = from && (await sourceCredentialsOf(from.flags, from.source));
    if (sourceCredentials !== undefined) givenPasswords.push(sourceCredentials.password);
    const connectTimeout = flags['connect-timeout'];
    const accessWords = [
      ...(connectTimeout === undefined ? [] : ['--connect-timeout', String(connectTimeout)]),
      ...proxyWords('--proxy', proxy),
      ...proxyWords('--from-proxy', sourceProxy),
      ...userWords('--user', credentials),
      ...userWords('--from-user', sourceCredentials),
      ...tlsWords(flags, byUrl),
    ];
    const mode: OutputMode = flags.json ? 'json' : flags.events ? 'events' : 'human';
    return processSession({
      mode,
      colour: !flags['no-color'],
      credentials,
      sourceCredentials,
      tls,
      client: {
        proxy,
        sourceProxy,
        ...(connectTimeout !== undefined && { connectTimeoutMs: connectTimeoutMsOf(connectTimeout) }),
      },
      accessWords,
      dialect: this.dialect,
    });
  }

  /** The arguments of the command line without flags, in order. */
  protected wordsOf(raw: readonly { readonly type: 'arg' | 'flag'; readonly input: string }[]): string[] {
    return raw.filter(({ type }) => type === 'arg').map(({ input }) => input);
  }

  /** Names of the flags that were given, as opposed to defaults. */
  protected givenFlags(
    raw: readonly { readonly type: 'arg' | 'flag'; readonly flag?: string }[],
  ): Set<string> {
    return new Set(raw.flatMap(({ flag }) => flag ?? []));
  }

  protected override async catch(error: unknown): Promise<void> {
    const { failureOf, reportFailure } = await import('./report-error.ts');
    const { translateUsageError } = await import('./usage-error.ts');
    const secrets = [...givenPasswords, ...secretsOf(process.env)];
    await reportFailure(
      failureOf(translateUsageError(error, this.id ?? ''), secrets),
      this.#modeOfWords(),
      this.dialect,
    );
  }

  /** Output mode for errors that occur while flags are parsed. */
  #modeOfWords(): OutputMode {
    const end = this.argv.indexOf('--');
    const words = end < 0 ? this.argv : this.argv.slice(0, end);
    return words.includes('--json') ? 'json' : words.includes('--events') ? 'events' : 'human';
  }
}

function connectTimeoutMsOf(seconds: number): number {
  return seconds === 0 ? LONGEST_TIMER_MS : Math.max(1, Math.round(seconds * 1000));
}

function userWords(flag: string, credentials: Credentials | undefined): string[] {
  const user = credentials?.username;
  return user === undefined ? [] : [flag, user];
}

/** Base of commands that connect to existing nodes. */
export abstract class TribCommand extends BareCommand {
  static override baseFlags = { ...outputFlags, ...passwordFlags, ...connectFlags, ...tlsFlags };
}

/** Precedence as in redis-cli: --askpass, --pass, an address, the environment. */
async function credentialsOf(
  flags: CommonFlags,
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

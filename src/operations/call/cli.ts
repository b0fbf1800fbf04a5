/** Runs `trib call`. */

import { play } from '../../cli/play.ts';
import { redact } from '../../cli/report-error.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import { call } from './run.ts';

export interface CallFlags {
  readonly masters: boolean;
  readonly replicas: boolean;
  readonly sentinels: boolean;
  /** Name of a master that Sentinels watch. */
  readonly master?: string | undefined;
  /** Milliseconds. */
  readonly timeout?: number | undefined;
}

export async function runCall(
  words: readonly string[],
  flags: CallFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest: command } = takeSeeds(words);
  if (command.length === 0)
    throw new TribError('usage', 'Missing COMMAND.', {
      hint: 'Usage: trib call HOST:PORT COMMAND [ARGUMENT...]',
    });
  const session = await openSession(seeds);
  if (session.mode === 'human' && !session.isTerminal) {
    const shown = redact(withoutPasswords(command).join(' '), [session.credentials?.password ?? '']);
    session.write(`${session.paint('bold', '>>> Calling')} ${shown}\n`);
  }
  const only = flags.masters
    ? 'masters'
    : flags.replicas
      ? 'replicas'
      : flags.sentinels
        ? 'sentinels'
        : 'all';
  await play(session, { output: {} }, (options) =>
    call({
      ...options,
      seeds,
      command,
      only,
      master: flags.master,
      ...(flags.timeout === undefined ? {} : { timeoutMs: flags.timeout }),
    }),
  );
}

/** The command as it is shown, with *** in place of passwords. */
export function withoutPasswords(command: readonly string[]): string[] {
  const [name = '', sub = '', what = ''] = command.map((word) => word.toLowerCase());
  if (name === 'auth' || (name === 'acl' && sub === 'setuser') || name === 'hello' || name === 'migrate') {
    const shown = name === 'acl' ? 3 : 1;
    return command.map((word, index) => (index < shown ? word : '***'));
  }
  if (name === 'sentinel')
    return command.map((word, index) =>
      /^(auth-pass|sentinel-pass|requirepass)$/i.test(command[index - 1] ?? '') ? '***' : word,
    );
  const setsPassword =
    name === 'config' && sub === 'set' && /^(requirepass|masterauth|tls-.*pass)$/.test(what);
  return setsPassword ? [...command.slice(0, 3), '***'] : [...command];
}

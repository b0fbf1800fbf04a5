/**
 * Converts oclif's errors about the command line to usage errors (exit code 2). They repeat only the names of flags,
 * since the value of a misspelled --pass is a password.
 */

import { stripVTControlCharacters } from 'node:util';
import type { Command } from '@oclif/core/command';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { NotAnAddress } from '../protocol/text/addresses.ts';
import { argumentHint, flagHints } from './habits.ts';

/** True if oclif has refused -h, unless a host follows it as in redis-cli: a script must not take the help for a success. */
export function asksForHelp(error: unknown, argv: readonly string[]): boolean {
  const flags: unknown =
    error instanceof Error && 'oclif' in error && 'flags' in error ? error.flags : undefined;
  return (
    Array.isArray(flags) && flags.includes('-h') && (argv[argv.indexOf('-h') + 1] ?? '-').startsWith('-')
  );
}

/** Undefined if the parser refuses its input. */
export function unlessWrong<Result>(parse: () => Result): Result | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof TribError) return undefined;
    throw error;
  }
}

/** Returns other errors unchanged. */
export function translateUsageError(error: unknown, commandId: string, command: Command.Class): unknown {
  const known = flagsOf(command);
  const hint = `See: ${advice`trib ${commandId} --help`}`;
  // oclif wraps the errors of flag parsers in its own text.
  if (error instanceof TribError && error.message.startsWith('Parsing --')) {
    return new TribError(error.code, withoutFrame(error.message), { hint: error.hint ?? hint });
  }
  if (error instanceof NotAnAddress)
    return new TribError('usage', error.message, { hint: argumentHint(error.word, known) ?? error.hint });
  if (!(error instanceof Error) || !('oclif' in error)) return error;
  if ('flags' in error && Array.isArray(error.flags)) {
    const names = error.flags.map((flag) => String(flag).replace(/=.*$/s, ''));
    return new TribError('usage', `Unknown ${names.length === 1 ? 'flag' : 'flags'}: ${names.join(', ')}`, {
      hint: [...flagHints(names, known), hint].join('\n'),
    });
  }
  return new TribError('usage', withoutFrame(error.message), { hint });
}

/** Names with dashes, aliases included. */
function flagsOf({ baseFlags, flags }: Command.Class): string[] {
  return Object.entries({ ...baseFlags, ...flags })
    .flatMap(([name, { hidden, aliases = [] }]) => (hidden ? [] : [name, ...aliases]))
    .map((name) => `--${name}`);
}

function withoutFrame(message: string): string {
  const text = stripVTControlCharacters(message)
    .replace(/^Parsing --\S+\s+/, '')
    .replace(/\s*See more help with --help$/, '')
    .trim();
  const [, aboutFlags] = /^The following errors? occurred:\s+(.*)$/s.exec(text) ?? [];
  return aboutFlags === undefined ? text : aboutFlags.split(/\n\s*/).map(aboutTwoFlags).join('\n');
}

/** Rewords oclif's errors about flags that exclude or need each other, without their values. */
function aboutTwoFlags(line: string): string {
  return line
    .replace(
      /^(--[\w-]+)(?:=.*)? cannot also be provided when using (--[\w-]+)$/,
      '$2 and $1 cannot be used together.',
    )
    .replace(/^All of the following must be provided when using (--[\w-]+): (.+)$/, '$1 needs $2.');
}

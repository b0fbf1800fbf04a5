/**
 * Converts oclif's errors about the command line to usage errors (exit code 2). They repeat only the names of flags,
 * since the value of a misspelled --pass is a password.
 */

import { stripVTControlCharacters } from 'node:util';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { flagHints } from './habits.ts';

/** True if oclif has refused -h, unless a host follows it as in redis-cli: a script must not take the help for a success. */
export function asksForHelp(error: unknown, argv: readonly string[]): boolean {
  const flags: unknown =
    error instanceof Error && 'oclif' in error && 'flags' in error ? error.flags : undefined;
  return (
    Array.isArray(flags) && flags.includes('-h') && (argv[argv.indexOf('-h') + 1] ?? '-').startsWith('-')
  );
}

/** Returns other errors unchanged. */
export function translateUsageError(error: unknown, commandId: string): unknown {
  const hint = `See: ${advice`trib ${commandId} --help`}`;
  // oclif wraps the errors of flag parsers in its own text.
  if (error instanceof TribError && error.message.startsWith('Parsing --')) {
    return new TribError(error.code, withoutFrame(error.message), { hint: error.hint ?? hint });
  }
  if (!(error instanceof Error) || !('oclif' in error)) return error;
  if ('flags' in error && Array.isArray(error.flags)) {
    const names = error.flags.map((flag) => String(flag).replace(/=.*$/s, ''));
    return new TribError('usage', `Unknown ${names.length === 1 ? 'flag' : 'flags'}: ${names.join(', ')}`, {
      hint: [...flagHints(names, flagsKnownTo(error)), hint].join('\n'),
    });
  }
  return new TribError('usage', withoutFrame(error.message), { hint });
}

/** Names with dashes, aliases included. oclif's error contains the flags of the command. */
function flagsKnownTo(error: object): string[] {
  const parse: unknown = 'parse' in error ? error.parse : undefined;
  const input: unknown = isObject(parse) ? parse['input'] : undefined;
  const flags: unknown = isObject(input) ? input['flags'] : undefined;
  if (!isObject(flags)) return [];
  return Object.entries(flags).flatMap(([name, flag]) => {
    if (!isObject(flag) || flag['hidden'] === true) return [];
    const aliases: unknown = flag['aliases'];
    return [name, ...(Array.isArray(aliases) ? aliases.map(String) : [])].map((word) => `--${word}`);
  });
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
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

/**
 * Converts oclif's errors about the command line to usage errors (exit code 2). They repeat only the names of flags,
 * since the value of a misspelled --pass is a password.
 */

import { stripVTControlCharacters } from 'node:util';
import type { Command } from '@oclif/core/command';
import { advice } from '../../core/advice.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { foreign, quotedInput } from '../../core/secrets.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { NotAnAddress } from '../../protocol/text/addresses.ts';
import { argumentHint, flagHints, inspectHint, phraseHint } from './habits.ts';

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

/**
 * Throws a TribError ("usage") for a value after a flag that takes none. oclif would read --yes=false as --yes and an
 * argument.
 */
export function refuseSwitchValues(argv: readonly string[], { baseFlags, flags }: Command.Class): void {
  const all = Object.entries({ ...baseFlags, ...flags });
  const flagOf = (word: string) =>
    all.find(
      ([name, { char, aliases = [] }]) =>
        word === `-${char}` || [name, `no-${name}`, ...aliases].some((one) => word === `--${one}`),
    )?.[1];
  for (const [at, word] of argv.entries()) {
    if (word === '--') return;
    const [name = '', value] = word.split('=');
    const flag = value === undefined ? undefined : flagOf(name);
    if (flag?.type !== 'boolean' || flagOf(argv[at - 1] ?? '')?.type === 'option') continue;
    const off = flag.allowNo && !name.startsWith('--no-') ? `write --no-${name.slice(2)}` : 'leave it out';
    throw new TribError('usage', `${name} takes no value.`, {
      hint: `To turn it on, write ${name} alone. To turn it off, ${off}.`,
    });
  }
}

const wrongChoice = /^Expected (?!--)(.*) to be one of: (.*)/;

function isOfOclif(error: unknown): error is Error {
  return error instanceof Error && 'oclif' in error;
}

/** The flag whose parser has thrown the error. oclif names it in the text that it wraps around the message. */
export function refusedFlagOf(error: unknown): string | undefined {
  return /^Parsing --(\S+)/.exec(messageOf(error))?.[1];
}

/** Returns other errors unchanged. */
export function translateUsageError(
  error: unknown,
  commandId: string,
  command: Command.Class,
  argv: readonly string[],
): unknown {
  const [first] = argv;
  const translated = reworded(error, commandId, command);
  // oclif takes the value of such a flag for the action.
  const action = isOfOclif(error) ? wrongChoice.exec(error.message)?.[1] : undefined;
  if (action !== undefined && argv.some((word) => /^-[hpu]$/.test(word)))
    return new TribError(
      'usage',
      'Give the address as an argument, without -h, -p or -u. The command applies to every node.',
      {
        hint: `Usage: trib ${command.usage}`,
      },
    );
  const hint = phraseHint(commandId, first);
  if (hint === undefined || !(translated instanceof TribError) || translated.code !== 'usage')
    return translated;
  const refused = error instanceof NotAnAddress ? error.word : (action ?? translated.node);
  return refused === first
    ? new TribError('usage', translated.text, { hint, cause: translated })
    : translated;
}

function reworded(error: unknown, commandId: string, command: Command.Class): unknown {
  const known = flagsOf(command);
  const hint = say`See: ${advice`trib ${commandId.split(' ')} --help`}`;
  if (error instanceof TribError && refusedFlagOf(error) !== undefined) {
    return new TribError(error.code, error.text, {
      hint: error.hint ? error.remedies : hint,
      cause: error,
    });
  }
  if (error instanceof NotAnAddress)
    return new TribError('usage', error.text, {
      hint: argumentHint(error.word, known) ?? error.remedies,
      cause: error,
    });
  if (!isOfOclif(error)) return error;
  if ('flags' in error && Array.isArray(error.flags)) {
    const names = error.flags.map((flag) => foreign(String(flag).replace(/=.*$/s, '')));
    return new TribError('usage', `Unknown ${names.length === 1 ? 'flag' : 'flags'}: ${names.join(', ')}`, {
      hint: joinText([
        ...flagHints(names, { flags: known, usage: String(command.usage ?? commandId) }),
        hint,
      ]),
    });
  }
  if (error.message.startsWith('Unexpected argument') && known.includes('--dir')) {
    const word = 'args' in error && Array.isArray(error.args) ? String(error.args[0]) : '';
    const other = commandId === 'status' ? inspectHint(word) : hint;
    const message = `trib ${commandId} takes no arguments: it works on a cluster on this machine, whose folder --dir names.`;
    return new TribError('usage', message, { hint: other });
  }
  return new TribError('usage', withoutFrame(error.message), { hint });
}

/** Names with dashes, aliases included. */
function flagsOf({ baseFlags, flags }: Command.Class): string[] {
  return Object.entries({ ...baseFlags, ...flags })
    .flatMap(([name, { hidden, aliases = [] }]) => (hidden ? [] : [name, ...aliases]))
    .map((name) => `--${name}`);
}

function withoutFrame(message: string): Text {
  const text = stripVTControlCharacters(message)
    .replace(/^Parsing --\S+\s+/, '')
    .replace(/^Missing \d+ required args?:\s+(\S+)\s+(\(.*?\))?.*/s, (_, name, choices = '') =>
      `Missing ${name.toUpperCase()} ${choices}`.trim().concat('.'),
    )
    .replace(/\s*See more help with --help$/, '')
    .replace(
      wrongChoice,
      (_, word: string, choices: string) =>
        // A URL may hold a password.
        `The first argument must be one of ${choices}${word.includes('@') ? '' : `, not ${quotedInput(word)}`}.`,
    )
    .replace(
      /(?<=^Expected --[\w-]+=).*(?= to be one of)|(?<=^Unexpected arguments?: | but received: ).*/s,
      foreign,
    )
    .trim();
  const [, aboutFlags] = /^The following errors? occurred:\s+(.*)$/s.exec(text) ?? [];
  return aboutFlags === undefined ? text : joinText(aboutFlags.split(/\n\s*/).map(aboutTwoFlags));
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

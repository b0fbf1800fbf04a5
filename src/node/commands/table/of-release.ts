/**
 * Makes the command table of one release of Redis or Valkey: without the commands that it does not have, and refusing
 * the arguments that it does not have. The rows and syntax-lines.ts say since when each of them exists.
 */
import { array, error, isError, simple } from '../../../protocol/resp/encode.ts';
import { isIn, lacks, type Release } from '../../config/releases.ts';
import type { Context } from '../dispatch/context.ts';
import { argumentsOf } from './docs.ts';
import { SYNTAX_ERROR, wrongArity } from './errors.ts';
import type { AnyCommandRow, CommandRow } from './row.ts';
import type { Argument } from './syntax.ts';

/** Returns the rows that the release has. */
export function rowsOfRelease(
  rows: readonly AnyCommandRow[],
  release: Release,
  container?: string,
): AnyCommandRow[] {
  return rows
    .filter(({ name, since }) => !lacks(since, release) || name === 'help')
    .map((row, _, all) => {
      const own =
        row.name === 'help' ? helpOfRelease(row, release, all) : refusingOthers(row, release, container);
      const { subcommands } = row;
      if (subcommands === undefined) return own;
      return { ...own, subcommands: rowsOfRelease(subcommands, release, row.name) };
    });
}

/** Leaves out subcommands that the release lacks, and ends like its texts. */
function helpOfRelease(
  row: AnyCommandRow,
  release: Release,
  siblings: readonly AnyCommandRow[],
): AnyCommandRow {
  const { handler } = row as CommandRow;
  if (handler === undefined) return row;
  const ending = isIn('7.2.0', release) ? 'Print this help.' : 'Prints this help.';
  const limited: CommandRow['handler'] = (context, argv) => {
    const reply = handler(context, argv);
    if (typeof reply !== 'string' || isError(reply)) return reply;
    const [, header = '', ...lines] = reply.split('\r\n').slice(0, -1);
    let isKnown = true;
    const kept = lines.filter((line) => {
      const word = /^\+([A-Z-]+)/.exec(line)?.[1]?.toLowerCase();
      if (word !== undefined) isKnown = siblings.some(({ name }) => name === word);
      return isKnown;
    });
    const texts = [header, ...kept].map((line) =>
      line.slice(1).replace(/^( *)Print this help\.$/, `$1${ending}`),
    );
    return array(texts.map(simple));
  };
  return { ...row, handler: limited };
}

function refusingOthers(row: AnyCommandRow, release: Release, container: string | undefined): AnyCommandRow {
  const { name, handler } = row as CommandRow;
  const syntax = argumentsOf(container === undefined ? name : `${container}|${name}`);
  if (handler === undefined || !hasOthers(syntax, release)) return row;
  const isFixed = !hasChoice(syntax, release);
  const checked: CommandRow['handler'] = (context: Context, argv) => {
    // The nodes themselves use all arguments for replication.
    const isRefused =
      context.client.kind !== 'master' &&
      new CommandLine(argv.slice(container === undefined ? 1 : 2), release).usesOthers(syntax);
    if (!isRefused) return handler(context, argv);
    if (!isFixed) return SYNTAX_ERROR;
    if (container === undefined) return wrongArity(name);
    return isOld ? error(unknownSubcommandBefore7(argv)) : wrongArity(`${container}|${name}`);
  };
  const isOld = container !== undefined && !isIn('7.0.0', release);
  const hasOneLength = !isOld && isFixed && syntax.every(({ type }) => type !== 'oneof');
  return { ...row, arity: hasOneLength ? Math.abs(row.arity) : row.arity, handler: checked };
}

/** Before Redis 7.0, a container had the same error for unknown subcommands and wrong numbers of arguments. */
export function unknownSubcommandBefore7([container = '', subcommand = '']: readonly string[]): string {
  const name = subcommand.slice(0, 128);
  return `ERR Unknown subcommand or wrong number of arguments for '${name}'. Try ${container.toUpperCase()} HELP.`;
}

function hasOthers(syntax: readonly Argument[], release: Release): boolean {
  return syntax.some(
    ({ since, hiddenSince, repeatableSince, parts = [] }) =>
      [since, hiddenSince, repeatableSince].some((one) => lacks(one, release)) || hasOthers(parts, release),
  );
}

/** True if the number of arguments varies in this release. */
function hasChoice(syntax: readonly Argument[], release: Release): boolean {
  return syntax
    .filter(({ since, hiddenSince }) => !lacks(since ?? hiddenSince, release))
    .some(
      ({ optional, multiple, repeatableSince, parts = [] }) =>
        optional === true ||
        (multiple === true && !lacks(repeatableSince, release)) ||
        hasChoice(parts, release),
    );
}

/** Reads the words of a command, and finds out whether one of them is an argument that the release lacks. */
class CommandLine {
  readonly #words: readonly string[];
  readonly #release: Release;
  #at = 0;
  #usesOthers = false;

  constructor(words: readonly string[], release: Release) {
    this.#words = words;
    this.#release = release;
  }

  usesOthers(syntax: readonly Argument[]): boolean {
    this.#sequence(syntax);
    return this.#usesOthers;
  }

  /** Neighbouring optional arguments may come in any order. */
  #sequence(syntax: readonly Argument[]): boolean {
    let options: Argument[] = [];
    for (const argument of syntax) {
      if (argument.optional === true) {
        options.push(argument);
        continue;
      }
      this.#options(options);
      options = [];
      if (!this.#argument(argument)) return false;
    }
    this.#options(options);
    return true;
  }

  #options(options: readonly Argument[]): void {
    while (this.#at < this.#words.length && options.some((option) => this.#argument(option)));
  }

  /** Reads an argument with its repetitions. False if the words do not fit. */
  #argument(argument: Argument): boolean {
    const { token, type, multiple, multipleToken, since, hiddenSince, repeatableSince } = argument;
    const start = this.#at;
    const before = this.#usesOthers;
    if ((token !== undefined && !this.#token(token)) || (type !== 'pure-token' && !this.#value(argument))) {
      this.#at = start;
      this.#usesOthers = before;
      return false;
    }
    this.#usesOthers ||= lacks(since ?? hiddenSince, this.#release);
    while (multiple === true && this.#at < this.#words.length) {
      // A keyword ends a list of numbers.
      if (type === 'integer' && !/^[-+]?\d+$/.test(this.#words[this.#at] ?? '')) break;
      if (multipleToken === true && token !== undefined && !this.#token(token)) break;
      if (!this.#value(argument)) break;
      this.#usesOthers ||= lacks(repeatableSince, this.#release);
    }
    return true;
  }

  #token(token: string): boolean {
    if (this.#words[this.#at]?.toUpperCase() !== token.toUpperCase()) return false;
    this.#at++;
    return true;
  }

  #value({ type, parts = [] }: Argument): boolean {
    if (type === 'block') return this.#sequence(parts);
    if (type === 'oneof') return this.#longest(parts);
    if (this.#at >= this.#words.length) return false;
    this.#at++;
    return true;
  }

  /** The alternative that reads most words: CLIENT KILL accepts an address, and options with values. */
  #longest(alternatives: readonly Argument[]): boolean {
    const start = this.#at;
    const before = this.#usesOthers;
    let best: { readonly at: number; readonly usesOthers: boolean } | undefined;
    for (const alternative of alternatives) {
      this.#at = start;
      this.#usesOthers = before;
      if (this.#argument(alternative) && this.#at > (best?.at ?? start))
        best = { at: this.#at, usesOthers: this.#usesOthers };
    }
    this.#at = best?.at ?? start;
    this.#usesOthers = best?.usesOthers ?? before;
    return best !== undefined;
  }
}

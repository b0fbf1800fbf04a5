/** Reads the directives in the flags --config, --set and --compatibility of `trib up`. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { string } from '@oclif/core/flags';
import { nameOfFile, readNamedFile } from '../../cli/files/named-file.ts';
import type { FlagsOf } from '../../cli/flags/shared.ts';
import { TribError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import type { Directive } from '../../local/directives.ts';
import { releaseNames } from '../../node/config/releases.ts';
import { splitArgs } from '../../protocol/resp/split-args.ts';

const repeatable = { multiple: true, multipleNonGreedy: true } as const;

export const directiveFlags = {
  set: string({
    summary: 'Directive of redis.conf for every node. Can be given several times.',
    helpValue: 'NAME=VALUE',
    ...repeatable,
  }),
  config: string({
    summary:
      'A redis.conf for every node; "-" reads standard input. Flags override it, and trib chooses ports, addresses and folders.',
    helpValue: 'FILE',
    ...repeatable,
  }),
  compatibility: string({
    summary: 'Limit bundled nodes to the commands of a release, such as redis-7.4.',
    helpValue: 'RELEASE',
    options: ['latest', ...releaseNames],
  }),
};

export interface GivenDirective {
  readonly directive: Directive;
  /** For messages, which never show a value: "--set", or a file and a line. */
  readonly place: string;
  readonly isInFile?: boolean;
}

/** In the order in which they apply, with included files in their places. Throws a TribError ("usage"). */
export async function readDirectives({
  config = [],
  set = [],
  compatibility,
}: Partial<FlagsOf<typeof directiveFlags>>): Promise<GivenDirective[]> {
  const given = [
    ...config.map((file): GivenDirective => ({ directive: ['include', file], place: '--config' })),
    ...set.map(parseSet),
  ];
  if (compatibility !== undefined)
    given.push({ directive: ['compatibility', compatibility], place: '--compatibility' });
  return withIncluded(given, []);
}

async function withIncluded(
  given: readonly GivenDirective[],
  parents: readonly string[],
): Promise<GivenDirective[]> {
  const all: GivenDirective[] = [];
  for (const one of given) {
    const [name, file] = one.directive;
    if (name !== 'include') {
      all.push(one);
      continue;
    }
    if (parents.includes(resolve(file)))
      throw new TribError('usage', `${one.place}: ${file} includes itself. Remove this line.`);
    if (one.place === '--config' && file.includes('=') && !existsSync(file))
      throw new TribError('usage', '--config takes a file. For one directive, use --set NAME=VALUE.');
    const lines = (await readConfigLines(file)).map((line) => ({ ...parseLine(line), isInFile: true }));
    all.push(...(await withIncluded(lines, [...parents, resolve(file)])));
  }
  return all;
}

interface ConfigLine {
  readonly text: string;
  readonly place: string;
}

/** Without comments and empty lines. */
export async function readConfigLines(file: string): Promise<ConfigLine[]> {
  return (await readNamedFile(file, { limit: limits.directives }))
    .split(/\r\n?|\n/)
    .map((line, at) => ({ text: line.trim(), place: `${nameOfFile(file)}, line ${at + 1}` }))
    .filter(({ text }) => text !== '' && !text.startsWith('#'));
}

function parseLine({ text, place }: ConfigLine): GivenDirective {
  const words = splitArgs(Buffer.from(text).toString('latin1'))?.map((word) =>
    Buffer.from(word, 'latin1').toString(),
  );
  if (words === undefined) throw new TribError('usage', `${place}: the quotes are unbalanced.`);
  if (words.some((word) => word.includes('\ufffd') || word.includes('\0')))
    throw new TribError('usage', `${place}: expected text in UTF-8.`);
  const [name = '', value, ...more] = words;
  if (!/^\w[\w.-]*$/.test(name) || value === undefined)
    throw new TribError('usage', `${place}: expected a directive and its value, such as "maxmemory 100mb".`);
  return { directive: [name.toLowerCase(), value, ...more], place };
}

/** The value of any other directive is taken as it is, so a password or a path needs no second pair of quotes. */
const takesWords =
  /^(?:save|user|loadmodule|rename-command|client-output-buffer-limit|oom-score-adj-values)$/;

function parseSet(word: string): GivenDirective {
  const place = '--set';
  const [, given, value = ''] = /^(\w[\w.-]*)=(.*)$/s.exec(word) ?? [];
  if (given === undefined) throw new TribError('usage', '--set takes NAME=VALUE, such as maxmemory=100mb.');
  const name = given.toLowerCase();
  // An unset variable in a script must not start nodes without a password.
  if (name === 'requirepass' && value === '')
    throw new TribError(
      'usage',
      '--set requirepass is empty. For nodes without a password, omit it, also from any file.',
    );
  return takesWords.test(name) && value !== ''
    ? parseLine({ text: `${name} ${value}`, place })
    : { directive: [name, value], place };
}

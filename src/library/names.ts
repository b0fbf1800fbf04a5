/** Checks the names of the library's options, because an option that is ignored can be one that protects keys. */
import { distance } from 'fastest-levenshtein';
import { TribError } from '../core/errors.ts';
import { suggestionFor } from '../core/suggest.ts';
import { membersOf } from '../engine/with-context.ts';
import { type Schemas, schemas } from './options.ts';

type NamesIn<Shape> = Shape extends unknown ? keyof Shape : never;
export type KnownOption = NamesIn<Schemas['common'] | Schemas['operations'][keyof Schemas['operations']]>;

/** Every operation knows the options of all others, because a program may pass the same object to several. */
function knownOptions({ common, operations }: Schemas): string[] {
  return [...new Set([common, ...Object.values(operations)].flatMap(Object.keys))].sort();
}

/** These options narrow the keys that an operation touches. */
const narrowing = ['match', 'exclude', 'type', 'noTtl', 'database', 'fromDb', 'toDb', 'onlyDb0', 'ranges'];

function sorted(letters: string): string {
  return [...letters].sort().join('');
}

function resemblesDryRun(name: string): boolean {
  const letters = name.toLowerCase().replaceAll(/[^a-z]/g, '');
  const isShuffled = sorted(letters) === sorted('dryrun');
  // The command line has --simulate for --dry-run.
  return (
    ['dry', 'simulate'].includes(letters) ||
    letters.includes('dryrun') ||
    isShuffled ||
    distance(letters, 'dryrun') <= 1
  );
}

function withSuggestion(name: string, known: readonly string[]): string {
  // Too many known names resemble a short one.
  const meant =
    name.length < 6 ? known.find((one) => sorted(one) === sorted(name)) : suggestionFor(name, known);
  return `${JSON.stringify(name)}${meant === undefined ? '' : ` (did you mean "${meant}"?)`}`;
}

/** Returns the option that stands for a flag such as "--allow-data-loss", if there is one. */
export function optionFor(flag: string): string | undefined {
  const name = flag.slice(2).replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const all = schemas();
  if (knownOptions(all).includes(name)) return name;
  return name in all.move ? `moveOptions.${name}` : undefined;
}

/** Throws a TribError ("usage") for an unknown or misplaced option. `shape` has the operation's own options. */
export function checkNames(options: object, shape: object, all: Schemas): void {
  const members = new Map<string, unknown>(Object.entries(membersOf(options)));
  // Parsers of command lines return both spellings, which is harmless as long as they agree.
  const isTypo = ([name, value]: [string, unknown]): boolean =>
    name !== 'dryRun' && resemblesDryRun(name) && value !== members.get('dryRun');
  const [typo] = [...members].find(isTypo) ?? [];
  if (typo !== undefined)
    throw new TribError('usage', `${JSON.stringify(typo)} is not an option. Write "dryRun".`);
  for (const place of ['moveOptions', 'options', 'request']) {
    const inner = members.get(place);
    const entries = typeof inner === 'object' && inner !== null ? Object.entries(inner) : [];
    if (members.get('dryRun') !== true && entries.some(([name, value]) => value && resemblesDryRun(name)))
      throw new TribError('usage', `"dryRun" has no effect inside "${place}". Put it beside "seeds".`);
  }
  const known = knownOptions(all);
  // Inherited members, such as the methods of a class, are no options.
  const unknown = namesIn(options).filter((name) => !known.includes(name) && !resemblesDryRun(name));
  if (unknown.length > 0)
    throw new TribError(
      'usage',
      `Unknown options: ${unknown.map((name) => withSuggestion(name, known)).join(', ')}.`,
    );
  const ofMove = namesIn(members.get('moveOptions') ?? {}).filter((name) => !(name in all.move));
  if (ofMove.length > 0)
    throw new TribError(
      'usage',
      `Unknown moveOptions: ${ofMove.join(', ')}. Use ${Object.keys(all.move).join(', ')}.`,
    );
  // An operation that chooses no keys may share its object of options with one that does.
  const choosesKeys = narrowing.some((name) => name in shape && name !== 'database');
  const ignored = narrowing.find((name) => members.get(name) && !(name in shape));
  if (choosesKeys && ignored !== undefined)
    throw new TribError('usage', `This operation cannot choose its keys with "${ignored}". Leave it out.`);
}

/** Leaves out the members that are undefined, because they ask for nothing. */
function namesIn(options: object): string[] {
  return Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : name));
}

/** Checks the names of the library's options, because an option that is ignored can be one that protects keys. */
import { distance } from 'fastest-levenshtein';
import { TribError } from '../core/errors.ts';
import { suggestionFor } from '../core/suggest.ts';
import { membersOf } from '../engine/with-context.ts';
import type { MoveOptions } from '../plan/plan.ts';

/**
 * One list serves all operations, because a program may pass the same object to several. `checked` in
 * library/operations.ts does not compile for an operation with an option that is missing here.
 */
const knownOptions = [
  'add',
  'allowDataLoss',
  'allowDowntime',
  'allowEviction',
  'allowFewMasters',
  'appliesLater',
  'approve',
  'biggest',
  'byPrefix',
  'client',
  'clock',
  'command',
  'copy',
  'copySetup',
  'count',
  'credentials',
  'cutoverTimeoutMs',
  'database',
  'deleteOldCopies',
  'depth',
  'dir',
  'dryRun',
  'durable',
  'exclude',
  'failOnDoubt',
  'file',
  'for',
  'from',
  'fromDb',
  'fromMaster',
  'functions',
  'hottest',
  'ifExists',
  'ifNotExists',
  'ignoreLaggingReplicas',
  'includeMoving',
  'joinTimeoutMs',
  'journalDir',
  'judge',
  'keys',
  'keysPerSecond',
  'layout',
  'master',
  'match',
  'maxCopyBytes',
  'maxLagMs',
  'maxLoadPercent',
  'measureMs',
  'monitor',
  'moveOptions',
  'name',
  'newNode',
  'node',
  'nodes',
  'noPromote',
  'noSave',
  'noTtl',
  'ofGroup',
  'oldId',
  'only',
  'onlyDb0',
  'pace',
  'partial',
  'pendingRestarts',
  'plan',
  'printLines',
  'prune',
  'random',
  'range',
  'ranges',
  'recoversAll',
  'redirectTimeMs',
  'rejoin',
  'remove',
  'replace',
  'replaceTarget',
  'replica',
  'replicas',
  'replicaTimeoutMs',
  'request',
  'reset',
  'restartNode',
  'restartTimeoutMs',
  'rewrite',
  'rollBack',
  'savePlan',
  'searchOwners',
  'secretValue',
  'seeds',
  'separateVolumes',
  'separator',
  'serveAtOnce',
  'signal',
  'sinceMs',
  'skipUnreachable',
  'slots',
  'source',
  'sourceCredentials',
  'sourceTls',
  'spread',
  'standalone',
  'startOver',
  'stateDir',
  'timeoutMs',
  'tls',
  'to',
  'toDb',
  'ttlToleranceMs',
  'type',
  'until',
  'value',
  'values',
  'waitForNodesMs',
  'waitServing',
  'waitsForSeed',
  'watchMs',
  'withUnreachable',
  'zones',
] as const;

export type KnownOption = (typeof knownOptions)[number];

const moveOptions: Readonly<Record<keyof MoveOptions, true>> = {
  timeoutMs: true,
  isTimeoutFixed: true,
  pipeline: true,
  replace: true,
  maxPauseMs: true,
  isPauseFixed: true,
  bigKeys: true,
  keysPerSecond: true,
  engine: true,
  allowEviction: true,
  failOnDoubt: true,
  ignoreLaggingReplicas: true,
  replicaTimeoutMs: true,
  maxLoadPercent: true,
  durable: true,
  noSave: true,
  noPromote: true,
  redirectTimeMs: true,
};
const known: ReadonlySet<string> = new Set(knownOptions);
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

function withSuggestion(name: string): string {
  // Too many known names resemble a short one.
  const meant =
    name.length < 6
      ? knownOptions.find((known) => sorted(known) === sorted(name))
      : suggestionFor(name, knownOptions);
  return `${JSON.stringify(name)}${meant === undefined ? '' : ` (did you mean "${meant}"?)`}`;
}

/** Returns the option that stands for a flag such as "--allow-data-loss", if there is one. */
export function optionFor(flag: string): string | undefined {
  const name = flag.slice(2).replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  if (known.has(name)) return name;
  return name in moveOptions ? `moveOptions.${name}` : undefined;
}

/** `shape` has the options of the operation that choose keys. Throws a TribError ("usage"). */
export function checkNames(options: object, shape: object): void {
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
  // Inherited members, such as the methods of a class, are no options.
  const unknown = namesIn(options).filter((name) => !known.has(name) && !resemblesDryRun(name));
  if (unknown.length > 0)
    throw new TribError('usage', `Unknown options: ${unknown.map(withSuggestion).join(', ')}.`);
  const ofMove = namesIn(members.get('moveOptions') ?? {}).filter((name) => !(name in moveOptions));
  if (ofMove.length > 0)
    throw new TribError(
      'usage',
      `Unknown moveOptions: ${ofMove.join(', ')}. Use ${Object.keys(moveOptions).join(', ')}.`,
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

/** Finds the keys outside database 0 that decide what a URL that ends in /0 means for a sync. Only reads. */

import type { Context } from '../context/context.ts';
import { filterAsync } from '../core/collections.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { lackingDatabases } from '../survey/databases.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { hasKeys, KeyLister } from '../transfer/live/list-keys.ts';
import { nameDatabases } from '../transfer/live/other-line.ts';
import { absentFrom } from '../transfer/live/read-keys.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import { Scope } from '../transfer/live/scope.ts';
import type { ZeroMeaning, ZeroVerdict } from '../transfer/live/slash-zero.ts';
import { judgeZero, waysToSettleZero } from '../transfer/live/slash-zero.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { cutoversInForce } from './admit.ts';
import type { EarlierRun, StatePlace } from './checkpoint.ts';
import { Checkpoint } from './checkpoint.ts';
import { filledWithZero } from './databases.ts';
import type { Effect, Write } from './effects.ts';
import type { Ends } from './ends.ts';
import type { Compared } from './proof/comparison.ts';
import { Comparison } from './proof/comparison.ts';
import { EarlierCopies } from './proof/earlier-copies.ts';
import { Losses } from './proof/losses.ts';
import { isUnwrittenSince } from './proof/write-counts.ts';

/** A lookup may read the whole ledger, so it is made for this many keys at once. */
const keysPerLookup = 200_000;
/** Beyond this many names, a scan finds out whether they are in other databases. */
const maxSuspects = 50_000;

/**
 * Decides what a URL that ends in /0 means for this sync. `ends` must cover all databases. Throws a
 * TribError, or Interrupted.
 */
export async function judgeZeroOfSync(
  request: StatePlace & Pick<SyncKeys, 'replaceTarget' | 'startOver'>,
  ends: Ends,
  context: Context,
): Promise<ZeroVerdict> {
  const { source, target, scope } = ends;
  const checkpoint = new Checkpoint(request, ends);
  const final = request.startOver ? [] : await cutoversInForce(ends, checkpoint);
  // After a cutover of all databases, /0 still means all, because a repeated cutover copies nothing.
  if (final.some((cutover) => scope.isSameAs(cutover.scope.selection))) return { is: 'all', remarks: [] };
  const begunAs = request.startOver ? undefined : meaningSoFar(checkpoint, scope);
  const used = await retryOn([source], context, () => otherDatabasesIn(source, scope));
  const lacking = await Promise.all(
    target.shards.map((shard) => lackingDatabases(target.pool.at(shard), used)),
  );
  const copied = used.filter((db) => !lacking.flat().includes(db));
  // Without --replace-target, a sync of all databases stops at the keys of others by itself.
  if (begunAs === 'all' && !request.replaceTarget) return judgeZero({ copied, occupied: [], begunAs });
  const occupied = await retryOn([target, source], context, async () => {
    const others = target.databases.filter((db) => db !== 0);
    if (begunAs === 'alone') return others;
    const foreign = (databases: readonly number[]) =>
      withForeignKeys(databases, ends, checkpoint, context.signal);
    // A sync that has begun is refused only for keys that it could overwrite.
    if (begunAs === 'all') return foreign(await otherDatabasesIn(target, scope));
    const outside = scope.hasPatterns ? await withKeysOutside(others, ends) : [];
    return [...outside, ...(await foreign(others.filter((db) => !outside.includes(db))))];
  });
  const isBackFromAll = filledWithZero(scope.selection, checkpoint.toReverse) === 'all';
  return judgeZero({ copied, occupied, begunAs, isBackFromAll });
}

/** Returns the meaning of /0 that an earlier run has fixed, if any. */
function meaningSoFar({ found, since }: Checkpoint, scope: Scope): ZeroMeaning | undefined {
  const ofZero = since.find(
    (run) => run.kind === 'other' && scope.inDatabaseZero().isSameAs(run.scope.selection),
  );
  if (ofZero?.progress?.zeroMeans === 'alone') return 'alone';
  return found?.zeroMeans === 'all' ? 'all' : undefined;
}

/** The databases other than 0 that have keys within the patterns of `scope`. Throws a TribError. */
export async function otherDatabasesIn(data: DataSet, { selection }: Scope): Promise<number[]> {
  const patterns = new Scope({ match: selection.match, exclude: selection.exclude });
  const others = data.databases.filter((db) => db !== 0);
  if (!patterns.hasPatterns) return others;
  return filterAsync(others, (database) => hasKeys(new KeyLister(data, patterns, undefined, { database })));
}

/** The keys of some databases, under their own numbers. */
class ScopeOfDatabases extends Scope {
  readonly #databases: readonly number[];

  constructor({ selection }: Scope, databases: readonly number[]) {
    super(selection);
    this.#databases = databases;
  }

  override hasDatabase(db: number): boolean {
    return this.#databases.includes(db);
  }
}

/**
 * Returns those of the target's databases whose keys within the patterns differ from what this sync has left.
 */
async function withForeignKeys(
  databases: readonly number[],
  ends: Ends,
  checkpoint: Checkpoint,
  signal: AbortSignal,
): Promise<readonly number[]> {
  const { source, target, scope } = ends;
  const runs: EarlierRun[] = [...checkpoint.since, { kind: 'own', scope, progress: checkpoint.found }];
  const run = runs.find((one) => one.kind !== 'opposite' && scope.isSameAs(one.scope.selection));
  if (databases.length === 0 || run?.progress?.ledger === undefined) return databases;
  // A target without writes since that run has no foreign keys. After a cutover this shortcut does not apply,
  // because the saved counts are those of the source.
  if (await isUnwrittenSince(run.progress.writes ?? [], target)) return [];

  const [losses, foreign] = [new Losses(), new Set<number>()];
  const earlierCopies = new EarlierCopies(run, checkpoint.dir, target, losses);
  const equal: KeyName[] = [];
  // A key that equals the source's is still looked up in the ledger, because another sync may have written
  // it.
  const lookUpEqual = (): void => {
    const histories = earlierCopies.ledger.historyOf(equal, 'state');
    for (const [index, { db }] of equal.splice(0).entries()) if (!histories[index]?.length) foreign.add(db);
  };
  const use = async (keys: readonly Compared[]): Promise<void> => {
    await earlierCopies.judge.add(keys);
    for (const { db, key, change, copy } of keys)
      if (change === 'none' && copy?.object) equal.push({ db, key });
    if (equal.length > keysPerLookup) lookUpEqual();
  };
  const comparison = new Comparison({ ...ends, scope: new ScopeOfDatabases(scope, databases) });
  await earlierCopies.readStatistics(source);
  while (await comparison.advance(use)) if (signal.aborted) throw new Interrupted();
  await earlierCopies.readStatistics(source);
  await earlierCopies.judge.finish();
  lookUpEqual();
  return databases.filter((db) => foreign.has(db) || losses.databases.has(db));
}

function withKeysOutside(databases: readonly number[], { target, scope }: Ends): Promise<number[]> {
  return filterAsync(databases, (database) =>
    hasKeys(new KeyLister(target, new Scope({}), undefined, { database }), ({ key }) => !scope.hasKey(key)),
  );
}

/**
 * Watches the source of a sync that has taken /0 for database 0 alone. If another database gets keys, the
 * operator may expect them on the target, so there must be no cutover until the command says otherwise.
 */
export class LeftOutDatabases {
  readonly #ends: Ends;
  readonly #warn: (message: string) => void;
  /** Keys within the patterns that may have been written outside database 0. */
  #suspects = new Set<string>();
  #needsScan = true;
  #found: readonly number[] = [];

  constructor(ends: Ends, warn: (message: string) => void) {
    this.#ends = ends;
    this.#warn = warn;
  }

  /** Call this for every command of the stream. Without patterns, the counts of the source tell enough. */
  onWrite({ db }: Write, effect: Effect): void {
    const { scope } = this.#ends;
    if (!scope.hasPatterns || this.#found.length > 0) return;
    if (effect.kind === 'anything' || this.#suspects.size > maxSuspects) this.onGap();
    if (effect.kind !== 'keys' || (db === 0 && effect.otherDb === undefined)) return;
    for (const key of effect.keys) if (scope.hasKey(key)) this.#suspects.add(key);
  }

  /** Call this when writes were missed. */
  onGap(): void {
    this.#needsScan = true;
    this.#suspects.clear();
  }

  /** Call this after the stream has caught up. Warns once. Throws a TribError. */
  async check(): Promise<void> {
    if (this.#found.length > 0) return;
    const { source, scope } = this.#ends;
    const [suspects, scans] = [[...this.#suspects], this.#needsScan || !scope.hasPatterns];
    [this.#suspects, this.#needsScan] = [new Set(), false];
    try {
      // The source is surveyed again, because the last survey may be older than these writes.
      if (scope.hasPatterns && (scans || suspects.length > 0)) await source.survey();
      this.#found = await (scans ? otherDatabasesIn(source, scope) : this.#databasesWith(suspects));
    } catch (error) {
      this.onGap();
      throw error;
    }
    if (this.#found.length > 0)
      this.#warn(`${this.#finding} A cutover is refused until you add --from-db 0.`);
  }

  /** Throws a TribError ("unsafe") if another database has had keys during this run. */
  refuseCutover(): void {
    if (this.#found.length === 0) return;
    throw new TribError('unsafe', `${this.#finding} A cutover would stop the writes to them too.`, {
      hint: waysToSettleZero({ keepsConsent: false }),
    });
  }

  get #finding(): string {
    return `The source now has keys in ${nameDatabases(this.#found)}, which this sync does not copy: it has taken /0 for database 0 alone.`;
  }

  #databasesWith(keys: readonly string[]): Promise<number[]> {
    const { source } = this.#ends;
    const others = keys.length === 0 ? [] : source.databases.filter((db) => db !== 0);
    return filterAsync(others, async (db) => {
      const names = keys.map((key) => ({ db, key }));
      return (await absentFrom(source, names)).length < names.length;
    });
  }
}

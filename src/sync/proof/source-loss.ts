/**
 * Keeps a sync from passing on what its source has lost in a restart, since the target may have the only copy. Where the
 * replication history does not show that a master has kept its data, its keys have to.
 */

import { namesOf } from '../../cluster/model/topology.ts';
import { orWithFlag } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { cutOf, runIdOf } from '../../protocol/text/history.ts';
import { infoDatabases, infoKeyCount } from '../../protocol/text/info.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import type { Shard } from '../../transfer/live/shard.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import type { Checkpoint, FeedState, TargetMark } from '../checkpoint.ts';
import type { Ends } from '../ends.ts';
import { hasWrites } from '../target.ts';
import { type Compared, Comparison } from './comparison.ts';
import { Losses } from './losses.ts';
import { callsOn } from './write-counts.ts';

export interface SourceLoss {
  readonly losses: Losses;
  readonly cause: Text;
}

export const sourceLossHint = orWithFlag(
  'The target may have the only copy of these keys. To give them up there too, add --allow-data-loss.',
  '--allow-data-loss',
);

export function markOfFeed({ read, runId = '', slots }: FeedState): TargetMark {
  return { ...read, runId, slots, hadBacklog: true };
}

/** Outside a cluster, the ID is the run ID, and only the address outlasts a restart. */
export function identityOf({ id, address, info }: Shard): Pick<FeedState, 'master' | 'runId'> {
  const runId = runIdOf(info);
  return { master: id === runId ? formatAddress(address) : id, runId };
}

/** The keys of other databases must not hide that the chosen one was lost. */
export function keysOn({ chosenDb }: DataSet, { info }: Shard): number {
  return chosenDb === 0
    ? infoKeyCount(info)
    : (infoDatabases(info).find(({ database }) => database === 0)?.keys ?? 0);
}

export interface Search {
  readonly ends: Ends;
  readonly checkpoint: Checkpoint;
  readonly signal: AbortSignal;
  /** The key is known to have changed for another reason. */
  readonly isExplained?: (name: KeyName) => boolean;
}

/**
 * For a sync that continues from `states`. A failover loses only the latest writes, unless its replica was empty; a restart
 * can lose any. An inspection has already compared the `inspected` ones. Throws a TribError ("unsafe"), or Interrupted.
 */
export async function refuseSourceLoss(
  states: readonly FeedState[],
  inspected: readonly FeedState[],
  search: Search,
): Promise<void> {
  const restartOf = ({ master, runId }: FeedState): Shard | undefined =>
    search.ends.source.shards.find(
      (shard) => identityOf(shard).master === master && identityOf(shard).runId !== runId,
    );
  const found: (SourceLoss | undefined)[] = [];
  for (const state of states) {
    const mark = markOfFeed(state);
    const isDoubted =
      !inspected.includes(state) && (restartOf(state) !== undefined || search.checkpoint.hasLoss(mark));
    found.push(
      (await findEmptied(state, search)) ?? (isDoubted ? await findSourceLoss(mark, search) : undefined),
    );
  }
  // MIGRATE appears as DEL in the stream of the former master, so a deletion there does not explain a missing key.
  if (!states.some((state) => inspected.includes(state)))
    for (const mark of await movedMarks(states.map(markOfFeed), search, states.map(restartOf)))
      found.push(await findSourceLoss(mark, { ...search, isExplained: () => false }));
  const messages = found.flatMap((lost) => lost?.losses.refusal(lost.cause, '').text ?? []);
  if (messages.length > 0)
    throw new TribError('unsafe', joinText(messages), { reason: 'data-at-risk', hint: sourceLossHint });
}

/** Most keys are gone, and they have not merely expired. */
async function findEmptied(
  state: FeedState,
  { isExplained: _, ...search }: Search,
): Promise<SourceLoss | undefined> {
  const { source } = search.ends;
  const mark = markOfFeed(state);
  const promotedReplicas = doubtedPromotions(mark, source.shards);
  const left = sumOf(promotedReplicas, (shard) => keysOn(source, shard));
  if (promotedReplicas.length === 0 || left * 2 >= state.keys) return undefined;
  const { losses, keys } = await compare(mark, search);
  if (keys.delete === 0) return undefined;
  search.checkpoint.noteLoss(mark);
  const cause = say`The source seems to have lost data: after a restart or failover, ${namesOf(promotedReplicas)} has ${counted(left, 'key')} instead of ${state.keys}.`;
  return { losses, cause };
}

/**
 * Marks for the slots that have moved from an intact master to a new or restarted one, unless the statistics of that process
 * show an import. No history says anything about their keys. Throws a TribError.
 */
export async function movedMarks(
  marks: readonly TargetMark[],
  { ends, checkpoint }: Search,
  restarted: readonly (Shard | undefined)[] = [],
): Promise<TargetMark[]> {
  const { shards, pool } = ends.source;
  const moved: TargetMark[] = [];
  for (const shard of shards) {
    const isKnown = (mark: TargetMark) => mark.runId === runIdOf(shard.info) || hasWrites(shard, mark);
    if (marks.some(isKnown) && !restarted.includes(shard)) continue;
    const intact = marks.filter((mark) => shards.some((other) => other !== shard && hasWrites(other, mark)));
    const slots = SlotSet.fromRanges(shard.slots).within(intact.flatMap((mark) => mark.slots));
    if (slots.size === 0) continue;
    const mark = { id: `${shard.id}_${intact[0]?.offset}`, offset: 0, runId: '', slots: slots.ranges() };
    const [statistics] = await pool.at(shard).pipeline([['INFO', 'commandstats']]);
    const hasImported = /cmdstat_(restore-asking|cluster\|syncslots):/.test(String(statistics));
    if (!hasImported || checkpoint.hasLoss(mark)) moved.push(mark);
  }
  return moved;
}

/** The present owners of the slots of `mark`; empty if one is known to have all writes up to it. */
function doubtedPromotions(mark: TargetMark, shards: readonly Shard[]): Shard[] {
  if (shards.some((shard) => hasWrites(shard, mark))) return [];
  return shards.filter(({ slots }) =>
    slots.some((a) => mark.slots.some((b) => a.first <= b.last && b.first <= a.last)),
  );
}

/**
 * What a sync would destroy in the slots of `mark`, unless the writes of clients since a restart can explain it. Throws a
 * TribError, or Interrupted.
 */
export async function findSourceLoss(mark: TargetMark, search: Search): Promise<SourceLoss | undefined> {
  const { ends, checkpoint } = search;
  const promotedReplicas = doubtedPromotions(mark, ends.source.shards);
  if (promotedReplicas.length === 0) return undefined;
  const { losses, keys } = await compare(mark, search);
  const isOlder =
    mark.offset > 0 && promotedReplicas.some(({ info }) => cutOf(info)?.replicationId === mark.id);
  const isKnown = isOlder || checkpoint.hasLoss(mark);
  if (losses.isEmpty || (!isKnown && (await doWritesExplain(keys, mark, promotedReplicas, ends.source))))
    return undefined;
  checkpoint.noteLoss(mark);
  const cause = isOlder
    ? say`The source has lost data: ${namesOf(promotedReplicas)} went back to a state from before the last copy.`
    : say`A master of the source has restarted or left, and trib cannot show that its keys are all on ${namesOf(promotedReplicas)}. If it was shut down cleanly and has loaded its latest files, clients have made these changes.`;
  return { losses, cause };
}

async function compare(mark: TargetMark, { ends, signal, isExplained }: Search) {
  const losses = new Losses();
  const keys = { none: 0, delete: 0, overwrite: 0, return: 0 };
  const count = async (compared: readonly Compared[]): Promise<void> => {
    if (signal.aborted) throw new Interrupted();
    for (const key of compared.filter((name) => !isExplained?.(name))) {
      keys[key.change]++;
      if (key.change === 'delete' || key.change === 'overwrite') losses.add(key.change, key, false);
    }
  };
  await ends.target.survey();
  const comparison = new Comparison(ends, SlotSet.fromRanges(mark.slots));
  while (await comparison.advance(count));
  return { losses, keys };
}

async function doWritesExplain(
  keys: Readonly<Record<Compared['change'], number>>,
  mark: TargetMark,
  promotedReplicas: readonly Shard[],
  source: DataSet,
): Promise<boolean> {
  const all = await Promise.all(promotedReplicas.map((shard) => callsOn(source, shard)));
  const writes = sumOf(all, (calls) => calls?.writes ?? 0);
  const removals = sumOf(all, (calls) => calls?.removals ?? 0);
  const differing = keys.delete + keys.overwrite;
  if (writes === 0 || differing > keys.none || (keys.delete > 0 && removals === 0)) return false;
  // The same process has only failed over and back.
  if (promotedReplicas.some(({ info }) => runIdOf(info) === mark.runId)) return true;
  // An append only file is up to date unless somebody has replaced it. A snapshot can be of any age.
  return (
    promotedReplicas.every(({ info }) => info.get('aof_enabled') === '1') ||
    writes === differing + keys.return
  );
}

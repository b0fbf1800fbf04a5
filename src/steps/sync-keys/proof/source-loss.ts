/**
 * Keeps a sync from passing on what its source has lost in a restart, since the target may have the only copy. Where the
 * replication history does not show that a master has kept its data, its keys have to.
 */
import { sumOf } from '../../../core/collections.ts';
import { Interrupted } from '../../../core/errors.ts';
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../../protocol/text/addresses.ts';
import type { DataSet } from '../../../transfer/live/data-set.ts';
import type { Shard } from '../../../transfer/live/shard.ts';
import type { KeyName } from '../../../transfer/write/entries.ts';
import type { FeedState, TargetMark } from '../checkpoint.ts';
import type { Ends } from '../ends.ts';
import { hasWrites } from '../target.ts';
import { type Compared, Comparison } from './comparison.ts';
import { Losses } from './losses.ts';
import { callsOn } from './write-counts.ts';

export interface SourceLoss {
  readonly losses: Losses;
  readonly cause: string;
}

export const sourceLossHint =
  'The target may have the only copy of these keys. To give them up there too, add --allow-data-loss.';

export function markOfFeed({ read, runId = '', slots }: FeedState): TargetMark {
  return { ...read, runId, slots };
}

/** Outside a cluster, the ID is the run ID, and only the address outlasts a restart. */
export function identityOf({ id, address, info }: Shard): Pick<FeedState, 'master' | 'runId'> {
  const runId = info.get('run_id');
  return { master: id === runId ? formatAddress(address) : id, runId };
}

export function hasRestarted(state: FeedState, shards: readonly Shard[]): boolean {
  return shards.map(identityOf).some(({ master, runId }) => master === state.master && runId !== state.runId);
}

/** The masters that have the slots of `mark` now, unless one is known to have all its writes. */
export function doubtedHeirs(mark: TargetMark, shards: readonly Shard[]): Shard[] {
  if (shards.some((shard) => hasWrites(shard, mark))) return [];
  return shards.filter(({ slots }) =>
    slots.some((a) => mark.slots.some((b) => a.first <= b.last && b.first <= a.last)),
  );
}

/**
 * What a sync would destroy in the slots of `mark`, unless the writes of clients since the restart can explain it.
 * `isExplained`: the key is known to have changed. Throws a TribError, or Interrupted.
 */
export async function findSourceLoss(
  ends: Ends,
  mark: TargetMark,
  isExplained: (name: KeyName) => boolean,
  signal: AbortSignal,
): Promise<SourceLoss | undefined> {
  const heirs = doubtedHeirs(mark, ends.source.shards);
  if (heirs.length === 0) return undefined;
  const losses = new Losses();
  const keys = { none: 0, delete: 0, overwrite: 0, return: 0 };
  const count = async (compared: readonly Compared[]): Promise<void> => {
    if (signal.aborted) throw new Interrupted();
    for (const key of compared.filter((name) => !isExplained(name))) {
      keys[key.change]++;
      if (key.change === 'delete' || key.change === 'overwrite') losses.add(key.change, key, false);
    }
  };
  const comparison = new Comparison(ends, SlotSet.fromRanges(mark.slots));
  while (await comparison.advance(count));
  if (losses.isEmpty) return undefined;
  const names = heirs.map(({ address }) => formatAddress(address)).join(', ');
  if (mark.offset > 0 && heirs.some(({ info }) => info.get('master_replid2') === mark.id))
    return {
      losses,
      cause: `The source has lost data: ${names} went back to a state from before the last copy.`,
    };
  if (await doWritesExplain(keys, heirs, ends.source)) return undefined;
  return {
    losses,
    cause: `${names} has restarted or was replaced, and trib cannot show that it has kept its data.`,
  };
}

async function doWritesExplain(
  keys: Readonly<Record<Compared['change'], number>>,
  heirs: readonly Shard[],
  source: DataSet,
): Promise<boolean> {
  const all = await Promise.all(heirs.map((shard) => callsOn(source, shard)));
  const [writes, removals] = [
    sumOf(all, (calls) => calls?.writes ?? 0),
    sumOf(all, (calls) => calls?.removals ?? 0),
  ];
  const differing = keys.delete + keys.overwrite;
  if (writes === 0 || differing > keys.none || (keys.delete > 0 && removals === 0)) return false;
  // An append only file is up to date unless somebody has replaced it. A snapshot can be of any age.
  return heirs.every(({ info }) => info.get('aof_enabled') === '1') || writes === differing + keys.return;
}

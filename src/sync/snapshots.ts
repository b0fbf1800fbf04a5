/**
 * Copies whole shards from snapshots, which is faster than SCAN and spares a master that has a replica. A snapshot
 * comes from the node whose stream is followed, so every later write is still ahead in that stream.
 */

import type { Peer } from '../client/peer.ts';
import { readSnapshot, type Snapshot } from '../client/snapshot.ts';
import type { StepContext } from '../context/context.ts';
import { allEnded } from '../core/all-ended.ts';
import { TribError, textOfError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { say } from '../core/text.ts';
import { note } from '../events/events.ts';
import { RdbError } from '../protocol/rdb/errors.ts';
import { isStream } from '../protocol/rdb/fingerprint.ts';
import { type RdbKey, RdbScanner } from '../protocol/rdb/scanner.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { versionOf } from '../protocol/text/server-replies.ts';
import { maxDumpBytes } from '../transfer/live/read-keys.ts';
import { closedSlots, positionIn, type Shard } from '../transfer/live/shard.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import type { Copier } from './copier.ts';
import type { Ends } from './ends.ts';
import type { Feeds } from './feeds.ts';
import type { KeyReplay } from './replay.ts';

/** Fewer keys are not worth a fork. */
const minKeys = 1000;
const shardsAtOnce = 6;
const silenceMs = 20_000;
/** The ledger is saved before each batch, which takes many calls to the disk. */
const leastBatchBytes = 256 * 1024;
/** What a key of a snapshot costs a host. trib cannot measure that: it sends no request for it. */
const cost = { keyMs: 0.005, bytesPerMs: 200_000 };

export interface Snapshotting extends Ends {
  readonly feeds: Feeds | undefined;
  readonly copier: Copier;
  readonly large: KeyReplay;
  readonly context: StepContext;
  /** The IDs of the nodes that have not sent the first byte of their snapshot yet. */
  readonly awaited: Set<string>;
}

/** Returns the slots that are left for SCAN. Throws a TribError for failures of the target. */
export async function copySnapshots(wanted: SlotSet, parts: Snapshotting): Promise<SlotSet> {
  const { source, feeds, context, copier } = parts;
  const left = wanted.copy();
  // The source would have to keep its fork for the whole time.
  if (wanted.size === 0 || typeof context.pace?.limits.keysPerSecond === 'number') return left;
  await copier.finish();
  parts.large.distrust();
  const waiting = (await source.survey()).filter((shard) => parts.scope.countIn([shard]) >= minKeys);
  const work = async (): Promise<void> => {
    for (let shard = waiting.pop(); shard !== undefined; shard = waiting.pop()) {
      const slots = SlotSet.fromRanges(closedSlots(shard));
      const node = feeds?.nodeOf(shard);
      if (node === undefined || ![...slots].every((slot) => wanted.has(slot))) continue;
      if (await copyShard(shard, node, slots, parts)) for (const slot of slots) left.delete(slot);
    }
  };
  await allEnded(Array.from({ length: shardsAtOnce }, work));
  await copier.finish();
  return left;
}

async function copyShard(shard: Shard, node: Peer, slots: SlotSet, parts: Snapshotting): Promise<boolean> {
  const { scope, copier, context } = parts;
  const isReplica = node.id !== shard.id;
  // Before Redis 7.0, a master replicates the remaining time, so a replica's expiry is later by its lag.
  const hasOwnExpiries = isReplica && versionOf(shard.info).major < 7;
  for await (const keys of keysOf(node, parts)) {
    if (keys === undefined) return false;
    const entries: RdbKey[] = [];
    const fromMaster: KeyName[] = [];
    for (const found of keys) {
      const key = scope.fromSource(found);
      if (key === undefined || !slots.has(keySlot(key.key))) continue;
      // Masters do not replicate all of a consumer group: some delivery counts and read counters differ.
      const differs = (isReplica && isStream(key.object)) || (hasOwnExpiries && key.expireAtMs !== -1);
      (differs ? fromMaster : entries).push(key);
    }
    if (!isReplica) await throttle(keys, node, parts);
    await context.pace?.pass(entries.length, context.signal);
    await copier.copy([...fromMaster, ...(await copier.write(entries))]);
  }
  return true;
}

/** The fork of a master writes its snapshot only as fast as trib reads it. */
async function throttle(
  keys: readonly RdbKey[],
  node: Peer,
  { source, context }: Snapshotting,
): Promise<void> {
  const master = source.pool.at(node);
  const bytes = keys.reduce((sum, { object }) => sum + object.body.length, 0);
  master.occupancy.addMs(keys.length * cost.keyMs + bytes / cost.bytesPerMs);
  await context.pace?.throttle.wait(master, context.signal);
}

/** Ends with undefined if the snapshot fails. */
async function* keysOf(
  node: Peer,
  { source, context, awaited }: Snapshotting,
): AsyncGenerator<RdbKey[] | undefined> {
  const { clock, signal, emit } = context;
  const scanner = new RdbScanner({ anyVersion: true });
  const client = source.pool.at(node, 'snapshot');
  let snapshot: Snapshot | undefined;
  try {
    awaited.add(node.id);
    snapshot = await readSnapshot(client, { clock, silenceMs, signal });
    source.onRead(positionIn(await client.info('replication', {})));
    const keys: RdbKey[] = [];
    let [heldBytes, batchBytes] = [0, 0];
    for await (const piece of snapshot.pieces) {
      awaited.delete(node.id);
      const { length } = keys;
      for (const item of scanner.feed(piece)) if (item.kind === 'key') keys.push(item.key);
      heldBytes = keys.length > length ? 0 : heldBytes + piece.length;
      if (heldBytes > maxDumpBytes) throw new RdbError('it has a very large key');
      batchBytes += piece.length;
      if (batchBytes < leastBatchBytes) continue;
      batchBytes = 0;
      yield keys.splice(0);
    }
    scanner.end();
    yield keys;
  } catch (error) {
    if (!(error instanceof TribError || error instanceof RdbError)) throw error;
    const reason = withoutFullStop(textOfError(error));
    const message = say`Copying with SCAN instead of the snapshot of ${mention(node.address)}: ${reason}.`;
    if (!signal.aborted) emit(note(message));
    yield undefined;
  } finally {
    awaited.delete(node.id);
    snapshot?.close();
  }
}

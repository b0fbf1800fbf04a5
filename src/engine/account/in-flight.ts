/** Looks for the keys that no replica was known to have when their master failed. Only reads. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { Clock } from '../../core/clock.ts';
import { poll } from '../../core/poll.ts';
import type { Text } from '../../core/text.ts';
import type { TargetGuard } from '../../guards/target-guard.ts';
import type { KeyBatch } from '../../losses/judge/unconfirmed.ts';
import { unconfirmedAtFailure, unconfirmedAtStop } from '../../losses/words/losses.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { keyName } from '../../steps/import-keys/migrator.ts';
import { routerOf } from '../../survey/key-router.ts';

/** A healthy replica confirms the last batch within this time. */
const catchUpMs = 500;

/** Names the keys that the cluster does not have. Leaves out those whose masters do not answer. */
export async function findMissing(
  batches: readonly KeyBatch[],
  topology: Topology,
  pool: ClientPool,
): Promise<string[]> {
  const router = routerOf(topology);
  const isMissing = async (database: number, key: Buffer): Promise<boolean> => {
    const slot = keySlot(key.latin1Slice());
    const owner = router.of(slot);
    if (owner === undefined || nodeById(topology, owner.id)?.view === undefined) return false;
    const asking = router.visit(slot, owner, pool.clock, async (node, isAsking) => {
      const commands = [...(isAsking ? [['ASKING']] : []), ['EXISTS', key]];
      return (await pool.at(node).in(database).pipeline(commands)).at(-1);
    });
    return (await asking.catch(ifFailed(undefined))) === 0;
  };
  const keys = keysIn(batches);
  const missing = await Promise.all(keys.map(({ database, key }) => isMissing(database, key)));
  return [...new Set(keys.filter((_, index) => missing[index]).map(keyName))];
}

/** The warning for batches whose keys all exist: a client may have created a lost key again, without its old contents. */
export function doubtAbout(batches: readonly KeyBatch[], failed: Text): Text | undefined {
  const names = namesIn(batches);
  if (names.length === 0) return undefined;
  return unconfirmedAtFailure(names, failed);
}

/** The warning for keys that a stopped move leaves on a master alone. Nothing looks for them if it fails afterwards. */
export async function doubtAfterStop(guard: TargetGuard, clock: Clock): Promise<Text | undefined> {
  if (!guard.hadReplica) return undefined;
  const unconfirmed = async (): Promise<string[]> => {
    await guard.check().catch(ifFailed(undefined));
    return namesIn(guard.inFlight.batches);
  };
  const names = await poll(unconfirmed, { clock, timeoutMs: catchUpMs, until: ({ length }) => length === 0 });
  if (names.length === 0) return undefined;
  return unconfirmedAtStop(names, formatAddress(guard.address));
}

function namesIn(batches: readonly KeyBatch[]): string[] {
  return [...new Set(keysIn(batches).map(keyName))];
}

function keysIn(batches: readonly KeyBatch[]): { database: number; key: Buffer }[] {
  return batches.flatMap(({ database, keys = [] }) =>
    keys.map((key) => ({ database, key: typeof key === 'string' ? Buffer.from(key, 'latin1') : key })),
  );
}

/** Looks for the keys that no replica was known to have when their master failed. Only reads. */
import { type Command, type Reply, ReplyError } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { slotOwners, type Topology } from '../../cluster/topology.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import type { KeyBatch, TargetGuard } from '../../runtime/guards/target-guard.ts';
import { keyName } from '../../steps/import-keys/migrator.ts';
import { redirectionIn } from '../../survey/slot-owners.ts';

/**
 * The batches that the successor of the guard's master may lack. `former` and `masters`: INFO of that master, if it
 * answers, and of the present ones.
 */
export function batchesAtRisk(
  guard: TargetGuard,
  former: InfoFields | undefined,
  masters: readonly InfoFields[],
): KeyBatch[] {
  const { batches, replicationId } = guard.inFlight;
  const continues = (info: InfoFields | undefined): boolean => info?.get('master_replid2') === replicationId;
  // Where the successor continued the stream.
  const end = infoNumber(masters.find(continues) ?? new Map(), 'second_repl_offset') ?? 0;
  // After a manual failover the former master has nothing beyond that, or it continues the same stream.
  const isSameStream = former?.get('master_replid') === replicationId;
  const formerEnd = (isSameStream ? former && infoNumber(former, 'master_repl_offset') : undefined) ?? end;
  if (continues(former) || formerEnd < end) return [];
  const unnamed = guard.wasUnreplicated ? [{ database: 0, keys: undefined }] : [];
  return [...unnamed, ...batches.filter(({ offset = end }) => offset >= end)];
}

/** Names the keys that the cluster does not have. Leaves out those whose masters do not answer. */
export async function findMissing(
  batches: readonly KeyBatch[],
  topology: Topology,
  pool: ClientPool,
): Promise<string[]> {
  const owners = slotOwners(topology);
  const isMissing = async (database: number, key: Buffer): Promise<boolean> => {
    const ask = async (address: Address, ...before: Command[]): Promise<Reply | undefined> => {
      const asking = pool
        .at(address)
        .in(database)
        .pipeline([...before, ['EXISTS', key]]);
      return (await asking.catch(() => [])).at(-1);
    };
    const owner = owners[keySlot(key.latin1Slice())];
    if (owner?.view === undefined) return false;
    const reply = await ask(owner.address);
    const other = reply instanceof ReplyError ? redirectionIn(reply.message, owner.address) : undefined;
    return (other === undefined ? reply : await ask(other.address, ['ASKING'])) === 0;
  };
  const keys = batches.flatMap(({ database, keys: own = [] }) =>
    own.map((key) => ({ database, key: typeof key === 'string' ? Buffer.from(key, 'latin1') : key })),
  );
  const missing = await Promise.all(keys.map(({ database, key }) => isMissing(database, key)));
  return [...new Set(keys.filter((_, index) => missing[index]).map(keyName))];
}

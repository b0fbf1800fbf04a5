/** Finds replicas with `replica-announced no`. Sentinels do not list them, but still promote them. Only reads. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { filterAsync } from '../core/collections.ts';
import { type Address, formatAddress, sameAddress } from '../protocol/text/addresses.ts';
import { infoReplicas } from '../protocol/text/info.ts';
import type { ListedServer, MasterView, SentinelNode } from '../sentinel/group.ts';

/** Adds them to the lists of the Sentinels. Asks a master only if a Sentinel counts more replicas than it lists. */
export function withUnannounced(
  pool: ClientPool,
  sentinels: readonly SentinelNode[],
  timeoutMs: number,
): Promise<SentinelNode[]> {
  const ask = (address: Address) =>
    pool.whoeverIsAt(address).info('replication', { timeoutMs }).catch(ifFailed(new Map<string, string>()));
  const find = async (master: MasterView): Promise<ListedServer[]> => {
    const unlisted = infoReplicas(await ask(master.address)).filter(
      (address) => !master.replicas.some((listed) => sameAddress(listed.address, address)),
    );
    const hidden = await filterAsync(
      unlisted,
      async (one) => (await ask(one)).get('replica_announced') === '0',
    );
    return hidden.map((address) => ({ address, flags: ['slave'], silentMs: 0, isUnannounced: true }));
  };
  const found = new Map<string, Promise<ListedServer[]>>();
  const complete = async (master: MasterView): Promise<MasterView> => {
    if (!master.hidesReplicas) return master;
    const hidden = await found.getOrInsertComputed(formatAddress(master.address), () => find(master));
    return { ...master, replicas: [...master.replicas, ...hidden] };
  };
  return Promise.all(
    sentinels.map(async ({ view, ...sentinel }) => ({
      ...sentinel,
      view: view && { ...view, masters: await Promise.all(view.masters.map(complete)) },
    })),
  );
}

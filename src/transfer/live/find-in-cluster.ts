/** Finds the present masters of a cluster. */

import { asFailure, ConnectionLost, ifFailed, NotNow } from '../../client/command.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { forEitherSide } from '../../core/sides.ts';
import { say } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { isMaster, type NodeLine, ownLineOf } from '../../protocol/text/nodes.ts';
import { askPings, ignoresPings } from '../../survey/pings.ts';
import { surveySeed } from '../../survey/survey.ts';
import { askMaster, type View } from './ask-master.ts';
import { NeedsRoute } from './needs-route.ts';
import { type Layout, positionIn, type Shard } from './shard.ts';

/** Throws a temporary error while a slot has no master that answers. */
export async function findInCluster(
  pool: ClientPool,
  seeds: readonly Address[],
  earlier: Layout | undefined,
): Promise<Layout> {
  const views = new Map<string, View & { readonly own: NodeLine }>();
  const asked = new Set<string>();
  const failures: { readonly node: Peer; readonly error: TribError }[] = [];
  const add = async (node: Peer): Promise<void> => {
    const name = `${node.id} ${formatAddress(pool.addressOf(node))}`;
    if (asked.has(name)) return;
    asked.add(name);
    try {
      const view = await askMaster(pool, node, true);
      const own = ownLineOf(view.lines);
      if (own?.id === node.id && !views.has(own.id)) views.set(own.id, { ...view, own });
    } catch (error) {
      failures.push({ node, error: asFailure(error) });
    }
  };
  await Promise.all(earlier?.shards.map(add) ?? []);
  const addFirst = async (nodes: readonly Peer[]): Promise<void> => {
    for (const node of nodes) if (views.size === 0) await add(node);
  };
  await addFirst(earlier?.nodes ?? []);
  if (views.size === 0 && seeds.length > 0) await addFirst((await surveySeed(pool, seeds)).nodes);
  const listed = (): NodeLine[] =>
    [...views.values()].flatMap(({ lines }) => lines).filter(({ flags }) => !flags.includes('handshake'));
  const peerOf = (line: NodeLine): Peer => ({
    id: line.id,
    address: views.get(line.id)?.address ?? pool.addressOf(peerOfLine(line)),
  });
  const mayServe = (line: NodeLine): boolean =>
    isMaster(line) && line.port !== 0 && (line.slots.length > 0 || !line.flags.includes('fail'));
  for (let count = 0; count < views.size;) {
    count = views.size;
    await Promise.all(listed().filter(mayServe).map(peerOf).map(add));
  }

  const lines = listed().filter(({ port }) => port !== 0);
  const members = [...new Map(lines.map((line) => [line.id, line])).values()];
  const masters = [...views.values()].filter(({ own }) => isMaster(own));
  const owned = new SlotSet();
  const shards = masters
    .sort((a, b) => b.own.configEpoch - a.own.configEpoch)
    .map(({ address, info, own, lines }): Shard => {
      const replicas = lines.filter(({ masterId, flags }) => masterId === own.id && !flags.includes('fail'));
      return {
        ...{ id: own.id, address, info, position: positionIn(info), replicas: replicas.map(peerOf) },
        slots: claim(own, owned),
        migrating: own.migrating.map(({ slot }) => slot),
        importing: own.importing.map(({ slot }) => slot),
      };
    })
    .filter(({ slots, importing }) => slots.length + importing.length > 0);
  if (owned.size === SLOT_COUNT)
    return { shards, nodes: members.map(peerOf), names: members.map(({ id }) => id), lines };
  const [failure] = failures;
  if (failure === undefined) {
    const seed = formatAddress(masters[0]?.address ?? seeds[0] ?? (earlier?.nodes[0]?.address as Address));
    // No failover will repair that.
    if (earlier === undefined && owned.size === 0 && members.length === 1)
      throw new TribError('failed', say`${mention(seed)} belongs to no cluster, and has no slots.`, {
        hint: 'Check the address and its port.',
      });
    throw new NotNow(
      say`${SLOT_COUNT - owned.size} slots of the cluster of ${mention(seed)} have no master.`,
      {
        hint: say`See ${advice`trib check ${seed}`}`,
      },
    );
  }
  const { node, error } = failure;
  const runs = lines.some(
    (line) => line.id === node.id && line.linkState === 'connected' && !isFailing(line),
  );
  if (!runs || !(error instanceof ConnectionLost)) throw error;
  const asking = [...views].map(([id, { address }]) =>
    askPings(pool.at({ id, address })).catch(ifFailed([])),
  );
  if (ignoresPings((await Promise.all(asking)).flat(), node.id)) throw error;
  throw new NeedsRoute(error.text, {
    reason: error.reason,
    node: error.node,
    hint: forEitherSide(
      ({ flag }) =>
        say`Other nodes are connected to it. Add ${flag('proxy')}, or list a forwarded port for each node.`,
    ),
  });
}

/** Adds the slots of a master to `owned`. Returns those that no master with a higher epoch has claimed before. */
function claim({ slots }: NodeLine, owned: SlotSet): Shard['slots'] {
  const claimed = SlotSet.fromRanges(slots);
  const before = owned.copy();
  owned.addAll(claimed);
  if (owned.size === before.size + claimed.size) return slots;
  return rangesOf([...claimed].filter((slot) => !before.has(slot)));
}

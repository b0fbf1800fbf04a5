/** Finds the replicas that make it dangerous to reconnect nodes at new addresses. Pure. */

import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { mention, sameAddress } from '../../protocol/text/addresses.ts';
import { isUp } from '../model/node-state.ts';
import { type ClusterNode, nameOfNode, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { hasForeignData, hasKeysBeyond, keysOf, lagBehind } from './copies.ts';

/** A master adds a PING of this size to its stream at regular times. */
const pingBytes = 14;

/** A replica that has more than its master, and loses it when it follows again. */
export interface Ahead {
  readonly replica: ClusterNode;
  /** A noun phrase. */
  readonly loss: Text;
  /** A sentence. */
  readonly message: Text;
}

export function replicasAhead(topology: Topology): Ahead[] {
  return slotHolders(topology)
    .filter(isUp)
    .flatMap((master) =>
      replicasOf(topology, master.id)
        .filter((replica) => replica.view?.masterLinkUp === false && !hasForeignData(topology, replica))
        .flatMap((replica) => aheadOf(master, replica) ?? []),
    );
}

function aheadOf(master: ClusterNode, replica: ClusterNode): Ahead | undefined {
  if (replica.view === undefined || master.view === undefined) return undefined;
  const [name, ofMaster] = [nameOfNode(replica), mention(master)];
  if (hasKeysBeyond(replica.view, master.view))
    return {
      replica,
      loss: say`the keys that only ${mention(name)} has`,
      message: say`${mention(name)} has ${counted(keysOf(replica), 'key')}, and would replace them by the ${keysOf(master)} of its master ${ofMaster}.`,
    };
  const { former, offset = 0 } = master.view.replication;
  // A snapshot has only the last replication ID, but the offsets of a shard go on through failovers and restarts from snapshots.
  const beyondBytes = former === undefined ? 0 : (replica.view.replication.offset ?? 0) - offset;
  const aheadBytes = lagBehind(master, replica) ?? beyondBytes;
  if (aheadBytes <= 0 || aheadBytes % pingBytes === 0) return undefined;
  return {
    replica,
    loss: say`the later writes of ${mention(name)}`,
    message: say`${mention(name)} has a higher replication offset than its master ${ofMaster}, and would lose the later writes.`,
  };
}

/** Those that copy another shard, or try to, because its node has the former address of their master. Their election would empty their own. */
export function misledReplicas(topology: Topology): ClusterNode[] {
  return topology.nodes.filter((replica) => {
    const source = replica.view?.replication.source;
    if (replica.role !== 'replica' || source === undefined) return false;
    const isThere = (node: ClusterNode): boolean =>
      isUp(node) &&
      [node.ip, node.address.host].some((host) => sameAddress({ ...node.address, host }, source));
    const found = topology.nodes.find(isThere);
    return hasForeignData(topology, replica) || (found !== undefined && found.id !== replica.masterId);
  });
}

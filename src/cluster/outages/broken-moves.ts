/** Finds the shards that a failure during a move has left in a state which the servers do not resolve themselves. Pure. */

import { say, type Text } from '../../core/text.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { isUp, stateOf } from '../model/node-state.ts';
import {
  type ClusterNode,
  lineIn,
  mastersOf,
  nodeById,
  replicasOf,
  type Topology,
} from '../model/topology.ts';
import { rankCopies } from './copies.ts';

/** The master of a shard before a failure, and the replica that replaces it. */
export interface Replacement {
  readonly former: ClusterNode;
  readonly successor: ClusterNode;
}

/** The slots that masters are migrating to the node. */
export function slotsTowards(topology: Topology, { id }: ClusterNode): number[] {
  return mastersOf(topology).flatMap(({ migrating }) =>
    migrating.flatMap(({ slot, nodeId }) => (nodeId === id ? slot : [])),
  );
}

function deadWithoutSlots(topology: Topology): ClusterNode[] {
  return mastersOf(topology).filter((node) => node.slotCount === 0 && stateOf(topology, node) === 'down');
}

/** Targets that died before they had a slot. Redis elects no replica for them, although that may have moved keys. */
export function orphanedTargets(
  topology: Topology,
  isTarget = (node: ClusterNode): boolean => slotsTowards(topology, node).length > 0,
): Replacement[] {
  return deadWithoutSlots(topology)
    .filter(isTarget)
    .flatMap((former) => {
      const [successor] = rankCopies(replicasOf(topology, former.id).filter(isUp));
      return successor === undefined ? [] : { former, successor };
    });
}

/** The masters of a new cluster have taken over too, after a stream of at most some PINGs. */
export const emptyStreamBytes = 64;

/** True for a master that was promoted with data, or since Redis 7.0 has restarted from a snapshot. */
export function continuesStream(node: ClusterNode | undefined): boolean {
  return (node?.view?.replication.former?.offset ?? 0) > emptyStreamBytes;
}

/** True if `node` can have replaced `former` in a failover. */
export function isPromotedOver(node: ClusterNode, former: ClusterNode): boolean {
  if (node.role !== 'master' || node.view?.replication.former === undefined) return false;
  // Nodes that are cut off together with a silent master can know a later epoch of it.
  const known = former.view === undefined ? lineIn(node.view, former.id) : undefined;
  return node.configEpoch > Math.min(former.configEpoch, known?.configEpoch ?? former.configEpoch);
}

/** True if `elected` has replaced a master that still answers trib, but is cut off from the cluster and does not know. */
export function hasDemoted(elected: ClusterNode, former: ClusterNode): boolean {
  if (elected.role !== 'master' || elected.view === undefined || former.view === undefined) return false;
  const seen = lineIn(elected.view, former.id);
  return (
    seen?.flags.includes('fail') === true &&
    seen.slots.length === 0 &&
    lineIn(former.view, elected.id)?.masterId === former.id
  );
}

export function isDemoted(topology: Topology, id: string): boolean {
  const former = nodeById(topology, id);
  return former !== undefined && topology.nodes.some((node) => hasDemoted(node, former));
}

/** What shows, beside the topology, that two masters were one shard. */
interface ShardFacts {
  /** From a plan. If given, it decides alone. */
  wereOneShard?(pair: Replacement): boolean;
  /** True if the node has keys of the slot. */
  hasKeys?(node: ClusterNode, slot: number): boolean;
}

/**
 * Targets that have returned as masters beside their promoted replicas. A master follows its successor only when it loses its
 * last slot to it, which it does not if it had none, or took some that the replica had not heard of.
 */
export function splitShards(topology: Topology, facts: ShardFacts = {}): Replacement[] {
  const masters = mastersOf(topology).filter(isUp);
  const promoted = masters.filter(({ view }) => view?.replication.former !== undefined);
  const isSplit = facts.wereOneShard ?? ((pair: Replacement) => looksSplit(topology, pair, facts));
  // A former master that does not know of its successor is still cut off, or about to follow it.
  const isUnaware = (former: ClusterNode, node: ClusterNode): boolean =>
    hasDemoted(node, former) || SlotSet.fromRanges(former.slots).within(node.slots).size > 0;
  return masters.flatMap((former) => {
    const successor = promoted.find(
      (node) =>
        isPromotedOver(node, former) && !isUnaware(former, node) && isSplit({ former, successor: node }),
    );
    return successor === undefined ? [] : { former, successor };
  });
}

/** The former master is the target of a move. The other has keys of that move, or continues the stream of its snapshot. */
function looksSplit(
  topology: Topology,
  { former, successor }: Replacement,
  { hasKeys }: ShardFacts,
): boolean {
  const towards = slotsTowards(topology, former);
  if (towards.length < Math.max(1, former.slotCount)) return false;
  if (replicasOf(topology, former.id).length + successor.migrating.length > 0) return false;
  return (
    (continuesStream(successor) && towards.some((slot) => hasKeys?.(successor, slot))) ||
    (former.view?.replication.former?.id === successor.view?.replication.former?.id &&
      (former.view?.uptimeSeconds ?? 0) < (successor.view?.uptimeSeconds ?? 0))
  );
}

export function describeSplit({ former, successor }: Replacement): Text {
  return say`A shard has split: ${mention(former)} failed during a move, and has returned as a master beside its promoted replica ${mention(successor)}.`;
}

export function findSplitShards(topology: Topology): Finding[] {
  return splitShards(topology).map((pair) =>
    finding('split-shard', 'warning', describeSplit(pair), [pair.former, pair.successor], pair.former.slots),
  );
}

/** Dead masters that may still import the slots which this node imports. See `takesUnclaimed` in move/protocol.ts. */
export function deadPredecessors(topology: Topology, node: ClusterNode | undefined): ClusterNode[] {
  if (node?.view === undefined || node.importing.length === 0 || !continuesStream(node)) return [];
  if (!hasTrait(versionFrom(node.view), 'takes-unclaimed-imports')) return [];
  return deadWithoutSlots(topology).filter((former) => isPromotedOver(node, former));
}

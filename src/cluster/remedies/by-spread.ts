/** Advises `trib replicate --spread` for the findings that it would repair. Pure. */

import { advice, type Remedy } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { findSharedFiles } from '../checks/data-files.ts';
import { type ClusterNode, nodeById, type Topology } from '../model/topology.ts';
import { canSpread, type PlaceKind, placeOf } from '../placement/master-spread.ts';
import { type ReplicaMove, spreadingMoves } from '../placement/replica-spread.ts';
import { argumentFor, inspect, seedsOf } from './remedy.ts';

/** For a replica that shares a place with its master. Undefined unless it would leave, and fewer would share one afterwards. */
export function separatingRemedies(
  topology: Topology,
  replica: ClusterNode,
  kind: PlaceKind,
): Remedy[] | undefined {
  const moves = movesIn(topology);
  const gain = ({ node, master }: ReplicaMove): number => {
    const shares = (other?: ClusterNode) =>
      Number(other !== undefined && placeOf(other, kind) === placeOf(node, kind));
    return shares(nodeById(topology, node.masterId ?? '')) - shares(master);
  };
  const helps = moves.some((move) => move.node === replica && gain(move) > 0) && sumOf(moves, gain) > 0;
  return helps ? [spreadRemedy(topology)] : undefined;
}

/** `ids`: the masters without a replica. */
export function loneMasterRemedies(topology: Topology, ids: readonly string[]): Remedy[] {
  const moves = movesIn(topology);
  const left = ids.filter((id) => !moves.some(({ master }) => master.id === id));
  const spread = left.length < ids.length ? [spreadRemedy(topology)] : [];
  const master = nodeById(topology, left[0] ?? '');
  if (master === undefined) return spread;
  const add = advice`trib add-node NEW_HOST:PORT ${seedsOf(topology)} --replica --master-id ${argumentFor(master)}`;
  return [...spread, inspect(left.length > 1 ? 'Add replicas until each master has one' : 'Add one', add)];
}

function movesIn(topology: Topology): readonly ReplicaMove[] {
  // The preflight refuses copies through a shared file.
  return canSpread(topology) && findSharedFiles(topology).length === 0 ? spreadingMoves(topology) : [];
}

function spreadRemedy(topology: Topology): Remedy {
  return {
    action: 'run',
    text: `Give ${counted(spreadingMoves(topology).length, 'replica')} another master`,
    command: advice`trib replicate ${seedsOf(topology)} --spread`,
  };
}

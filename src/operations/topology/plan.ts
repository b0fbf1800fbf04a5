/** Plans how a cluster reaches the layout of a topology file. Pure. */

import { answeringNodes, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { isAt, type Layout } from '../../cluster/placement/layout.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import { type MoveOptions, type PlainPlan, plainPlan, refTo } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { keepsShardId } from '../../plan/steps/release.ts';
import { mention, sameAddress } from '../../protocol/text/addresses.ts';
import { leavingTogether } from '../del-node/plan.ts';
import { stepsOfChange } from './plan-change.ts';
import { layoutThresholdPercent } from './plan-differences.ts';
import { type Found, type Roster, replicasIn, rosterOf } from './plan-roster.ts';

export interface ApplyLayoutRequest {
  readonly layout: Layout;
  /** Remove nodes that the layout does not list. */
  readonly prune: boolean;
  readonly options: MoveOptions;
  /**
   * An earlier run has begun to move slots. The plan then ignores the balance threshold, which only decides
   * whether a move begins.
   */
  readonly isUnderWay?: boolean;
}

/** An existing cluster and the other nodes at the addresses of a layout. */
export type FoundCluster = Found & { readonly cluster: Topology };

/**
 * The plan has no steps if nothing differs. Throws a TribError: "usage" if the numbers of the layout cannot be met,
 * "connect" if a node of the layout does not answer, "unsafe" if one is not empty or the cluster has a problem.
 */
export function planApplyLayout(found: FoundCluster, request: ApplyLayoutRequest): PlainPlan {
  const { cluster } = found;
  const roster = rosterOf(request.layout, found, request.prune);
  refuseUnreachableNodes(request.layout, roster);
  const steps = stepsOfChange({
    ...roster,
    cluster,
    joiningNodes: found.joiningNodes,
    replicas: replicasIn(roster),
    leaving: request.prune ? roster.extras : [],
    thresholdPercent: request.isUnderWay ? 0 : layoutThresholdPercent,
    doing: 'applying a topology file',
  });
  return plainPlan('topology', seedOf(request.layout, roster, cluster), steps, request.options);
}

/**
 * The plan that must come before `plan`, if that makes masters of replicas which would keep their shard ID. They leave the
 * cluster, get new IDs, and then join as new nodes.
 */
export function planRenewal({ steps, seed, options }: PlainPlan, cluster: Topology): PlainPlan | undefined {
  const nodes = stepsOf(steps, 'release')
    .flatMap(({ node }) => nodeById(cluster, node.id) ?? [])
    .filter(keepsShardId);
  if (nodes.length === 0) return undefined;
  const staying = answeringNodes(cluster).filter((node) => !nodes.includes(node));
  const isGone = nodes.some(({ address }) => sameAddress(address, seed));
  return plainPlan(
    'topology',
    isGone && staying[0] ? refTo(staying[0]).address : seed,
    leavingTogether(cluster, nodes, []),
    options,
  );
}

/** Throws a TribError ("connect") if a node of the layout does not answer. */
function refuseUnreachableNodes({ nodes }: Layout, roster: Roster): void {
  const away = nodes.filter((node) => roster.nodeOf(node)?.view === undefined);
  if (away.length === 0) return;
  const names = joinText(
    away.map(({ address }) => mention(address)),
    ', ',
  );
  throw new TribError('connect', say`These nodes of the topology file are unreachable: ${names}.`, {
    hint: say`Start them, or remove them from the file. Before you start a master, see ${advice`trib check`}: if it returns without its data, it empties its replicas.`,
  });
}

/** The address of a layout node that is in the cluster. */
function seedOf({ nodes }: Layout, roster: Roster, cluster: Topology): Topology['seed'] {
  const seed = nodes.find((node) => roster.memberOf(node)?.view !== undefined);
  return seed === undefined || isAt(seed, cluster.seed) ? cluster.seed : seed.address;
}

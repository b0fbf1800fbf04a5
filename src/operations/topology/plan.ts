/**
 * Plans how a cluster reaches a layout: new nodes join, replicas are promoted where masters change, new masters get a
 * replica, slots move, replicas get their masters, and unwanted nodes leave. Pure.
 */

import { isAt, type Layout } from '../../cluster/layout.ts';
import {
  answeringNodes,
  type ClusterNode,
  inOrder,
  nodeById,
  replicasOf,
  type Topology,
} from '../../cluster/topology.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { balance } from '../../plan/balance.ts';
import { refuseTransfers } from '../../plan/obstacles.ts';
import {
  type MoveOptions,
  type NodeRef,
  type PlainPlan,
  plainPlan,
  refTo,
  type Step,
} from '../../plan/plan.ts';
import { inSafeOrder } from '../../plan/replica-order.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { moveStep, type Transfer } from '../../plan/steps/move-slots.ts';
import { keepsShardId } from '../../plan/steps/release.ts';
import { type Replicate, replicateStep } from '../../plan/steps/replicate.ts';
import { formatAddress, sameAddress } from '../../protocol/text/addresses.ts';
import { functionSteps, refuseNewcomer } from '../add-node/plan.ts';
import { leavingTogether, refuseLoss } from '../del-node/plan.ts';
import { failoverStep } from '../failover/plan.ts';
import { refuseUselessWeights } from '../rebalance/plan.ts';
import { layoutThresholdPercent } from './plan-differences.ts';
import { type Found, type Roster, rosterOf, wantedMasterOf } from './plan-roster.ts';

export interface ApplyLayoutRequest {
  readonly layout: Layout;
  /** Remove nodes that the layout does not list. */
  readonly prune: boolean;
  readonly options: MoveOptions;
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
  const joining = found.newcomers.filter(({ node }) => nodeById(cluster, node.id) === undefined);
  for (const newcomer of joining) refuseNewcomer(cluster, newcomer);
  const leaving = request.prune ? roster.extras : [];
  for (const node of leaving) refuseLoss(cluster, node, true);
  refuseUselessWeights(roster.holders);
  const { transfers } = balance(roster.holders, layoutThresholdPercent, undefined);
  const holders = roster.holders.flatMap(({ node }) => nodeById(cluster, node.id) ?? []);
  refuseTransfers(cluster, transfers, holders, 'applying a topology file');
  const staying = answeringNodes(cluster).filter(({ id }) => !leaving.some((node) => node.id === id));
  const newcomers = joining.map(({ node }) => node);
  const all = [...staying, ...newcomers].map(refTo);
  const waitForAll: Step = { kind: 'wait-agreement', nodes: all, roles: true };
  const replicas = replicaSteps(request.layout, roster, transfers);
  const first = firstReplicas(replicas, newcomers, transfers);
  const following = replicas.filter((step) => !first.includes(step));
  const placed = new Set([...leaving, ...following.map(({ node }) => node)].map(({ id }) => id));
  const demoted = following.filter(
    ({ node }) =>
      replicasOf(cluster, node.id).some(({ id }) => placed.has(id)) &&
      !roster.failovers.some(({ master }) => master.id === node.id),
  );
  const losesMaster = ({ masterId }: ClusterNode): boolean =>
    demoted.some(({ node }) => node.id === masterId);
  const leave = (nodes: readonly ClusterNode[]): Step[] => leavingTogether(cluster, nodes, newcomers);
  const work: Step[][] = [
    joinSteps(found, roster, all),
    roster.failovers.map(({ replica, master }) => failoverStep(replica, master, 'manual')),
    [
      ...first,
      ...first.map(({ node, master }): Step => ({ kind: 'wait-replica-sync', replica: node, master })),
    ],
    [
      ...servingSteps(found, roster, transfers),
      ...stayingSteps(roster, false),
      ...transfers.map(moveStep),
      ...stayingSteps(roster, true),
    ],
    // A replica follows its master into another shard, so it gets its own master or leaves before that.
    inSafeOrder(
      following.filter((step) => !demoted.includes(step)),
      cluster,
    ),
    leave(leaving.filter(losesMaster)),
    demoted,
    // Replicas leave first, since a replica cannot forget its master.
    leave(leaving.filter((node) => node.role === 'replica' && !losesMaster(node))),
    leave(leaving.filter(({ role }) => role === 'master')),
  ];
  const steps = work.flatMap((part) => (part.length === 0 ? [] : [...part, waitForAll]));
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
  const names = away.map(({ address }) => formatAddress(address)).join(', ');
  throw new TribError('connect', `These nodes of the topology file are unreachable: ${names}.`, {
    hint: `Start them, or remove them from the file. Before you start a master, see ${advice`trib check`}: if it returns without its data, it empties its replicas.`,
  });
}

/** Adds new nodes, and releases replicas that become additional masters. */
function joinSteps(found: FoundCluster, roster: Roster, all: readonly NodeRef[]): Step[] {
  const { cluster, newcomers } = found;
  const members = answeringNodes(cluster);
  const joining = newcomers.filter(({ node }) => nodeById(cluster, node.id) === undefined);
  if (joining.length === 0 && roster.released.length === 0) return [];
  return [
    // A replica gets functions from its master.
    ...joining
      .filter(({ node }) => roster.masterIds.has(node.id))
      .flatMap((newcomer) => functionSteps({ ...cluster, nodes: inOrder(cluster) }, newcomer)),
    ...roster.released.map((node): Step => {
      const others = members.filter(({ id }) => id !== node.id).map(refTo);
      return { kind: 'release', node: refTo(node), members: others };
    }),
    ...joining.map(({ node }): Step => ({ kind: 'join', node: refTo(node), members: members.map(refTo) })),
    { kind: 'wait-joined', nodes: all },
  ];
}

/**
 * Waits for new masters that are to receive slots: a new master refuses clients at first, and ASK redirections to it
 * would fail.
 */
function servingSteps(found: FoundCluster, roster: Roster, transfers: readonly Transfer[]): Step[] {
  const fresh = [...found.newcomers.map(({ node }) => node), ...roster.released].filter(({ id }) =>
    transfers.some(({ target }) => target.id === id),
  );
  return fresh.length === 0 ? [] : [{ kind: 'wait-serving', nodes: fresh.map(refTo) }];
}

/**
 * Disables replica migration on masters that give up their last slot but stay masters: otherwise each would become a
 * replica of the master that receives it.
 */
function stayingSteps({ holders, masterIds }: Roster, allow: boolean): Step[] {
  return holders
    .filter(({ node, weight }) => weight === 0 && node.slotCount > 0 && masterIds.has(node.id))
    .filter(({ node }) => node.view?.settings?.get('cluster-allow-replica-migration') === 'yes')
    .map(({ node }) => ({ kind: 'replica-migration', node: refTo(node), allow }));
}

/** For each replica whose master has to change, or may change during the plan. */
function replicaSteps(layout: Layout, roster: Roster, transfers: readonly Transfer[]): Replicate[] {
  const drained = new Set(roster.holders.filter(({ weight }) => weight === 0).map(({ node }) => node.id));
  const takers = transfers.filter(({ source }) => drained.has(source.id)).map(({ target }) => target.id);
  return layout.nodes.flatMap((node): Replicate[] => {
    const wanted = wantedMasterOf(roster, node);
    const [own, master] = [roster.nodeOf(node), wanted && roster.nodeOf(wanted)];
    if (own === undefined || master === undefined) return [];
    const follows = masterAfterFailovers(own, roster);
    const wanders = drained.has(own.id) || (own.masterId !== undefined && drained.has(own.masterId));
    if (roster.memberOf(node) !== undefined && follows === master.id && !wanders) return [];
    const passing = new Set([...(follows === undefined ? [] : [follows]), ...(wanders ? takers : [])]);
    return [
      {
        ...replicateStep(own, master),
        ...(passing.size === 0 ? {} : { passingMasterIds: [...passing] }),
        ...(drained.has(own.id) ? { drainedBefore: true } : {}),
      },
    ];
  });
}

/** A master without slots gets a new node as its replica before it gets keys: otherwise its failure would lose them. */
function firstReplicas(
  steps: readonly Replicate[],
  newcomers: readonly ClusterNode[],
  transfers: readonly Transfer[],
): Replicate[] {
  const empty = new Set(
    transfers.flatMap(({ target }) => (target.slotCount === 0 && target.role === 'master' ? target.id : [])),
  );
  // The cluster could give a second one to a master without replicas.
  return steps.filter(
    ({ node, master }) => newcomers.some(({ id }) => id === node.id) && empty.delete(master.id),
  );
}

/** Master of the node after the failovers; undefined if it has none. */
function masterAfterFailovers(node: ClusterNode, { failovers }: Roster): string | undefined {
  const replaced = failovers.find(({ master }) => master.id === node.id || master.id === node.masterId);
  return replaced === undefined ? node.masterId : replaced.replica.id;
}

/** The address of a layout node that is in the cluster. */
function seedOf({ nodes }: Layout, roster: Roster, cluster: Topology): Topology['seed'] {
  const seed = nodes.find((node) => roster.memberOf(node)?.view !== undefined);
  return seed === undefined || isAt(seed, cluster.seed) ? cluster.seed : seed.address;
}

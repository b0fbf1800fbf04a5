/** Plans how a new, empty node joins a cluster. Pure. Source: redis-cli.c clusterManagerCommandAddNode. */

import { adviceAbout } from '../../cluster/findings/health.ts';
import { isSettled } from '../../cluster/model/merge.ts';
import { isAlone, isUp, knowsMembers } from '../../cluster/model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  homeAddressOf,
  mastersOf,
  nameOfId,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import { homeFor } from '../../cluster/placement/replica-homes.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asState, type Hint } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text, withDetails } from '../../core/text.ts';
import { refuseMixture, refuseUsed } from '../../plan/empty-node.ts';
import { refuseNewMembers } from '../../plan/obstacles.ts';
import { type AddNodePlan, defaultMoveOptions, PLAN_VERSION, refTo, type Step } from '../../plan/plan.ts';
import { areClones, clonesFound } from '../../plan/same-ids.ts';
import { replicateStep } from '../../plan/steps/replicate.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';

export interface AddNodeRequest {
  /** The role of the new node. A master starts without slots. */
  readonly as: 'master' | 'replica';
  /** The ID of the master of a new replica. Undefined: the master with the fewest replicas. */
  readonly masterId: string | undefined;
}

/** A node that is to join a cluster. */
export interface JoiningNode {
  /** The node before it joins. */
  readonly node: ClusterNode;
  /** Number of function libraries on it. */
  readonly libraries: number;
  /**
   * Set if an earlier run may have begun to add it. It may then know the members, and the nodes with these
   * IDs.
   */
  readonly fellowIds?: readonly string[];
}

/**
 * Throws a TribError: "usage" if the requested master does not exist; "unsafe" if the node is not empty or already in
 * a cluster, or if the cluster has a problem.
 */
export function planAddNode(
  topology: Topology,
  joiningNode: JoiningNode,
  request: AddNodeRequest,
): AddNodePlan {
  refuseProblems(topology, joiningNode.node);
  const master = request.as === 'replica' ? masterFor(topology, joiningNode, request.masterId) : undefined;
  refuseJoiningNode(topology, joiningNode, master);
  return planJoin(topology, joiningNode, request, master);
}

/** Like `refuseNewMembers`, with other advice if the new node explains the problem of the cluster. */
function refuseProblems(topology: Topology, node: ClusterNode): void {
  try {
    refuseNewMembers(topology, 'adding a node');
  } catch (error) {
    const way = wayByNewNode(topology, node);
    if (!(error instanceof TribError) || way === undefined) throw error;
    const hint = [...error.remedies.filter(({ isState }) => isState), way];
    throw new TribError(error.code, error.text, { ...error.asCause, hint });
  }
}

function wayByNewNode(topology: Topology, node: ClusterNode): Text | undefined {
  if (node.view === undefined || isAlone(node) || nodeById(topology, node.id) !== undefined) return undefined;
  const [seeds, name] = [seedsOf(topology), nameOfNode(node)];
  if (topology.nodes.length === 1 && slotHolders(topology).length === 0)
    return say`${seeds} is not part of a cluster. The new node comes first: ${advice`trib add-node ${seeds} ${name}`}`;
  // A repair without its address would give its slots to other masters, and it would then delete its keys.
  if (node.slotCount > 0 && knowsMembers(topology, node.view))
    return say`${mention(name)} is a master that this cluster has forgotten. To bring it back with its keys: ${advice`trib fix ${seeds},${name}`}`;
  return undefined;
}

/** `master`: undefined for a node that joins as a master. */
export function planJoin(
  topology: Topology,
  joiningNode: JoiningNode,
  request: AddNodeRequest,
  master: ClusterNode | undefined,
): AddNodePlan {
  const members = answeringNodes(topology);
  const node = refTo(joiningNode.node);
  const steps: Step[] = [
    // A replica gets functions from its master.
    ...(master === undefined ? functionSteps(topology, joiningNode) : []),
    { kind: 'join', node, members: members.map(refTo) },
  ];
  if (master !== undefined) steps.push(replicateStep(joiningNode.node, master, ''));
  steps.push({ kind: 'wait-agreement', nodes: [...members.map(refTo), node], roles: true });
  return {
    version: PLAN_VERSION,
    operation: 'add-node',
    seed: topology.seed,
    options: defaultMoveOptions,
    masterChosen: request.as === 'replica' && request.masterId === undefined,
    steps,
  };
}

/**
 * Throws a TribError ("unsafe") if the node is in a cluster or not empty. `master`: the one it is to follow.
 */
export function refuseJoiningNode(topology: Topology, joiningNode: JoiningNode, master?: ClusterNode): void {
  const { node, fellowIds } = joiningNode;
  refuseClone(topology, node);
  const member = nodeById(topology, node.id);
  if (member !== undefined) {
    throw new TribError('unsafe', say`[ERR] Node ${mention(node)} is already in this cluster.`, {
      reason: 'already-member',
      node: nameOfNode(node),
      hint: waysForMember(topology, member, master),
    });
  }
  if (fellowIds === undefined || !isEmptyAmong(topology, joiningNode)) refuseUsed(node, topology);
  for (const other of topology.nodes) refuseMixture([other, node]);
  refuseLibraries(joiningNode);
}

function waysForMember(topology: Topology, member: ClusterNode, master: ClusterNode | undefined): Hint {
  const seeds = seedsOf(topology);
  if (member.role !== 'master' || member.slotCount > 0 || master?.id === member.id)
    return say`To list the nodes of the cluster, use ${advice`trib nodes ${seeds}`}.`;
  const state = asState('It is a master without slots.');
  if (master === undefined)
    return [state, say`To give it slots: ${advice`trib rebalance ${seeds} --use-empty-masters`}`];
  // Its own replicas get the new master first, because they would otherwise follow it.
  const lines = [...replicasOf(topology, member.id).filter(isUp), member].map(
    (node) => advice`trib replicate ${seeds} ${argumentFor(node)} ${argumentFor(master)}`,
  );
  return [state, withDetails('To make it a replica:', lines)];
}

/** True if the node has no role and no keys, and has met only members and the nodes that join with it. */
export function isEmptyAmong(topology: Topology, { node, fellowIds = [] }: JoiningNode): boolean {
  const { id, view, slotCount, masterId } = node;
  const isStranger = (line: NodeLine): boolean =>
    isSettled(line) && ![id, ...fellowIds].includes(line.id) && nodeById(topology, line.id) === undefined;
  return slotCount === 0 && masterId === undefined && view?.keyCount === 0 && !view.lines.some(isStranger);
}

/** Throws a TribError ("unsafe") if a member of the cluster is another process with the ID of the node. */
export function refuseClone(topology: Topology, { id, view }: ClusterNode): void {
  const twin = nodeById(topology, id)?.view;
  if (twin !== undefined && view !== undefined && areClones(twin, view)) throw clonesFound([twin, view]);
}

/** Throws a TribError ("unsafe") if the node has functions. */
export function refuseLibraries({ node, libraries }: JoiningNode): void {
  if (libraries === 0) return;
  throw new TribError(
    'unsafe',
    say`[ERR] The new node already contains functions: ${mention(node)} has ${counted(libraries, 'library', 'libraries')}.`,
    {
      reason: 'has-functions',
      node: nameOfNode(node),
      hint: 'Use another node, or run FUNCTION FLUSH on this one if its functions are not needed.',
    },
  );
}

/** Every master should have the functions; prefer one with slots, which has certainly joined. */
export function functionSteps(topology: Topology, { node }: JoiningNode): Step[] {
  const able = mastersOf(topology).filter(({ view }) => view !== undefined);
  const source = able.find(({ slotCount }) => slotCount > 0) ?? able[0];
  return source === undefined ? [] : [{ kind: 'copy-functions', source: refTo(source), target: refTo(node) }];
}

/** `except`: IDs of nodes that do not count. Throws a TribError. */
export function masterFor(
  topology: Topology,
  { node }: JoiningNode,
  masterId: string | undefined,
  except: ReadonlySet<string> = new Set(),
): ClusterNode {
  if (masterId === undefined) {
    // The node itself is listed if an earlier run has joined it.
    const others = new Set([...except, node.id]);
    const master = homeFor(topology, { host: homeAddressOf(node).host, except: others, mayBeEmpty: true });
    if (master !== undefined) return master;
    throw new TribError('unsafe', 'No reachable master can take a replica.', {
      reason: 'masters-unreachable',
    });
  }
  const master = nodeById(topology, masterId);
  if (master === undefined || master.role !== 'master')
    throw new TribError('usage', `[ERR] No such master ID ${masterId}`, {
      hint: master?.masterId
        ? say`It is a replica. Its master is ${master.masterId} (${mention(nameOfId(topology, master.masterId))}).`
        : say`To list the masters: ${advice`trib nodes ${seedsOf(topology)}`}`,
    });
  if (master.view !== undefined) return master;
  throw new TribError('unsafe', say`${mention(master)} does not answer, so it cannot take a replica.`, {
    reason: 'masters-unreachable',
    node: nameOfNode(master),
    hint: adviceAbout(topology, master),
  });
}

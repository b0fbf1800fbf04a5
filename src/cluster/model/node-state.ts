/** Tells the state of a node from its reply to the survey and from the views of its peers. Pure. */

import { withoutFullStop } from '../../core/sentence.ts';
import { say, type Text } from '../../core/text.ts';
import { sameAddress } from '../../protocol/text/addresses.ts';
import { inProtectedMode } from '../../protocol/text/protected-mode.ts';
import { isFailing } from './merge.ts';
import {
  type ClusterNode,
  distinctViews,
  hasAddress,
  lineIn,
  type NodeView,
  nodeById,
  type Refusal,
  replicasOf,
  type Topology,
  viewsOf,
  whySilent,
} from './topology.ts';

/**
 * "unreachable-from-here": its peers list a link to it, and do not flag it as failing. "replaced": a node
 * with another ID has its address. "other-cluster": that node is a member of another cluster.
 */
export type NodeState = 'up' | 'down' | 'unreachable-from-here' | 'replaced' | 'other-cluster' | Refusal;

export function stateOf(topology: Topology, node: ClusterNode): NodeState {
  if (node.refusal !== undefined && node.refusal !== 'not-clustered') return node.refusal;
  if (node.view !== undefined) return 'up';
  if (peerConnectedTo(topology, node) !== undefined) return 'unreachable-from-here';
  if (node.refusal !== undefined) return node.refusal;
  const stranger = strangerAt(topology, node);
  if (stranger !== undefined)
    return stranger.view === undefined || isAlone(stranger) ? 'replaced' : 'other-cluster';
  // Peers drop the address of a node when another ID answers there.
  return hasAddress(node) ? 'down' : 'replaced';
}

export function isUp({ view, refusal }: ClusterNode): boolean {
  return view !== undefined && refusal === undefined;
}

export function loadingMasters({ nodes }: Topology): ClusterNode[] {
  return nodes.filter(({ role, refusal }) => role === 'master' && refusal === 'loading');
}

/** True if nothing shows that the node still runs. */
export function isGone(topology: Topology, node: ClusterNode): boolean {
  return ['down', 'replaced', 'other-cluster'].includes(stateOf(topology, node));
}

/** True if a node with another ID has answered at its address. */
export function hasLostItsAddress(topology: Topology, node: ClusterNode): boolean {
  return ['replaced', 'other-cluster'].includes(stateOf(topology, node));
}

/** True if the slots of a master count as covered. One that runs but cannot be asked still covers them. */
export function coversSlots(topology: Topology, node: ClusterNode): boolean {
  return node.silence === undefined || !(isGone(topology, node) || node.refusal === 'not-clustered');
}

/** True for a node that loads its data or runs a script, which will pass. */
export function isPutOff({ refusal }: ClusterNode): boolean {
  return refusal === 'loading' || refusal === 'busy';
}

/** True for a node that knows no other. */
export function isAlone({ view }: Pick<ClusterNode, 'view'>): boolean {
  return view?.lines.filter(({ flags }) => !flags.includes('handshake')).length === 1;
}

/**
 * True for a node that answers neither trib nor PINGs, and that its peers do not flag as failing yet. It does
 * not count as gone, because a slow command looks the same.
 */
export function seemsJustFailed(topology: Topology, node: ClusterNode): boolean {
  return node.silenceKind === 'no-pong' && stateOf(topology, node) === 'unreachable-from-here';
}

export function peerConnectedTo(topology: Topology, { id }: ClusterNode): NodeView | undefined {
  return distinctViews(viewsOf(topology)).find((view) => {
    const line = lineIn(view, id);
    return line?.linkState === 'connected' && !isFailing(line) && !line.flags.includes('noaddr');
  });
}

/** The outsider at the address of a member. Replicas keep the address of their master after the bus has dropped it. */
export function strangerAt(topology: Topology, node: ClusterNode): ClusterNode | undefined {
  const addresses = [
    node.address,
    ...replicasOf(topology, node.id).flatMap(({ view }) => view?.replication.source ?? []),
  ];
  return topology.outsiders?.find(({ address }) => addresses.some((other) => sameAddress(address, other)));
}

/** Completes "Master HOST:PORT". */
export function describeState(topology: Topology, node: ClusterNode): Text {
  const failure = node.view?.countFailure && withoutFullStop(node.view.countFailure);
  const progress = node.loadedPercent === undefined ? '' : ` (${Math.floor(node.loadedPercent)} %)`;
  return {
    up: failure === undefined ? 'answers' : `did not count its keys (${failure})`,
    down: 'does not answer',
    loading: `is loading its data${progress}`,
    busy: 'is busy with a script',
    'max-clients': 'has reached maxclients',
    denied:
      node.silenceKind === 'tls'
        ? say`has no TLS connection to trib (${withoutFullStop(whySilent(node))})`
        : 'refuses the login that other nodes accept',
    protected: inProtectedMode,
    stale: 'refuses commands until it reaches its master',
    'not-clustered': 'runs without cluster mode',
    'unreachable-from-here': seemsJustFailed(topology, node)
      ? 'has probably just failed: it answers neither trib nor the pings of other nodes'
      : 'does not answer trib, but other nodes are connected to it',
    replaced: 'is gone: a node with another ID has answered at its address',
    'other-cluster': 'is gone: a member of another cluster has its address',
  }[stateOf(topology, node)];
}

/** Completes "10 masters". Undefined for a state whose details matter. */
export function describeStateOfSeveral(topology: Topology, node: ClusterNode): string | undefined {
  const predicates: Partial<Record<NodeState, string>> = {
    down: 'do not answer',
    loading: 'are loading their data',
    'unreachable-from-here': seemsJustFailed(topology, node)
      ? 'have probably just failed: they answer neither trib nor the pings of other nodes'
      : 'do not answer trib, but other nodes are connected to them',
  };
  return predicates[stateOf(topology, node)];
}

/** Like `describeState`, with a full stop, and with the error of a node that trib cannot reach. */
export function describeAbsence(topology: Topology, node: ClusterNode): Text {
  const state = stateOf(topology, node);
  if (state !== 'down' && state !== 'unreachable-from-here') return say`${describeState(topology, node)}.`;
  if (seemsJustFailed(topology, node)) return say`${describeState(topology, node)}. ${whySilent(node)}`;
  return say`is unreachable: ${whySilent(node)}${state === 'down' ? '' : ' Other nodes are connected to it.'}`;
}

/** A pod without a volume returns with its hostname, but with a new ID and address. */
export function hasReturnedAnew(
  { nodes, outsiders = [] }: Topology,
  { hostname, address }: ClusterNode,
): boolean {
  const namesakes = [...nodes, ...outsiders].filter(
    (other) => isUp(other) && other.hostname === hostname && other.address.port === address.port,
  );
  return hostname !== '' && namesakes.length === 1 && nodes.some((other) => other.hostname !== hostname);
}

/** The master that has taken over from a dead one. */
export type Successor = ClusterNode | 'none' | 'unknown';

/** After a failover, the others list the former master without slots and without live replicas. */
export function mayBeReplaced(topology: Topology, { id, role, view, slotCount }: ClusterNode): boolean {
  return role === 'master' && view === undefined && slotCount === 0 && !replicasOf(topology, id).some(isUp);
}

/** True for a server outside the cluster that still lists members of it. */
export function knowsMembers(topology: Topology, { lines }: NodeView): boolean {
  return lines.some(({ id }) => nodeById(topology, id) !== undefined);
}

/** Finds cluster problems that make a change unsafe. Pure. */

import { directRemediesOf, withMergedCauses } from '../cluster/findings/diagnosis.ts';
import type { Finding } from '../cluster/findings/finding.ts';
import { findProblems } from '../cluster/findings/health.ts';
import { stillPassing } from '../cluster/model/readiness.ts';
import { type ClusterNode, mastersOf, nodeById, type Topology } from '../cluster/model/topology.ts';
import { deadPredecessors } from '../cluster/outages/broken-moves.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, adviceKey, asState, distinctAdvice, type Hint, hintText } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { Reason } from '../core/reasons.ts';
import { say, type Text } from '../core/text.ts';
import { rangesOf, SlotSet, slotList } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Transfer } from './steps/move-slots.ts';

/** The ends of a move of slots. */
export type Move = Pick<Transfer, 'source' | 'target'>;

/** Requirements of a change for each node, by ID. */
interface Needs {
  /** The node must answer. */
  readonly there: (id: string) => boolean;
  /** All other nodes must know it. */
  readonly known: (id: string) => boolean;
  /** It must not have open slots. */
  readonly closed: (id: string) => boolean;
}

const every = (): boolean => true;
const none = (): boolean => false;

/**
 * Throws a TribError ("unsafe") if nodes cannot be added, replaced or removed. Nodes without slots may be
 * unreachable, and some nodes may not know each other: membership changes repair that. `leaving`: ID of a node whose
 * state does not matter. `doing`: "adding a node".
 */
export function refuseNewMembers(topology: Topology, doing: string, leaving = ''): void {
  const there = (id: string): boolean => id !== leaving && holdsSlots(topology, id);
  // Slots stay open until this node is removed.
  const isAwaited = topology.nodes.some((node) =>
    deadPredecessors(topology, node).some(({ id }) => id === leaving),
  );
  refuse(doing, topology, { there, known: none, closed: isAwaited ? none : every });
}

/**
 * Throws a TribError ("unsafe") if keys cannot be written to every slot. Slots may be moving, since the writer
 * follows redirections, and nodes without slots may be unreachable. `doing`: "importing keys".
 */
export function refuseUnwritable(topology: Topology, doing: string): void {
  const there = (id: string): boolean => holdsSlots(topology, id);
  refuse(doing, topology, { there, known: none, closed: none });
}

/** Throws a TribError ("unsafe") if slots cannot be moved. `doing`: "resharding". */
export function refuseMoves(topology: Topology, moves: readonly Move[], doing: Text): void {
  refuse(doing, topology, needsOfMoves(topology, moves));
}

/**
 * Like refuseMoves, with known slots and further `involved` masters that must know each other. Open slots must belong
 * to the planned moves.
 */
export function refuseTransfers(
  topology: Topology,
  transfers: readonly Transfer[],
  involved: readonly ClusterNode[],
  doing: string,
): void {
  refuse(doing, topology, needsOfMoves(topology, transfers, involved));
  const open = mastersOf(topology).flatMap((node) => openBesides(topology, node, transfers));
  if (open.length > 0)
    throw refusal(doing, 'cluster-unhealthy', [
      ...open.map(asState),
      say`Finish or cancel that move first: ${advice`trib fix ${seedsOf(topology)}`}`,
    ]);
}

/** Reasons why slots cannot be moved, followed by their remedies. */
export function whyNotMoved(topology: Topology, moves: readonly Move[]): Text[] {
  const findings = obstacles(findProblems(topology), topology, needsOfMoves(topology, moves));
  return [
    ...findings.map(({ message }) => message),
    ...distinctAdvice(findings.flatMap(({ cure }) => (cure ? hintText(cure, ' ') : []))),
  ];
}

/**
 * Slots that are open between the ends of a move are allowed:
 * they belong to an interrupted move and are moved first. Replicas and masters without slots may be unreachable.
 * `involved`: masters besides the ends that all others must know.
 */
function needsOfMoves(
  topology: Topology,
  moves: readonly Move[],
  involved: readonly ClusterNode[] = [],
): Needs {
  const ends = new Set(moves.flatMap(({ source, target }) => [source.id, target.id]));
  const known = new Set([...ends, ...involved.map(({ id }) => id)]);
  return {
    there: (id) => ends.has(id) || holdsSlots(topology, id),
    known: (id) => known.has(id),
    closed: (id) => !isPartOf(topology, id, moves),
  };
}

/** The findings that stand in the way. */
function obstacles(all: readonly Finding[], topology: Topology, { there, known, closed }: Needs): Finding[] {
  return all.filter(({ kind, severity, nodes }) => {
    if (severity !== 'error') return false;
    switch (kind) {
      case 'master-unavailable':
        return there(nodes[0] ?? '');
      case 'unreachable':
        return nodes.some((id) => there(id) || holdsSlots(topology, id));
      case 'failing':
        return nodes.some(there);
      case 'unknown-node':
        return nodes.some(known);
      case 'open-slots':
        return nodes.some(closed);
      // Moving slots and removing nodes repair these.
      case 'unknown-master':
      case 'incompatible-servers':
      case 'refuses-writes':
        return false;
      // Only the nodes that it cuts off matter, and each has a finding.
      case 'partition':
        return false;
      default:
        return true;
    }
  });
}

function refuse(doing: Text, topology: Topology, needs: Needs): void {
  const all = findProblems(topology);
  const findings = obstacles(all, topology, needs);
  if (findings.length === 0) return;
  const isSettling =
    findings.every(({ kind }) => kind === 'disagreement' || kind === 'unknown-node') &&
    stillPassing(topology).length > 0;
  const isMasterDown = findings.some(({ kind }) => kind === 'master-unavailable');
  const otherwise = isMasterDown ? 'masters-unreachable' : 'cluster-unhealthy';
  const parts = [...findings.map(({ message }) => asState(message)), ...directRemediesOf(findings)];
  // A symptom has the remedy of its cause.
  const directRemedies = new Set(findings.flatMap(({ cure }) => (cure ? adviceKey(cure) : [])));
  const causes = all.filter((one) => findings.includes(one) || directRemedies.has(adviceKey(one.cure)));
  throw refusal(
    doing,
    isSettling ? 'cluster-unsettled' : otherwise,
    withMergedCauses(parts, topology, causes),
  );
}

function refusal(doing: Text, reason: Reason, hint: Hint): TribError {
  return new TribError('unsafe', say`*** Please fix your cluster problems before ${doing}`, { reason, hint });
}

function holdsSlots(topology: Topology, id: string): boolean {
  return (nodeById(topology, id)?.slotCount ?? 0) > 0;
}

/** An open slot can name a replica that was the master for a moment. */
function isOfShard(topology: Topology, id: string, masterId: string): boolean {
  return id === masterId || nodeById(topology, id)?.masterId === masterId;
}

/** True if all open slots of the node belong to one of the moves. */
function isPartOf(topology: Topology, id: string, moves: readonly Move[]): boolean {
  const node = nodeById(topology, id);
  if (node === undefined) return false;
  const isMove = (sourceId: string, targetId: string): boolean =>
    moves.some(
      ({ source, target }) =>
        isOfShard(topology, sourceId, source.id) && isOfShard(topology, targetId, target.id),
    );
  return (
    node.migrating.every(({ nodeId }) => isMove(id, nodeId)) &&
    // A source that restarts with old copies of moved keys imports their slots.
    node.importing.every(
      ({ slot, nodeId }) =>
        isMove(nodeId, id) ||
        (isMove(id, nodeId) && !nodeById(topology, nodeId)?.migrating.some((open) => open.slot === slot)),
    )
  );
}

/** A sentence about open slots of the node that are not part of the planned moves. */
function openBesides(topology: Topology, node: ClusterNode, transfers: readonly Transfer[]): Text[] {
  const planned = (sourceId: string, targetId: string): SlotSet =>
    new SlotSet(
      transfers.find(
        ({ source, target }) =>
          isOfShard(topology, sourceId, source.id) && isOfShard(topology, targetId, target.id),
      )?.slots ?? [],
    );
  const besides = [
    ...node.migrating.filter(({ slot, nodeId }) => !planned(node.id, nodeId).has(slot)),
    ...node.importing.filter(({ slot, nodeId }) => !planned(nodeId, node.id).has(slot)),
  ];
  if (besides.length === 0) return [];
  const slots = rangesOf(besides.map(({ slot }) => slot).sort((a, b) => a - b));
  return [
    say`${besides.length === 1 ? 'Slot' : 'Slots'} ${slotList(slots)} ${besides.length === 1 ? 'is' : 'are'} open on ${mention(node)}, for a move that is not part of this plan.`,
  ];
}

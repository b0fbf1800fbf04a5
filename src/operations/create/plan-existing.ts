/** Judges whether nodes that are in use form the cluster that `trib create --if-not-exists` asks for. Pure. */

import { describeLink, missingLinks } from '../../cluster/addresses/links.ts';
import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { isAlone } from '../../cluster/model/node-state.ts';
import { loads, missingFor, whyBehind } from '../../cluster/model/readiness.ts';
import {
  type ClusterNode,
  countSlots,
  lineIn,
  nameOfNode,
  namesOf,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import type { Reason } from '../../core/reasons.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { say, type Text } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { CreateRequest } from './plan.ts';

/** True for separate nodes of which none has all slots. */
export function haveNoCluster(given: readonly ClusterNode[], cluster: Topology): boolean {
  const assigned = viewsOf(cluster).map(({ lines }) => countSlots(lines.flatMap(({ slots }) => slots)));
  return given.every(isAlone) && !assigned.includes(SLOT_COUNT);
}

/** Throws a TribError ("unsafe") for what waiting does not help with. `cluster`: that of the `given` nodes. */
export function refuseBroken(given: readonly ClusterNode[], cluster: Topology, hasRepaired: boolean): void {
  const seed = formatAddress(cluster.seed);
  const findings = findProblems(cluster);
  const refusal = (reason: Reason, message: Text, ...advice: Text[]): TribError =>
    new TribError('unsafe', message, {
      reason,
      unchanged: !hasRepaired,
      hint: [...explainInParts(cluster, findings), ...advice],
    });
  const outside = given.filter(
    (node) => nodeById(cluster, node.id) === undefined || (isAlone(node) && cluster.nodes.length > 1),
  );
  if (outside.length > 0)
    throw refusal(
      'refused',
      say`The cluster of ${mention(seed)} exists, but without ${namesOf(outside)}.`,
      ...outside.map((node) => adviceFor(node, seed)),
    );
  if (findings.some(({ kind }) => kind === 'master-lost-data'))
    throw refusal(
      'cluster-unhealthy',
      say`The cluster of ${mention(seed)} exists, but a master has lost its data.`,
    );
}

function adviceFor(node: ClusterNode, seed: string): Text {
  const name = nameOfNode(node);
  if (isAlone(node) && node.slotCount === 0 && node.view?.keyCount === 0)
    return say`${mention(name)} is empty. Leave it out, or add it once all slots are served: ${advice`trib add-node ${name} ${seed} --replica --if-not-exists`}`;
  return say`${mention(name)} has keys or belongs to another cluster, and trib does not merge clusters. See: ${advice`trib check ${name}`}`;
}

/** Why the cluster cannot be used yet, a sentence each without a full stop. Slots may be moving. */
export function whyNotReady(
  given: readonly ClusterNode[],
  cluster: Topology,
  request: CreateRequest,
): Text[] {
  const mustServe = request.serveAtOnce === true || request.waitServing;
  return [
    ...(mustServe ? missingFor('ok', cluster) : []),
    ...given.flatMap((node) => whyApart(node, given) ?? []),
    ...given.flatMap((node) => {
      if (!request.waitServing || node.masterId === undefined) return [];
      const reason = whyBehind(node.view, node.masterId, undefined);
      return reason === undefined ? [] : [say`replica ${mention(node)} is not ready: ${reason}`];
    }),
    ...findProblems(cluster)
      .filter(({ kind }) => kind === 'split-brain' || kind === 'two-clusters')
      .map(({ message }) => withoutFullStop(message)),
    ...loads(slotHolders(cluster)),
  ];
}

function whyApart(node: ClusterNode, given: readonly ClusterNode[]): Text | undefined {
  const { view } = node;
  const name = mention(node);
  if (view === undefined) return say`${name} does not answer`;
  const [missing] = missingLinks(view, node, given);
  if (missing !== undefined) return describeLink(missing);
  const misjudged = given.find((other) => lineIn(view, other.id)?.masterId !== other.masterId);
  if (misjudged !== undefined) return say`${name} does not know the role of ${mention(misjudged)}`;
  const unassigned = SLOT_COUNT - countSlots(view.lines.flatMap(({ slots }) => slots));
  return unassigned > 0 ? say`${name} knows no master for ${counted(unassigned, 'slot')}` : undefined;
}

/**
 * Warnings about a cluster that is ready. It may have been changed since its creation, so its shape is no error. Throws
 * a TribError ("unsafe") only if replicas are wanted and it has none at all.
 */
export function remarksOn(cluster: Topology, { replicas }: CreateRequest): Text[] {
  const seed = formatAddress(cluster.seed);
  if (replicas > 0 && cluster.nodes.every(({ role }) => role === 'master'))
    throw new TribError('unsafe', say`The cluster of ${mention(seed)} exists, but it has no replicas.`, {
      reason: 'too-few-nodes',
      unchanged: true,
      hint: say`Ask for 0 replicas, or add some: ${advice`trib add-node NEW_HOST:PORT ${seed} --replica --if-not-exists`}`,
    });
  const short = slotHolders(cluster).filter(({ id }) => replicasOf(cluster, id).length < replicas);
  const silent = cluster.nodes.filter(({ view }) => view === undefined);
  return [
    ...(short.length === 0
      ? []
      : [say`Masters with fewer than ${counted(replicas, 'replica')}: ${namesOf(short)}.`]),
    ...(silent.length === 0
      ? []
      : [say`Members that do not answer: ${namesOf(silent)}. See: ${advice`trib check ${seed}`}`]),
  ];
}

/** Decides whether `trib fix` is advised, with which arguments, and names what it discards. Pure. */

import { advice, asAlternative, plusFlags, type Remedy } from '../../core/advice.ts';
import { type AdvisedCommand, joinText, say, type Text } from '../../core/text.ts';
import { listRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isAlone, isUp } from '../model/node-state.ts';
import {
  type ClusterNode,
  distinctViews,
  lineIn,
  nameOfNode,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { keysOf } from '../outages/copies.ts';
import type { Ahead } from '../outages/detached-replicas.ts';
import { awaitsElection } from '../outages/election.ts';
import {
  keysDiscarded,
  type Outage,
  type Recovery,
  replacesUnreachable,
  strandedKeys,
  writesAtRisk,
} from '../outages/recovery.ts';
import { checkAgain } from './for-findings.ts';
import { seedsOf } from './remedy.ts';

/** The `trib fix` that repairs the cluster and gives up nothing. Undefined if the operator or an election comes first. */
export function fixCommand(topology: Topology, recovery: Recovery): AdvisedCommand | undefined {
  return needsOperator(topology, recovery) || awaitsElection(topology, recovery)
    ? undefined
    : fixLine(topology, recovery);
}

export function needsOperator(topology: Topology, recovery: Recovery): boolean {
  const { outages, rivals, rehomings, ahead, isPartitioned } = recovery;
  return (
    isPartitioned ||
    ahead.length > 0 ||
    topology.nodes.some((node) => mayBeCutOff(node, recovery)) ||
    rivals.some(({ losesData }) => losesData) ||
    outages.some((outage) => !('promotedReplica' in outage.decision) || keysDiscarded(outage) > 0) ||
    outages.some((outage) => writesAtRisk(topology, outage) !== undefined) ||
    rehomings.some(({ replica }) => keysLostByRehoming(topology, recovery, replica) > 0)
  );
}

/** A node that has just restarted does not know yet that it is cut off, but its peers report it as failing. */
function mayBeCutOff(node: ClusterNode, { reconnect }: Recovery): boolean {
  if (!isUp(node) || node.suspectedBy.length === 0) return false;
  return reconnect === 'forgotten' || reconnect === undefined;
}

/** Names nodes that some have forgotten: newer servers pass a FORGET on, so that soon none may know them. */
export function fixLine(topology: Topology, { outages }: Recovery): AdvisedCommand {
  const views = distinctViews(viewsOf(topology)).filter((view) => !isAlone({ view }));
  const forgotten = topology.nodes.filter(
    (node) =>
      (keysOf(node) > 0 || (isUp(node) && node.slotCount > 0)) &&
      views.some((view) => {
        const line = lineIn(view, node.id);
        return (
          line === undefined || (node.slotCount > 0 && line.slots.length === 0 && line.masterId === undefined)
        );
      }),
  );
  const replaces = outages.some((outage) => replacesUnreachable(topology, outage));
  return advice`trib fix ${seedsOf(topology, forgotten)} ${replaces ? ['--fix-with-unreachable-masters'] : []}`;
}

/** Advises `trib fix` if it would run. */
export function fixRemedy(topology: Topology, recovery: Recovery, text: Text): Remedy {
  const command = fixCommand(topology, recovery);
  return command === undefined ? checkAgain(topology) : { action: 'run', text, command };
}

/** Shards whose best data may be on the disk of a node that is down. `trib fix` gives it up only as a last resort. */
export function lastResorts(topology: Topology, { outages }: Recovery): Outage[] {
  return outages.filter(
    (outage) => outage.decision.action === 'give-up' || writesAtRisk(topology, outage) !== undefined,
  );
}

/** What `trib fix` discards of these shards. */
export function lossesOf(topology: Topology, outages: readonly Outage[]): Text[] {
  const givenUp = outages.flatMap(({ decision, slots }) =>
    decision.action === 'give-up' ? slots.ranges() : [],
  );
  return [
    ...(givenUp.length === 0
      ? []
      : [`the keys of slots ${listRanges(SlotSet.fromRanges(givenUp).ranges())}`]),
    ...outages.flatMap((outage) => writesAtRisk(topology, outage) ?? []),
  ];
}

/** The command repairs all shards, so it also names what the others lose. */
export function lossyFix(topology: Topology, recovery: Recovery, text: Text, loss: Text): Remedy {
  if (awaitsElection(topology, recovery)) return checkAgain(topology);
  const discards = joinText([loss, ...lossesOf(topology, recovery.outages)], ', and ');
  return {
    action: 'run',
    text,
    discards,
    command: plusFlags(fixLine(topology, recovery), '--allow-data-loss'),
  };
}

/** The ways on if replicas have more than their masters. Other shards can change meanwhile, so a promotion is followed by a new check. */
export function choicesBeside(topology: Topology, recovery: Recovery, ahead: readonly Ahead[]): Remedy[] {
  const promotions = ahead.map(
    ({ replica }): Remedy => ({
      action: 'run',
      text: say`If ${mention(replica)} has the right data, promote it`,
      discards: 'what only its master has',
      command: advice`trib failover ${seedsOf(topology)} ${nameOfNode(replica)} --takeover --allow-data-loss`,
    }),
  );
  const loss = joinText(
    ahead.map((one) => one.loss),
    ' and ',
  );
  return [
    ...promotions,
    { ...checkAgain(topology), text: 'Then check again' },
    asAlternative(
      lossyFix(topology, recovery, 'If the master has the right data, reconnect the nodes', loss),
    ),
  ];
}

export function keysLostByRehoming(topology: Topology, { outages }: Recovery, replica: ClusterNode): number {
  return outages.some(({ copies }) => copies.includes(replica)) ? 0 : strandedKeys(topology, replica);
}

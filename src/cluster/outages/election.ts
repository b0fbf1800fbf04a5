/**
 * Predicts whether the cluster elects a replica in place of a master that does not answer, and when. Pure.
 * Source: Redis 7.0 cluster.c markNodeAsFailingIfNeeded, clusterHandleSlaveFailover, clusterSendFailoverAuthIfNeeded.
 */

import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { whyNoCandidate } from '../checks/eligibility.ts';
import { isFailing } from '../model/merge.ts';
import { hasLostItsAddress, isGone, isUp, stateOf } from '../model/node-state.ts';
import { type ClusterNode, lineIn, replicasOf, slotHolders, type Topology } from '../model/topology.ts';
import { rankCopies, slotsFollowedBy } from './copies.ts';
import { secondsGone } from './copy-age.ts';
import type { Outage, Recovery } from './recovery.ts';

export interface ComingElection {
  readonly comes: 'yes';
  /** The best first. */
  readonly candidates: readonly [ClusterNode, ...ClusterNode[]];
  /** By the default node timeout if CONFIG is denied. */
  readonly inSeconds: number;
}

export type Election = ComingElection | { readonly comes: 'no' | 'unknown'; readonly reason: Text };

export const defaultNodeTimeoutMs = 15_000;
/** After the node timeout, the masters exchange their reports, and a replica waits up to a second. */
const votingSeconds = 2;

/** Undefined unless the master is gone, and the survey has asked for settings. */
export function comingElection(topology: Topology, outage: Outage): ComingElection | undefined {
  const { master } = outage;
  if (master === undefined || !isGone(topology, master) || !hasSettings(topology)) return undefined;
  const election = predictElection(topology, outage, master);
  return election.comes === 'yes' ? election : undefined;
}

export function awaitsElection(topology: Topology, { outages }: Recovery): boolean {
  return outages.some((outage) => comingElection(topology, outage) !== undefined);
}

/** True if the survey has asked for them, even without success. */
export function hasSettings({ nodes }: Topology): boolean {
  return nodes.some(({ view }) => view?.info !== undefined);
}

/** Assumes that the master stays away. */
export function predictElection(topology: Topology, { decision }: Outage, master: ClusterNode): Election {
  const name = mention(master);
  const all = replicasOf(topology, master.id);
  const replicas = all.filter((node) => !isGone(topology, node));
  if (replicas.length === 0) return never(say`${name} has no ${all.length === 0 ? '' : 'live '}replica`);

  const masters = slotHolders(topology);
  const quorum = Math.floor(masters.length / 2) + 1;
  const voters = masters.filter((node) => node !== master && !isGone(topology, node));
  if (voters.length < quorum)
    return never(
      `an election needs ${quorum} of the ${counted(masters.length, 'master')}, and ${voters.length} can vote`,
    );

  const asked = rankCopies(replicas.filter(isUp));
  const timing = (replica: ClusterNode) => timingOf(topology, master, replica, voters);
  const reasons = asked.map((replica) =>
    slotsFollowedBy(replica).size === 0
      ? 'does not know its slots'
      : whyNoCandidate(replica, timing(replica).inSeconds),
  );
  const eligible = asked.filter((_, index) => reasons[index] === undefined);
  if (eligible.length === 0)
    return asked[0] === undefined || asked.length < replicas.length
      ? uncertain(say`a replica of ${name} cannot be asked`)
      : never(say`no replica of ${name} can be elected. ${mention(asked[0])} ${reasons[0] ?? ''}`);

  const [best, ...others] = eligible.filter(
    (replica) => voters.filter((voter) => votesFor(topology, voter, replica)).length >= quorum,
  );
  if (best === undefined)
    return uncertain(say`no replica of ${name} is known to reach a majority of the masters`);
  // Some releases stop pinging a node whose address they have dropped, and never flag it.
  if (hasLostItsAddress(topology, master) && !lineOf(best, master)?.flags.includes('fail'))
    return uncertain(say`another node has the address of ${name}, which can prevent an election`);
  if (decision.action !== 'promote' && decision.action !== 'wait')
    return uncertain(say`${mention(best)} can be elected, but may lack the data of ${name}`);
  const { inSeconds, isOverdue } = timing(best);
  if (isOverdue) return uncertain(say`the election of ${mention(best)} is overdue, and its log may say why`);
  return { comes: 'yes', candidates: [best, ...others], inSeconds };
}

function never(reason: Text): Election {
  return { comes: 'no', reason };
}

function uncertain(reason: Text): Election {
  return { comes: 'unknown', reason };
}

function lineOf({ view }: ClusterNode, { id }: ClusterNode): NodeLine | undefined {
  return view && lineIn(view, id);
}

function votesFor(topology: Topology, voter: ClusterNode, replica: ClusterNode): boolean {
  const line = lineOf(replica, voter);
  // The flag "fail" outlasts a failure, but the first answer clears "fail?".
  if (line?.linkState !== 'connected' || line.flags.includes('fail?')) return false;
  if (!isUp(voter)) return ['denied', 'max-clients', 'protected'].includes(stateOf(topology, voter));
  const seen = lineOf(voter, replica);
  return seen !== undefined && seen.masterId === replica.masterId && !isFailing(seen);
}

function timingOf(
  topology: Topology,
  master: ClusterNode,
  replica: ClusterNode,
  voters: readonly ClusterNode[],
): { readonly inSeconds: number; readonly isOverdue: boolean } {
  const timeouts = [replica, ...voters].flatMap(
    ({ view }) => view?.settings?.get('cluster-node-timeout') ?? [],
  );
  const timeoutSeconds =
    (timeouts.length === 0 ? defaultNodeTimeoutMs : Math.max(...timeouts.map(Number))) / 1000;
  const { downSeconds, silentSeconds } = replica.view?.replication ?? {};
  const unlinkedSeconds = Math.max(0, downSeconds ?? silentSeconds ?? 0);
  // If no node suspects the master by then, the link was lost before it failed.
  const isEarlier = master.suspectedBy.length === 0 && unlinkedSeconds > timeoutSeconds + votingSeconds;
  const passedSeconds = Math.min(
    secondsGone(topology, master) ?? (isEarlier ? 0 : unlinkedSeconds),
    // A node that has restarted counts the timeout from its start.
    ...voters.flatMap(({ view }) => view?.uptimeSeconds ?? []),
  );
  return {
    inSeconds: Math.ceil(Math.max(0, timeoutSeconds - passedSeconds)) + votingSeconds,
    // The last answer can precede the failure by half the timeout, and reports take as long to spread.
    isOverdue: passedSeconds > 2 * (timeoutSeconds + votingSeconds),
  };
}

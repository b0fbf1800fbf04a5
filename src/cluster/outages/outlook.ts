/** Says whether the errors of a cluster end without the operator, and about when. Pure. */

import { roughly } from '../../core/duration.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { isOnlyPaused } from '../checks/refused-writes.ts';
import type { Finding, FindingKind } from '../findings/finding.ts';
import { describeState, isGone, stateOf } from '../model/node-state.ts';
import { type ClusterNode, nodeById, type Topology } from '../model/topology.ts';
import { isLocked } from '../settings/write-lock.ts';
import { writesMissed } from './copy-age.ts';
import { hasSettings, predictElection } from './election.ts';
import { describeImpact } from './impact.ts';
import { type Outage, planRecovery } from './recovery.ts';

export interface Outlook {
  readonly heals: 'yes' | 'no' | 'unknown';
  /** An estimate, if it heals. */
  readonly inSeconds?: number | undefined;
  readonly message: Text;
}

/** The outlook for one finding. */
interface Prospect extends Omit<Outlook, 'message'> {
  /** A clause. Without it, the finding says enough. */
  readonly reason?: Text;
}

/** The findings of so many nodes fit on the screen with the outlook. */
const fewNodes = 6;

/** Errors beside which the cluster can serve all slots. */
const besideService: readonly FindingKind[] = ['unreachable', 'open-slots', 'refuses-writes'];

/**
 * During an outage, it is about that outage. Undefined without errors, or if the survey has not asked for settings.
 * Open slots count only with `isIdle`: no tool is moving them.
 */
export function outlookOf(
  topology: Topology,
  findings: readonly Finding[],
  isIdle = false,
): Outlook | undefined {
  if (!hasSettings(topology)) return undefined;
  const isOutage = describeImpact(topology, findings) !== undefined;
  const causes = findings
    .filter(({ kind, severity }) => severity === 'error' || (isOutage && kind === 'not-serving'))
    .filter(({ kind, causedBy }) => causedBy === undefined && (isIdle || kind !== 'open-slots'))
    .filter(({ kind }) => !(isOutage && besideService.includes(kind)));
  if (causes.length === 0) return undefined;
  const { outages } = planRecovery(topology);
  const worst = causes.map((cause) => prospectOf(topology, outages, cause)).reduce(worse);
  const { heals, inSeconds } = worst;
  const silent = topology.nodes.filter(
    ({ view, refusal }) => view === undefined && refusal === undefined,
  ).length;
  const reason =
    worst.reason !== undefined && silent > fewNodes
      ? say`${worst.reason}. In all, ${silent} of ${topology.nodes.length} nodes do not answer`
      : worst.reason;
  const subject = isOutage ? 'The outage' : 'This';
  const verb = `${{ yes: 'will', no: 'will not', unknown: 'may or may not' }[heals]} ${isOutage ? 'end' : 'heal'}`;
  const when = inSeconds === undefined ? '' : ` in about ${roughly(inSeconds * 1000)}`;
  const sentence = say`${subject} ${verb} by itself${when}${reason === undefined ? '' : say`: ${reason}`}.`;
  const isHarmless = causes.every(({ kind }) => kind === 'unreachable');
  return { heals, inSeconds, message: isHarmless ? say`${sentence} All slots are served.` : sentence };
}

function worse(a: Prospect, b: Prospect): Prospect {
  const rank = ({ heals }: Prospect): number => ['yes', 'unknown', 'no'].indexOf(heals);
  const time = ({ inSeconds = Number.MAX_VALUE }: Prospect): number => inSeconds;
  return (rank(b) - rank(a) || time(b) - time(a)) > 0 ? b : a;
}

function prospectOf(topology: Topology, outages: readonly Outage[], cause: Finding): Prospect {
  const node = nodeById(topology, cause.nodes[0] ?? '');
  if (node === undefined) return { heals: 'no' };
  switch (cause.kind) {
    case 'master-unavailable': {
      const outage = outages.find(({ master }) => master === node);
      if (outage !== undefined && node.refusal === undefined) return ofElection(topology, outage, node);
      const prospect = ofNode(topology, node);
      const isUrgent = cause.remedies?.some(({ action }) => action === 'run' || action === 'save');
      return isUrgent
        ? {
            ...prospect,
            reason: say`${prospect.reason ?? ''}. Do not wait: it will overwrite the data of its replica`,
          }
        : prospect;
    }
    case 'unreachable':
      return ofNode(topology, node);
    case 'master-lost-data':
      return { heals: 'no', reason: 'act now, while a replica still has the keys' };
    case 'refuses-writes':
      return ofRefusedWrites(node);
    case 'partition':
      return { heals: 'unknown', reason: 'some nodes do not reach each other' };
    case 'failing':
    case 'not-serving':
    case 'disagreement':
    case 'multiple-owners':
    case 'unknown-node':
    case 'unknown-master':
      return {
        heals: 'unknown',
        reason: 'after a restart or a change, it passes within twice the node timeout',
      };
    default:
      return { heals: 'no' };
  }
}

function ofElection(topology: Topology, outage: Outage, master: ClusterNode): Prospect {
  const election = predictElection(topology, outage, master);
  // A machine that fails closes no connection, so its peers notice nothing at first.
  if (!isGone(topology, master)) {
    const then =
      election.comes === 'yes'
        ? `a replica will be elected in about ${roughly(election.inSeconds * 1000)}. Do not restart it before that`
        : say`do not count on a failover: ${election.reason}`;
    return {
      heals: 'unknown',
      reason: say`${mention(master)} may still be running. If it has failed, ${then}`,
    };
  }
  if (election.comes !== 'yes') return { heals: election.comes, reason: election.reason };
  const {
    candidates: [best, rival],
    inSeconds,
  } = election;
  const assumed = best.view?.settings === undefined ? ', later if the node timeout is above its default' : '';
  const missed = writesMissed(topology, best, master);
  const loss = missed === undefined ? '' : say`. That discards ${missed}`;
  const promotedReplica = rival === undefined ? mention(best) : 'a replica';
  return { heals: 'yes', inSeconds, reason: say`${promotedReplica} will be elected${assumed}${loss}` };
}

function ofNode(topology: Topology, node: ClusterNode): Prospect {
  const reason = say`${mention(node)} ${describeState(topology, node)}`;
  const state = stateOf(topology, node);
  if (state === 'loading') {
    const info = node.view?.info;
    // A server reports 1 s until it has measured its speed.
    const seconds = info && node.loadedPercent ? infoNumber(info, 'loading_eta_seconds') : undefined;
    return { heals: 'yes', inSeconds: seconds === 0 ? 1 : seconds, reason };
  }
  // A replica may replace a master that has left cluster mode.
  const lasts =
    isGone(topology, node) ||
    state === 'denied' ||
    state === 'protected' ||
    (state === 'not-clustered' && node.slotCount === 0);
  return { heals: lasts ? 'no' : 'unknown', reason };
}

/**
 * Predicts whether a node accepts writes again by itself. A pause ends at a known time, and the lock of a cutover never
 * does. Other causes may end: keys can expire, replicas can return, and a server retries a failed save.
 */
function ofRefusedWrites(node: ClusterNode): Prospect {
  if (isLocked(node.view?.settings ?? new Map()))
    return {
      heals: 'no',
      reason: say`a cutover has locked ${mention(node)}, and only a sync with --release ends that`,
    };
  if (!isOnlyPaused(node))
    return { heals: 'unknown', reason: say`${mention(node)} refuses writes while the cause below lasts` };
  const leftMs = node.view?.pause?.leftMs;
  const reason = say`the pause of ${mention(node)} has a time limit`;
  return { heals: 'yes', inSeconds: leftMs && Math.ceil(leftMs / 1000), reason };
}

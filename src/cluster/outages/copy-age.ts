/**
 * Finds copies that may be far older than the data of their master, whose disk trib cannot see. Pure.
 */

import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isUp } from '../model/node-state.ts';
import { type ClusterNode, type Topology, viewsOf } from '../model/topology.ts';
import { hasSynced, keysOf } from './copies.ts';

/** Servers report whole seconds, and trib queries them a moment apart. */
const toleranceSeconds = 2;

/**
 * The writes of `master` that `copy` may lack beyond ordinary lag, as a noun phrase. Undefined if it was connected for
 * as long as the master is known to have run.
 */
export function writesMissed(topology: Topology, copy: ClusterNode, master: ClusterNode): Text | undefined {
  const [name, writer] = [mention(copy), mention(master)];
  // In a cluster without keys, every replica is empty.
  if (awaitsFirstCopy(copy) && topology.nodes.some((node) => keysOf(node) > 0))
    return say`every key of ${writer}`;
  if (!hasSynced(copy)) return say`every write of ${writer} that ${name} has not received`;
  const downSeconds = copy.view?.replication.downSeconds ?? 0;
  const missedSeconds = secondsMissed(downSeconds, secondsGone(topology, master) ?? downSeconds);
  return missedSeconds > 0
    ? say`the writes of ${writer} in the ${counted(missedSeconds, 'second')} or more that it ran without ${name}`
    : undefined;
}

/** How long a master has run without its replica: 0 if their link has lasted until the master was gone. */
export function secondsMissed(unlinkedSeconds: number, goneSeconds: number): number {
  const seconds = Math.floor(unlinkedSeconds - goneSeconds);
  return seconds > toleranceSeconds ? seconds : 0;
}

/** A plan bars a replica that it gives another master. Its server still reports the link to the former one as recent. */
function awaitsFirstCopy(copy: ClusterNode): boolean {
  return copy.flags.includes('nofailover') && copy.view?.masterLinkUp === false && keysOf(copy) === 0;
}

/** Completes the name of a copy for which `writesMissed` has a result. */
export function describeAge(copy: ClusterNode): string {
  if (awaitsFirstCopy(copy)) return 'is empty and barred from elections, so it may never have got its copy';
  return hasSynced(copy)
    ? 'lost its link while the master still ran'
    : 'has not been connected to the master since it started or became a replica, so its data may be of any age';
}

/** Seconds since a node last answered. Undefined if no peer that ran at that time reports it. */
export function secondsGone(topology: Topology, node: ClusterNode): number | undefined {
  if (isUp(node)) return 0;
  const reports = viewsOf(topology).flatMap(({ failedSeconds }) => failedSeconds?.get(node.id) ?? []);
  return reports.length === 0 ? undefined : Math.min(...reports);
}

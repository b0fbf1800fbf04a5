/** Finds the differences between a layout and a cluster. Pure. */

import { type ClusterNode, nameOfId, type Topology, whySilent } from '../../cluster/model/topology.ts';
import { type Layout, type LayoutNode, placementWarnings } from '../../cluster/placement/layout.ts';
import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { balance } from '../../plan/balance.ts';
import { refTo } from '../../plan/plan.ts';
import type { Comparison, Difference, DifferenceKind } from '../../plan/reports.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { type Found, type Roster, rosterOf, wantedMasterOf } from './plan-roster.ts';

/** Tolerated deviation from a master's share, in percent: the default threshold of rebalance. */
export const layoutThresholdPercent = 2;

/** `prune`: the shares include the slots of extra nodes. Throws a TribError ("usage") like `rosterOf`. */
export function compareLayout(layout: Layout, found: Found, prune = false): Comparison {
  const roster = rosterOf(layout, found, prune);
  const { cluster } = found;
  const differences = layout.nodes.flatMap((node) => {
    const member = roster.memberOf(node);
    return cluster && member
      ? memberDifferences(node, member, roster, cluster)
      : missing(node, roster, found);
  });
  for (const node of roster.extras) {
    const what = node.role === 'replica' ? 'a replica' : `a master with ${counted(node.slotCount, 'slot')}`;
    const message = say`${mention(node)} is in the cluster (${what}) but not in the file.`;
    differences.push({ kind: 'extra', node: node.address, message });
  }
  if (cluster !== undefined) differences.push(...slotDifferences(roster));
  return { differences, notes: placementWarnings(roster.laidOut) };
}

function missing(node: LayoutNode, roster: Roster, { cluster, silences }: Found): Difference {
  const name = formatAddress(node.address);
  const silence = silences.find(({ address }) => formatAddress(address) === name);
  const outside = cluster === undefined ? 'is not in a cluster yet' : 'is not in the cluster';
  const where = silence !== undefined && cluster === undefined ? 'could not be asked' : outside;
  const why = silence === undefined ? '' : say` It is unreachable: ${silence.reason}`;
  const message = say`${mention(name)} ${where}; ${listedAs(wantedMasterOf(roster, node))}.${why}`;
  return { kind: 'missing', node: node.address, message };
}

function memberDifferences(
  node: LayoutNode,
  own: ClusterNode,
  roster: Roster,
  cluster: Topology,
): Difference[] {
  const name = mention(node.address);
  const found: Difference[] = [];
  const add = (kind: DifferenceKind, message: Text) => found.push({ kind, node: node.address, message });
  if (own.view === undefined) add('unreachable', say`${name} is unreachable: ${whySilent(own)}`);
  const master = wantedMasterOf(roster, node);
  const isNow =
    own.role === 'master' ? 'a master' : say`a replica of ${mention(nameOfId(cluster, own.masterId ?? ''))}`;
  const otherRole = say`${name} is ${isNow}; ${listedAs(master)}.`;
  const wanted = master && roster.nodeOf(master);
  if ((own.role === 'master') !== (master === undefined)) add('role', otherRole);
  else if (own.masterId !== wanted?.id) add('master', otherRole);
  return found;
}

function listedAs(master: LayoutNode | undefined): Text {
  return say`the file lists it as ${master === undefined ? 'a master' : say`a replica of ${mention(master.address)}`}`;
}

/** For masters of the layout. Masters that leave or become replicas are reported elsewhere. */
function slotDifferences(roster: Roster): Difference[] {
  const holders = roster.holders.filter(({ node, weight }) => weight > 0 || node.slotCount > 0);
  if (!holders.some(({ weight }) => weight > 0)) return [];
  const { shares } = balance(holders, layoutThresholdPercent, undefined);
  return shares
    .filter(({ node, before, after }) => before !== after && roster.masterIds.has(node.id))
    .map(({ node, before, after }) => ({
      kind: 'slots',
      node: refTo(node).address,
      message: say`${mention(node)} has ${counted(before, 'slot')}; its weight requires ${after}.`,
    }));
}

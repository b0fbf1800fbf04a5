/** Finds the differences between a layout and a cluster. Pure. */

import { type Layout, type LayoutNode, placementWarnings } from '../../cluster/layout.ts';
import { nameOfId, nameOfNode, nodeById, type Topology } from '../../cluster/topology.ts';
import { counted } from '../../core/counted.ts';
import { balance } from '../../plan/balance.ts';
import { refTo } from '../../plan/plan.ts';
import type { Comparison, Difference, DifferenceKind } from '../../plan/reports.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type Found, type Roster, rosterOf, wantedMasterOf } from './plan-roster.ts';

/** Tolerated deviation from a master's share, in percent: the default threshold of rebalance. */
export const layoutThresholdPercent = 2;

/** `prune`: the shares include the slots of extra nodes. Throws a TribError ("usage") like `rosterOf`. */
export function compareLayout(layout: Layout, found: Found, prune = false): Comparison {
  const roster = rosterOf(layout, found, prune);
  const { cluster } = found;
  const differences: Difference[] = layout.nodes.flatMap((node) =>
    cluster === undefined || !isMember(node, roster, cluster)
      ? [missing(node, roster, found)]
      : memberDifferences(node, roster, cluster),
  );
  for (const node of roster.extras) {
    const what = node.role === 'replica' ? 'a replica' : `a master with ${counted(node.slotCount, 'slot')}`;
    const message = `${nameOfNode(node)} is in the cluster (${what}) but not in the file.`;
    differences.push({ kind: 'extra', node: node.address, message });
  }
  if (cluster !== undefined) differences.push(...slotDifferences(roster));
  return { differences, notes: placementWarnings(roster.laidOut) };
}

function isMember(node: LayoutNode, { nodeOf }: Roster, cluster: Topology): boolean {
  return nodeById(cluster, nodeOf(node)?.id ?? '') !== undefined;
}

function missing(node: LayoutNode, roster: Roster, { cluster, silences }: Found): Difference {
  const name = formatAddress(node.address);
  const silence = silences.find(({ address }) => formatAddress(address) === name);
  const outside = cluster === undefined ? 'is not in a cluster yet' : 'is not in the cluster';
  const where = silence !== undefined && cluster === undefined ? 'could not be asked' : outside;
  const master = wantedMasterOf(roster, node);
  const what = master === undefined ? 'a master' : `a replica of ${formatAddress(master.address)}`;
  const why = silence === undefined ? '' : ` It is unreachable: ${silence.reason}`;
  return {
    kind: 'missing',
    node: node.address,
    message: `${name} ${where}; the file lists it as ${what}.${why}`,
  };
}

function memberDifferences(node: LayoutNode, roster: Roster, cluster: Topology): Difference[] {
  const own = roster.nodeOf(node);
  if (own === undefined) return [];
  const name = formatAddress(node.address);
  const differ = (kind: DifferenceKind, message: string): Difference => ({
    kind,
    node: node.address,
    message,
  });
  const found: Difference[] = [];
  if (own.view === undefined)
    found.push(differ('unreachable', `${name} is unreachable: ${own.silence ?? ''}`));
  const master = wantedMasterOf(roster, node);
  const isNow = own.role === 'master' ? 'a master' : `a replica of ${nameOfId(cluster, own.masterId ?? '')}`;
  const shouldBe = master === undefined ? 'a master' : `a replica of ${formatAddress(master.address)}`;
  const wanted = master === undefined ? undefined : roster.nodeOf(master);
  if ((own.role === 'master') !== (master === undefined)) {
    found.push(differ('role', `${name} is ${isNow}; the file lists it as ${shouldBe}.`));
  } else if (own.masterId !== wanted?.id) {
    found.push(differ('master', `${name} is ${isNow}; the file lists it as ${shouldBe}.`));
  }
  return found;
}

/** For masters of the layout. Masters that leave or become replicas are reported elsewhere. */
function slotDifferences(roster: Roster): Difference[] {
  const holders = roster.holders.filter(({ node, weight }) => weight > 0 || node.slotCount > 0);
  if (!holders.some(({ weight }) => weight > 0)) return [];
  const { shares } = balance(holders, layoutThresholdPercent, undefined);
  const listed = new Set(roster.laidOut.masters.map((node) => roster.nodeOf(node)?.id));
  return shares
    .filter(({ node, before, after }) => before !== after && listed.has(node.id))
    .map(({ node, before, after }) => ({
      kind: 'slots',
      node: refTo(node).address,
      message: `${nameOfNode(node)} has ${counted(before, 'slot')}; its weight requires ${after}.`,
    }));
}

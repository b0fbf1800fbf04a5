/** What `trib up`, `trib down` and `trib status` print about a local cluster. */

import type { Session } from '../../cli/session.ts';
import { checkLines } from '../../cli/views/check-lines.ts';
import { topologyData } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupCheckLines, groupTable } from '../../cli/views/group/lines.ts';
import { marked } from '../../cli/views/marks.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { type Table, tableLines } from '../../cli/views/table.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { plainText } from '../../core/render.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { shownFinding } from '../../events/shown-events.ts';
import type { Down } from '../../local/down.ts';
import {
  addressOf,
  engineName,
  type LocalCluster,
  type LocalNode,
  sentinelsIn,
  serversIn,
} from '../../local/state.ts';
import type { Status } from '../../local/status.ts';
import { tlsFilesOf } from '../../local/tls.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { accessWords, endedText, entryOf, pidAt, plainAddressesOf, type UpSummary } from './summary.ts';

/** The document of `trib up --json`, and the first fields of `trib status --json`. */
export function localClusterData(dir: string, cluster: LocalCluster): Record<string, unknown> {
  const plainAddresses = plainAddressesOf(cluster);
  return {
    dir,
    engine: engineName(cluster),
    startedAtMs: cluster.startedAtMs,
    addresses: addressesOf(serversIn(cluster.nodes)),
    ...(plainAddresses.length === 0 ? {} : { plainAddresses }),
    ...(cluster.masterName === undefined
      ? {}
      : { masterName: cluster.masterName, sentinels: addressesOf(sentinelsIn(cluster.nodes)) }),
    processes: cluster.nodes.map(({ pid, port }) => ({ pid, port })),
    ...(cluster.password === undefined ? {} : { user: cluster.password.user ?? 'default' }),
    ...(cluster.tls === undefined ? {} : { tls: tlsFilesOf(dir, cluster.tls) }),
  };
}

function addressesOf(nodes: readonly LocalNode[]): string[] {
  return nodes.map((node) => formatAddress(addressOf(node)));
}

function isOrAre({ nodes }: LocalCluster): string {
  return nodes.length === 1 ? 'is' : 'are';
}

function allRunning(dir: string, { nodes }: LocalCluster): string {
  return `${nodes.length === 1 ? 'The node is' : `All ${nodes.length} nodes are`} running, in ${dir}.`;
}

export async function upText(summary: UpSummary, session: Session): Promise<Text> {
  if (session.isQuiet) {
    const { dir, cluster } = summary;
    const ready = `${counted(cluster.nodes.length, 'node')} ${isOrAre(cluster)} ready in ${dir}: ${addressesOf(cluster.nodes).join(',')}`;
    return marked('done', ready, session);
  }
  const lines = session.isTerminal
    ? (await import('./terminal.ts')).upLines(summary, session)
    : upLines(summary);
  return joinText(lines);
}

function upLines({ dir, cluster, topology, group, tookMs, down }: UpSummary): Text[] {
  const access = accessWords(dir, cluster);
  const { address, cliWords } = entryOf(cluster);
  const ready = (what: string): string =>
    `[OK] ${what} ${isOrAre(cluster)} ready after ${(tookMs / 1000).toFixed(2)} s, in ${dir}.`;
  if (group !== undefined) {
    const sentinels = sentinelsIn(cluster.nodes);
    return [
      ...withPids(groupTable(group), cluster),
      ready(
        `${counted(serversIn(cluster.nodes).length, 'server')} and ${counted(sentinels.length, 'Sentinel')}`,
      ),
      `To connect: ask the Sentinels for ${cluster.masterName}: ${addressesOf(sentinels).join(', ')}`,
      say`To check:   ${advice`trib check ${address} ${access}`}`,
      `To stop:    ${plainText(down)}`,
    ];
  }
  const masters = topology.nodes.filter(({ role }) => role === 'master').length;
  const replicas = topology.nodes.length - masters;
  const plain = plainAddressesOf(cluster);
  return [
    ...withPids(nodeTable(topology), cluster),
    ready(`${counted(masters, 'master')}${replicas > 0 ? ` and ${counted(replicas, 'replica')}` : ''}`),
    say`To connect: ${advice`redis-cli -c ${cliWords} ${access}`}`,
    ...(plain.length === 0 ? [] : [`No TLS:     ${plain.join(',')}`]),
    ...(access.length === 0 ? [] : [say`To check:   ${advice`trib check ${address} ${access}`}`]),
    `To stop:    ${plainText(down)}`,
  ];
}

export function downText(dir: string, down: Down | undefined): Text {
  if (down === undefined) return `There is no cluster in ${dir}.`;
  const { nodes, stopped, kept } = down;
  const before = nodes === stopped ? '' : ` (${nodes - stopped} of ${nodes} had already exited)`;
  const left = kept
    ? say`the data is kept. To restart them: ${advice`trib up --dir ${dir}`}`
    : `the cluster in ${dir} was deleted.`;
  return say`Stopped ${counted(stopped, 'node')}${before}; ${left}`;
}

function withPids({ head, rows }: Table, { nodes }: LocalCluster): string[] {
  const pidOf = (row: readonly string[]): string => pidAt(row[head.indexOf('address')] ?? '', nodes);
  return tableLines({ head: [...head, 'pid'], rows: rows.map((row) => [...row, pidOf(row)]) });
}

export async function statusText(dir: string, status: Status, session: Session): Promise<Text> {
  if (session.isQuiet && status.ok) return marked('done', allRunning(dir, status.cluster), session);
  if (session.isTerminal) {
    const { statusLines } = await import('./terminal.ts');
    return joinText(statusLines(dir, status, session));
  }
  const { cluster, topology, ended, findings, checkedGroup } = status;
  const lines: Text[] = [];
  if (topology !== undefined)
    lines.push(...withPids(nodeTable(topology), cluster), ...checkLines(topology, findings));
  if (checkedGroup !== undefined) {
    const { group } = checkedGroup;
    lines.push(...withPids(groupTable(group), cluster), ...groupCheckLines(group, checkedGroup.findings));
  }
  for (const node of ended) lines.push(`[ERR] ${endedText(node)}`);
  if (status.ok) lines.push(`[OK] ${allRunning(dir, cluster)}`);
  return joinText(lines);
}

export function statusData(dir: string, status: Status): Record<string, unknown> {
  const { cluster, topology, findings, checkedGroup, ok } = status;
  return {
    ok,
    ...localClusterData(dir, cluster),
    processes: cluster.nodes.map(({ pid, port }) => ({
      pid,
      port,
      running: status.running.some((node) => node.port === port),
    })),
    nodes: topology === undefined ? [] : topologyData(topology),
    findings: findings.map(shownFinding),
    ...(checkedGroup === undefined
      ? {}
      : { ...groupData(checkedGroup.group), findings: checkedGroup.findings.map(shownFinding) }),
  };
}

/** What `trib up`, `trib down` and `trib status` print about a local cluster. */

import type { Session } from '../../cli/session.ts';
import { checkLines } from '../../cli/views/check-lines.ts';
import { topologyData } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupCheckLines, groupTable } from '../../cli/views/group/lines.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { renderTable, type Table } from '../../cli/views/table.ts';
import { counted } from '../../cli/views/terminal/text.ts';
import type { Topology } from '../../cluster/topology.ts';
import { shellWord } from '../../core/shell-words.ts';
import type { Down } from '../../local/down.ts';
import { engineName, type LocalCluster, type LocalNode } from '../../local/state.ts';
import type { Status } from '../../local/status.ts';
import { tlsFilesOf } from '../../local/tls.ts';
import type { Group } from '../../sentinel/group.ts';

/** The document of `trib up --json`, and the first fields of `trib status --json`. */
export function localClusterData(dir: string, cluster: LocalCluster): Record<string, unknown> {
  return {
    dir,
    engine: engineName(cluster),
    startedAtMs: cluster.startedAtMs,
    addresses: addressesOf(cluster.nodes.filter(({ sentinel }) => sentinel === undefined)),
    ...(cluster.masterName === undefined
      ? {}
      : { masterName: cluster.masterName, sentinels: addressesOf(sentinelsIn(cluster)) }),
    processes: cluster.nodes.map(({ pid, port }) => ({ pid, port })),
    ...(cluster.password === undefined ? {} : { user: cluster.password.user ?? 'default' }),
    ...(cluster.tls === undefined ? {} : { tls: tlsFilesOf(dir, cluster.tls) }),
  };
}

function addressesOf(nodes: readonly LocalNode[]): string[] {
  return nodes.map(({ port }) => `127.0.0.1:${port}`);
}

export function sentinelsIn({ nodes }: LocalCluster): readonly LocalNode[] {
  return nodes.filter(({ sentinel }) => sentinel === true);
}

/** Flags that redis-cli and trib need to connect. */
function accessWords(dir: string, { password, tls }: LocalCluster): string {
  const words = [
    ...(password === undefined ? [] : ['--askpass']),
    ...(password?.user === undefined ? [] : ['--user', password.user]),
    ...(tls === undefined ? [] : ['--tls', '--cacert', tlsFilesOf(dir, tls).cacert]),
  ];
  return words.map((word) => ` ${shellWord(word)}`).join('');
}

export async function upText(summary: UpSummary, session: Session): Promise<string> {
  const { dir, cluster, topology, tookMs, down } = summary;
  if (session.isTerminal) {
    const { upLines } = await import('./terminal.ts');
    return `${upLines(summary, accessWords(dir, cluster), session).join('\n')}\n`;
  }
  const access = accessWords(dir, cluster);
  const ready = (what: string): string =>
    session.paint('green', `[OK] ${what} are ready after ${(tookMs / 1000).toFixed(2)} s, in ${dir}.\n`);
  if (summary.group !== undefined) {
    const sentinels = sentinelsIn(cluster);
    return [
      await renderTable(withPids(groupTable(summary.group), cluster.nodes), session),
      ready(
        `${cluster.nodes.length - sentinels.length} servers and ${counted(sentinels.length, 'Sentinel')}`,
      ),
      `To connect: ask the Sentinels for ${cluster.masterName}: ${addressesOf(sentinels).join(', ')}\n`,
      `To check:   trib check 127.0.0.1:${sentinels[0]?.port}${access}\n`,
      `To stop:    ${down}\n`,
    ].join('');
  }
  const masters = topology.nodes.filter(({ role }) => role === 'master').length;
  const replicas = topology.nodes.length - masters;
  const counts = `${masters} masters${replicas > 0 ? ` and ${replicas} replicas` : ''}`;
  const port = cluster.nodes[0]?.port ?? '';
  const table = await renderTable(withPids(nodeTable(topology), cluster.nodes), session);
  return [
    table,
    ready(counts),
    `To connect: redis-cli -c -p ${port}${access}\n`,
    access === '' ? '' : `To check:   trib check 127.0.0.1:${port}${access}\n`,
    `To stop:    ${down}\n`,
  ].join('');
}

export function downText(dir: string, down: Down | undefined): string {
  if (down === undefined) return `There is no cluster in ${dir}.\n`;
  const { nodes, stopped, kept } = down;
  const before = nodes === stopped ? '' : ` (${nodes - stopped} of ${nodes} had already exited)`;
  const left = kept
    ? `the data is kept. To restart them: trib up --dir ${dir}`
    : `the cluster in ${dir} was deleted.`;
  return `Stopped ${stopped} nodes${before}; ${left}\n`;
}

export interface UpSummary {
  readonly dir: string;
  readonly cluster: LocalCluster;
  readonly topology: Topology;
  /** For a master with Sentinels, in place of the topology. */
  readonly group: Group | undefined;
  readonly tookMs: number;
  /** How to stop the cluster: a command line or Ctrl-C. */
  readonly down: string;
}

export function pidIn(nodes: readonly LocalNode[]): (address: string) => string {
  return (address) => String(nodes.find(({ port }) => address.endsWith(`:${port}`))?.pid ?? '');
}

/** Adds the process IDs to the table of nodes. */
function withPids(table: Table, nodes: readonly LocalNode[]): Table {
  const address = table.head.indexOf('address');
  const pidOf = (row: readonly string[]): string => pidIn(nodes)(row[address] ?? '');
  return { head: [...table.head, 'pid'], rows: table.rows.map((row) => [...row, pidOf(row)]) };
}

export async function statusText(dir: string, status: Status, session: Session): Promise<string> {
  const { cluster, topology, ended, findings, checkedGroup } = status;
  const { paint } = session;
  if (session.isTerminal) {
    const { statusLines } = await import('./terminal.ts');
    return `${statusLines(dir, status, session).join('\n')}\n`;
  }
  const lines: string[] = [];
  if (topology !== undefined) {
    lines.push(await renderTable(withPids(nodeTable(topology), cluster.nodes), session));
    lines.push(...checkLines(topology, findings, paint).map((line) => `${line}\n`));
  }
  if (checkedGroup !== undefined) {
    const { group } = checkedGroup;
    lines.push(await renderTable(withPids(groupTable(group), cluster.nodes), session));
    lines.push(...groupCheckLines(group, checkedGroup.findings, paint).map((line) => `${line}\n`));
  }
  for (const { port, pid } of ended) {
    lines.push(paint('red', `[ERR] The node on port ${port} (process ${pid}) is not running.\n`));
  }
  if (status.ok)
    lines.push(paint('green', `[OK] All ${cluster.nodes.length} nodes are running, in ${dir}.\n`));
  return lines.join('');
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
    findings,
    ...(checkedGroup === undefined
      ? {}
      : { ...groupData(checkedGroup.group), findings: checkedGroup.findings }),
  };
}

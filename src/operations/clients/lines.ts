/** The tables of `trib clients`. Pipes get bytes as plain numbers. */

import type { Session } from '../../cli/session.ts';
import { moreRows, noRows, shortened, tableOf } from '../../cli/views/report.ts';
import type { Column } from '../../cli/views/terminal/columns.ts';
import { byteCount } from '../../core/byte-count.ts';
import type { ClientSum, ClientsReport, NodeClients } from '../../plan/load-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';

const maxRows = { groups: 12, nodes: 6 };
/** More than any ordinary reply. */
const largeBytes = 4 * 2 ** 20;

export function clientsLines(
  { sums: groups, nodes, unavailable }: ClientsReport,
  session: Session,
): string[] {
  const largest = groups[0]?.largest;
  return [
    ...(groups.length === 0
      ? noRows('No clients.', unavailable)
      : tableOf(ofGroups(groups.slice(0, maxRows.groups), session), session)),
    ...moreRows(groups.length - maxRows.groups, 'row'),
    ...(largest !== undefined && largest.bufferBytes >= largeBytes
      ? [
          `The largest connection of the first row takes ${byteCount(largest.bufferBytes)}: ID ${largest.id} on ${largest.node}.`,
        ]
      : []),
    ...(nodes.length === 0 ? [] : ['', ...tableOf(ofNodes(nodes.slice(0, maxRows.nodes), session), session)]),
    ...moreRows(nodes.length - maxRows.nodes, 'node'),
  ];
}

function ofGroups(rows: readonly ClientSum[], session: Session): Column[] {
  return [
    {
      head: 'HOST',
      cells: rows.map(({ hosts }) => `${hosts[0]}${hosts.length > 1 ? `+${hosts.length - 1}` : ''}`),
    },
    { head: 'USER', spare: 1, cells: rows.map(({ user }) => shortened(user, 16, session)) },
    { head: 'NAME', cells: rows.map(({ name }) => shortened(name, 24, session)) },
    { head: 'CONNECTIONS', align: 'right', cells: rows.map(({ connections }) => String(connections)) },
    { head: 'IDLE', align: 'right', cells: rows.map(({ idle }) => String(idle)) },
    { head: 'BLOCKED', align: 'right', spare: 2, cells: rows.map(({ blocked }) => String(blocked)) },
    buffersOf(rows, session),
    { head: 'COMMAND', spare: 3, cells: rows.map(({ command }) => command) },
    { head: 'NODE', cells: rows.map(({ node }) => mention(node)) },
  ];
}

function ofNodes(rows: readonly NodeClients[], session: Session): Column[] {
  const share = ({ connections, maxClients }: NodeClients): string =>
    maxClients === null ? '' : `${Math.round((100 * connections) / maxClients)}%`;
  return [
    { head: 'NODE', cells: rows.map(({ node }) => mention(node)) },
    { head: 'CONNECTIONS', align: 'right', cells: rows.map(({ connections }) => String(connections)) },
    { head: 'MAXCLIENTS', align: 'right', cells: rows.map(({ maxClients }) => String(maxClients ?? '')) },
    { head: 'SHARE', align: 'right', cells: rows.map(share) },
    buffersOf(rows, session),
  ];
}

function buffersOf(rows: readonly { readonly bufferBytes: number }[], { isTerminal }: Session): Column {
  const cells = rows.map(({ bufferBytes }) => (isTerminal ? byteCount(bufferBytes) : String(bufferBytes)));
  return { head: 'BUFFERS', align: 'right', cells };
}

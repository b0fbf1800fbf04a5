/** The tables of `trib top`. Pipes get percentages as plain numbers. */

import type { Session } from '../../cli/session.ts';
import { moreRows, noRows, shortened, tableOf } from '../../cli/views/report.ts';
import type { Column } from '../../cli/views/terminal/columns.ts';
import type { NodeRates, TopCommand, TopReport } from '../../plan/load-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isLoad } from './rates.ts';

const maxRows = { commands: 10, nodes: 6 };

export function topLines({ commands, nodes, unavailable }: TopReport, session: Session): string[] {
  if (nodes.length === 0) return ['No node was measured.'];
  return [
    ...(commands.length === 0
      ? noRows('No command takes noticeable time.', unavailable)
      : tableOf(ofCommands(commands.slice(0, maxRows.commands), session), session)),
    ...moreRows(commands.length - maxRows.commands, 'command'),
    '',
    ...tableOf(ofNodes(nodes.slice(0, maxRows.nodes), session), session),
    ...moreRows(nodes.length - maxRows.nodes, 'node'),
  ];
}

function ofCommands(rows: readonly TopCommand[], session: Session): Column[] {
  return [
    { head: 'COMMAND', cells: rows.map(({ command }) => shortened(command, 24, session)) },
    { head: 'TIME', align: 'right', cells: rows.map(({ timePercent }) => percent(timePercent, session)) },
    { head: 'CALLS/S', align: 'right', cells: rows.map(({ callsPerSecond }) => rate(callsPerSecond)) },
    { head: 'NODE', cells: rows.map(({ node }) => mention(node)) },
    {
      head: 'OTHER-NODES',
      align: 'right',
      spare: 1,
      cells: rows.map(({ nodeCount }) => String(nodeCount - 1)),
    },
  ];
}

function ofNodes(rows: readonly NodeRates[], session: Session): Column[] {
  const firstCommand = ({ commands }: NodeRates): string => {
    const name = commands.find(isLoad)?.command ?? '';
    // On a pipe, each cell is one word.
    return session.isTerminal ? shortened(name, 16, session) : name.replace(' ', '|');
  };
  return [
    { head: 'NODE', cells: rows.map(({ node }) => mention(node)) },
    { head: 'ROLE', spare: 2, cells: rows.map(({ role }) => role) },
    { head: 'CPU', align: 'right', cells: rows.map(({ cpuPercent }) => percent(cpuPercent, session)) },
    {
      head: 'CALLS/S',
      align: 'right',
      spare: 1,
      cells: rows.map(({ callsPerSecond }) => rate(callsPerSecond)),
    },
    { head: 'CONNECTS/S', align: 'right', cells: rows.map((row) => rate(row.connectionsPerSecond)) },
    { head: 'COMMAND', cells: rows.map(firstCommand) },
  ];
}

function percent(value: number | null, { isTerminal }: Session): string {
  return value === null ? '' : `${value.toFixed(1)}${isTerminal ? '%' : ''}`;
}

function rate(perSecond: number): string {
  return perSecond.toFixed(perSecond > 0 && perSecond < 1 ? 1 : 0);
}

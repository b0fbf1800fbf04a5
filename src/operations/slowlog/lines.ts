/** The table of `trib slowlog`. Pipes get milliseconds and seconds as plain numbers. */

import type { Session } from '../../cli/session.ts';
import { moreRows, noRows, shortened, tableOf } from '../../cli/views/report.ts';
import { duration } from '../../cli/views/terminal/text.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import type { Text } from '../../core/text.ts';
import type { SlowCommand, SlowlogReport } from '../../plan/load-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';

const maxRows = 15;

export function slowlogLines({ sums: commands, unavailable }: SlowlogReport, session: Session): string[] {
  if (commands.length === 0) return noRows('No slow commands.', unavailable);
  const { isTerminal } = session;
  const rows = commands.slice(0, maxRows);
  const time = (ms: number): string => (isTerminal ? duration(ms, true) : ms.toFixed(1));
  // On a pipe, each cell is one word.
  const more = (count: number): string => (isTerminal ? ` and ${count} more` : `+${count}`);
  const first = (names: readonly string[]): string =>
    `${names[0]}${names.length > 1 ? more(names.length - 1) : ''}`;
  const firstNode = (nodes: readonly string[]): Text =>
    nodes.length === 1 ? mention(first(nodes)) : first(nodes);
  const number = (head: string, cell: (row: SlowCommand) => string, spare?: number) =>
    ({ head, align: 'right', cells: rows.map(cell), ...(spare && { spare }) }) as const;
  const table = [
    { head: 'COMMAND', cells: rows.map((row) => shortened(titleOf(row), 36, session)) },
    number('COUNT', ({ count }) => String(count)),
    number(isTerminal ? 'TOTAL' : 'TOTAL-MS', ({ totalMs }) => time(totalMs)),
    number(isTerminal ? 'LONGEST' : 'LONGEST-MS', ({ longestMs }) => time(longestMs), 1),
    number(isTerminal ? 'AGO' : 'AGO-S', ({ lastAgoSeconds: ago }) =>
      isTerminal ? roughly(1000 * ago) : String(ago),
    ),
    {
      head: 'NODE',
      cells: rows.map(({ nodes }) =>
        isTerminal && nodes.length > 1 ? counted(nodes.length, 'node') : firstNode(nodes),
      ),
    },
    { head: 'CLIENT', cells: rows.map(({ clients }) => shortened(first(clients), 28, session)) },
  ];
  const values = rows.flatMap(({ command, arguments: args }) =>
    args === undefined ? [] : `${command} ${args?.join(' ') ?? '(arguments not shown)'}`,
  );
  return [
    ...tableOf(table, session),
    ...moreRows(commands.length - maxRows, 'row'),
    ...(values.length > 0 ? ['', 'The longest occurrence of each:', ...values] : []),
  ];
}

function titleOf({ command, key }: SlowCommand): string {
  return key === null ? command : `${command} ${key}`;
}

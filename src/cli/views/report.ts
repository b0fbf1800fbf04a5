/** Shows an operation whose result is one event: as tables, as a JSON document or as events. Notes go to standard error. */

import { counted } from '../../core/counted.ts';
import { exitCodes } from '../../core/errors.ts';
import { plainText, rendered } from '../../core/render.ts';
import type { TribEvent } from '../../events/events.ts';
import { eventFor } from '../../events/shown-events.ts';
import type { Unavailable } from '../../plan/load-reports.ts';
import { readerOf } from '../access/advised-access.ts';
import { type Session, writeJson } from '../session.ts';
import { cut } from './cut.ts';
import { eventLine } from './data.ts';
import { marked } from './marks.ts';
import type { EventOf } from './output.ts';
import { tableLines } from './table.ts';
import { type Column, columns } from './terminal/columns.ts';

export async function showReport<Type extends TribEvent['type']>(
  events: AsyncIterable<TribEvent>,
  type: Type,
  linesOf: (report: EventOf<Type>, session: Session) => string[],
  session: Session,
): Promise<void> {
  const [report, notes] = [{}, [] as object[]];
  for await (const given of events) {
    const event = eventFor(readerOf(session.sides), given);
    if (event.type === 'finished' && !event.ok) process.exitCode = exitCodes.failed;
    if (session.mode === 'events') session.print(eventLine(event));
    else if (event.type === type && session.mode === 'json')
      Object.assign(report, { ...event, type: undefined });
    else if (event.type === type) session.print(...linesOf(event as EventOf<Type>, session));
    else if (event.type === 'note') notes.push(showNote(event, session));
    else if (event.type === 'finished' && session.mode === 'json')
      writeJson(session, { ok: event.ok, ...report, ...(notes.length > 0 && { notes }) });
  }
}

function showNote({ severity, message }: EventOf<'note'>, session: Session): object {
  if (session.mode === 'human' && !(session.isQuiet && severity === 'note'))
    session.printError(marked(severity, message, session));
  return { severity, message: rendered(message) };
}

/** A pipe gets plain columns, with the first one last, since it may have spaces. */
export function tableOf(table: readonly Column[], session: Session): string[] {
  if (session.isTerminal) return columns(table, session, 0);
  const ordered = [...table.slice(1), ...table.slice(0, 1)].filter(({ head }) => head !== '');
  const rows = Array.from(table[0]?.cells ?? [], (_, row) =>
    ordered.map(({ cells }) => plainText(cells[row] ?? '')),
  );
  return tableLines({ head: ordered.map(({ head }) => head), rows });
}

/** For a cell of a terminal's table. */
export function shortened(text: string, width: number, { isTerminal }: Session): string {
  return isTerminal ? cut(text, width, '...') : text;
}

/** The line below a table that lacks `count` rows. */
export function moreRows(count: number, what: string): string[] {
  return count > 0 ? [`and ${counted(count, `more ${what}`)}, which --json has`] : [];
}

/** Takes the place of a table without rows. `claim` is made only if every node was read. */
export function noRows(claim: string, unavailable: readonly Unavailable[]): string[] {
  return [
    unavailable.length === 0
      ? claim
      : `No rows to show, but ${counted(unavailable.length, 'node')} could not be read.`,
  ];
}

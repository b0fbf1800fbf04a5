/** Output of `trib locate`. */

import type { Session } from '../../cli/session.ts';
import { type Table, tableLines } from '../../cli/views/table.ts';
import { byteCount } from '../../core/byte-count.ts';
import { escapeBytes } from '../../core/escape.ts';
import { asLines } from '../../core/render.ts';
import type { KeyLocation } from '../../survey/key-location.ts';

/** A row for each key, then a line for each key whose slot is moving. */
export async function locationsText(locations: readonly KeyLocation[], session: Session): Promise<string> {
  const size = session.isTerminal ? byteCount : String;
  const rows = locations.map(({ key, slot, master, replicas, type, bytes, length }) => [
    shown(key),
    String(slot),
    master ?? '',
    replicas.join(session.isTerminal ? ', ' : ','),
    type ?? '?',
    bytes === null ? '' : size(bytes),
    String(length ?? ''),
  ]);
  const table = { head: ['key', 'slot', 'master', 'replicas', 'type', 'size', 'length'], rows };
  const lines = session.isTerminal ? await terminalLines(table, session) : tableLines(table);
  const moves = locations.filter(({ movingTo }) => movingTo !== null).map(moveLine);
  return asLines([...lines, ...(moves.length === 0 ? [] : ['', ...moves])]);
}

async function terminalLines({ head, rows }: Table, session: Session): Promise<string[]> {
  const { columns } = await import('../../cli/views/terminal/columns.ts');
  const shown = head.map((name, index) => ({ head: name, cells: rows.map((row) => row[index] ?? '') }));
  return columns(shown, session, 0);
}

function moveLine({ key, slot, movingTo, foundOn }: KeyLocation): string {
  const where =
    foundOn === null ? 'was not found' : foundOn === movingTo ? 'is already there' : `is still on ${foundOn}`;
  return `Slot ${slot} is moving to ${movingTo}; ${shown(key)} ${where}.`;
}

function shown(key: string): string {
  return key === '' ? '""' : key.replace(/\p{Cc}/gu, (control) => escapeBytes(Buffer.from(control)));
}

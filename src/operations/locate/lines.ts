/** Output of `trib locate`. */

import type { Session } from '../../cli/session.ts';
import { withShortNames } from '../../cli/views/shown-names.ts';
import { tableLines } from '../../cli/views/table.ts';
import { byteCount } from '../../core/byte-count.ts';
import { escapeBytes } from '../../core/escape.ts';
import { asLines, plainText } from '../../core/render.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { KeyLocation } from '../../survey/key-location.ts';

const head = ['key', 'slot', 'master', 'replicas', 'type', 'size', 'length'];

/** A row for each key, then a line for each key whose slot is moving. */
export async function locationsText(locations: readonly KeyLocation[], session: Session): Promise<string> {
  const size = session.isTerminal ? byteCount : String;
  const rows = locations.map(({ key, slot, master, replicas, type, bytes, length }) => [
    shown(key),
    String(slot),
    master === null ? '' : mention(master),
    joinText(replicas.map(mention), session.isTerminal ? ', ' : ','),
    type ?? '?',
    bytes === null ? '' : size(bytes),
    String(length ?? ''),
  ]);
  const lines = session.isTerminal
    ? await terminalLines(rows, session)
    : tableLines({ head, rows: rows.map((row) => row.map(plainText)) });
  const moves = locations.flatMap(moveLine).map((line) => withShortNames(line, session.names));
  return asLines([...lines, ...(moves.length === 0 ? [] : ['', ...moves])]);
}

async function terminalLines(rows: readonly (readonly Text[])[], session: Session): Promise<string[]> {
  const { columns } = await import('../../cli/views/terminal/columns.ts');
  const shown = head.map((name, index) => ({ head: name, cells: rows.map((row) => row[index] ?? '') }));
  return columns(shown, session, 0);
}

function moveLine({ key, slot, movingTo, foundOn }: KeyLocation): Text[] {
  if (movingTo === null) return [];
  const where =
    foundOn === null
      ? 'was not found'
      : foundOn === movingTo
        ? 'is already there'
        : say`is still on ${mention(foundOn)}`;
  return [say`Slot ${slot} is moving to ${mention(movingTo)}; ${shown(key)} ${where}.`];
}

function shown(key: string): string {
  return key === '' ? '""' : key.replace(/\p{Cc}/gu, (control) => escapeBytes(Buffer.from(control)));
}

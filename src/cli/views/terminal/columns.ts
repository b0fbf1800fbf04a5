/** Formats aligned columns that fit the width of the terminal. */
import CliTable from 'cli-table3';
import type { Session } from '../../session.ts';
import type { Colour } from '../../style.ts';

export interface Column {
  readonly head: string;
  readonly cells: readonly string[];
  readonly align?: 'left' | 'right';
  readonly colour?: Colour | ((cell: string) => Colour | undefined);
  /** Hidden on a narrow terminal; the highest number first. */
  readonly spare?: number;
}

const gap = 2;

/** Formats columns without borders, with a header. Omits empty columns, and names those that do not fit. */
export function columns(given: readonly Column[], { width, paint }: Session, indent = 2): string[] {
  const filled = given.filter(({ cells }) => cells.some((cell) => cell !== ''));
  const shown = fitting(filled, width - indent);
  const hidden = filled.filter((column) => column.head !== '' && !shown.includes(column));
  const footer = `${' '.repeat(indent)}A wider terminal also shows: ${hidden.map(({ head }) => head).join(', ')}`;
  const none = { top: '', 'top-mid': '', 'top-left': '', 'top-right': '' };
  const table = new CliTable({
    chars: {
      ...none,
      ...{ bottom: '', 'bottom-mid': '', 'bottom-left': '', 'bottom-right': '' },
      ...{ left: ' '.repeat(indent), 'left-mid': '', mid: '', 'mid-mid': '', right: '', 'right-mid': '' },
      middle: ' '.repeat(gap),
    },
    style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] },
    colAligns: shown.map(({ align = 'left' }) => align),
  });
  if (shown.some(({ head }) => head !== '')) table.push(shown.map(({ head }) => paint('dim', head)));
  for (const row of given[0]?.cells.keys() ?? []) {
    table.push(
      shown.map(({ cells, colour }) => {
        const cell = cells[row] ?? '';
        const used = typeof colour === 'function' ? colour(cell) : colour;
        return used === undefined ? cell : paint(used, cell);
      }),
    );
  }
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
    .concat(hidden.length === 0 ? [] : paint('dim', footer));
}

function fitting(given: readonly Column[], width: number): readonly Column[] {
  const used = given.reduce((sum, column) => sum + gap + widthOf(column), -gap);
  const spare = given.filter((column) => column.spare !== undefined);
  if (used <= width || spare.length === 0) return given;
  const last = spare.reduce((a, b) => ((b.spare ?? 0) > (a.spare ?? 0) ? b : a));
  return fitting(
    given.filter((column) => column !== last),
    width,
  );
}

function widthOf({ head, cells }: Column): number {
  return Math.max(head.length, ...cells.map(({ length }) => length));
}

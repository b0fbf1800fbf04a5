/** Formats aligned columns that fit the width of the terminal. */

import CliTable from 'cli-table3';
import { minBy } from '../../../core/collections.ts';
import type { Text } from '../../../core/text.ts';
import type { Session } from '../../session.ts';
import { withShortNames } from '../shown-names.ts';
import type { Colour } from '../style.ts';

export interface Column {
  readonly head: string;
  readonly cells: readonly Text[];
  readonly align?: 'left' | 'right';
  readonly colour?: Colour | ((cell: string) => Colour | undefined);
  /** Hidden on a narrow terminal; the highest number first. */
  readonly spare?: number;
  /** Its cells are names of nodes, which are cut to fit. By default true for the usual heads of such columns. */
  readonly hasNodes?: boolean;
}

/** A column whose cells have the words that the terminal shows. */
interface ShownColumn extends Column {
  readonly cells: readonly string[];
}

const gap = 2;
const shortestName = 16;
const nodeHeads = ['node', 'nodes', 'master', 'replica', 'replicas', 'from', 'to'];

/** Formats columns without borders, with a header. Omits empty columns, and names those that do not fit. */
export function columns(given: readonly Column[], { width, paint, names }: Session, indent = 2): string[] {
  const filled = given
    .filter(({ cells }) => cells.some((cell) => cell !== ''))
    .map((column) => withNames(column, names));
  const kept = fitting(filled, width - indent);
  const shown = withCutNames(kept, width - indent);
  const hidden = filled.filter((column) => column.head !== '' && !kept.includes(column));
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

function withNames(column: Column, names: Session['names']): ShownColumn {
  const { cells, head, hasNodes = nodeHeads.includes(head.toLowerCase()) } = column;
  return { ...column, hasNodes, cells: cells.map((cell) => withShortNames(cell, names)) };
}

/** A row that wraps would split its numbers. */
function withCutNames(given: readonly ShownColumn[], width: number): readonly ShownColumn[] {
  const cutTo = (most: number, cut = cutName): ShownColumn[] =>
    given.map((column) =>
      column.hasNodes ? { ...column, cells: column.cells.map((cell) => cut(cell, most)) } : column,
    );
  let most = Math.max(...given.map(widthOf));
  while (most > shortestName && widthOfAll(cutTo(most)) > width) most--;
  return cutTo(
    most,
    cutterFor(
      given.flatMap(({ hasNodes, cells }) => (hasNodes ? cells : [])),
      most,
    ),
  );
}

/** Of the ways to cut these names, the one that keeps most of them apart. */
export function cutterFor(names: readonly string[], most: number): typeof cutName {
  return (
    minBy([cutName, keepEnd, keepStart], (cut) => -new Set(names.map((name) => cut(name, most))).size) ??
    cutName
  );
}

/** The branch before a replica stays too. */
function keepEnd(name: string, most: number): string {
  const branch = /^\W+ /.exec(name)?.[0] ?? '';
  return name.length <= most ? name : `${branch}...${name.slice(branch.length + 3 - most)}`;
}

function keepStart(name: string, most: number): string {
  return name.length <= most ? name : `${name.slice(0, most - 3)}...`;
}

/** Keeps what usually tells nodes apart: the first part of a hostname, or its end, and the port. */
export function cutName(name: string, most: number): string {
  if (name.length <= most || name.endsWith(')')) return keepEnd(name, most);
  const port = /:\d+$/.exec(name)?.[0] ?? '';
  const room = most - port.length - 3;
  const [first = ''] = name.slice(0, name.length - port.length).split('.');
  if (first.length <= room) return `${name.slice(0, room)}...${port}`;
  const tail = Math.ceil(room / 2);
  return `${first.slice(0, room - tail)}...${first.slice(-tail)}${port}`;
}

function widthOfAll(given: readonly ShownColumn[]): number {
  return given.reduce((sum, column) => sum + gap + widthOf(column), -gap);
}

function fitting(given: readonly ShownColumn[], width: number): readonly ShownColumn[] {
  const spare = given.filter((column) => column.spare !== undefined);
  if (widthOfAll(given) <= width || spare.length === 0) return given;
  const last = spare.reduce((a, b) => ((b.spare ?? 0) > (a.spare ?? 0) ? b : a));
  return fitting(
    given.filter((column) => column !== last),
    width,
  );
}

function widthOf({ head, cells }: ShownColumn): number {
  return Math.max(head.length, ...cells.map(({ length }) => length));
}

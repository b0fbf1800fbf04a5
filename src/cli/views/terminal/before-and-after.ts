/** Shows what a move of slots does: a table of the masters, and the slot map now and then. Pure. */

import { slotOwners, type Topology } from '../../../cluster/model/topology.ts';
import { groupBy, minBy } from '../../../core/collections.ts';
import { counted } from '../../../core/counted.ts';
import { span } from '../../../core/short-list.ts';
import type { Text } from '../../../core/text.ts';
import type { MoveSlots, Plan } from '../../../plan/plan.ts';
import { predictRoles, rolesOf } from '../../../plan/predict-roles.ts';
import { stepsOf } from '../../../plan/steps/kinds.ts';
import { nameOfRef } from '../../../plan/steps/step-kind.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../../protocol/slots/slot-set.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import type { Session } from '../../session.ts';
import type { MasterColumn, Preview } from '../output.ts';
import { type MapSigns, mastersInMap, signsFor } from '../slot-map.ts';
import { type Column, columns } from './columns.ts';
import { shortRanges } from './text.ts';

/** The rest of a plan, its notes and the question need about this many rows of the screen. */
const otherRows = 16;
const fewestRows = 5;
/** Masters without a row of their own usually form three groups: those that gain, give and stay. */
const groupRows = 3;
const labelWidth = '  then  '.length;
const smallMove = '+';

interface Master {
  readonly id: string;
  readonly name: string;
  readonly now: number;
  readonly later: number;
}

/** One master, or several that change in the same direction. */
type Row = readonly [Master, ...Master[]];

export function beforeAndAfter(
  plan: Plan,
  topology: Topology,
  { details = [], changes = [] }: NonNullable<Preview['beforeAndAfter']>,
  session: Session,
): string[] {
  const moves = stepsOf(plan.steps, 'move-slots');
  const masters = mastersOf(plan, moves, topology);
  const signs = signsFor(masters.map(({ id }) => id));
  const changeRows = changes.length === 0 ? 0 : changes.length + 1;
  const maxRows = Math.max(fewestRows, session.height - otherRows - changeRows);
  return [
    ...columns(tableOf(rowsOf(masters, maxRows), moves, details, signs), session),
    '',
    ...mapLines(moves, topology, signs, session),
  ];
}

/** The order is that of `trib watch`, so the letters are the same. Masters without slots come last. */
function mastersOf(plan: Plan, moves: readonly MoveSlots[], topology: Topology): Master[] {
  const [before, after] = [rolesOf(topology), predictRoles(plan, topology, new Map()).roles];
  const targets = new Map(moves.map(({ target }) => [target.id, nameOfRef(target)]));
  const ids = new Set([...mastersInMap(topology).map(({ id }) => id), ...targets.keys()]);
  return Array.from(ids, (id) => ({
    id,
    name: before.get(id)?.name ?? targets.get(id) ?? id,
    now: before.get(id)?.slots ?? 0,
    later: after.get(id)?.slots ?? 0,
  }));
}

/** If not all masters fit, those that change most get a row of their own. */
function rowsOf(masters: readonly Master[], maxRows: number): Row[] {
  if (masters.length <= maxRows) return masters.map((master) => [master]);
  const distance = ({ now, later }: Master): number => Math.abs(later - now);
  const comesOrGoes = ({ now, later }: Master): number => Number(now === 0 || later === 0);
  const changing = masters
    .filter((master) => distance(master) > 0)
    .sort((a, b) => comesOrGoes(b) - comesOrGoes(a) || distance(b) - distance(a));
  const named = changing.length < maxRows ? changing : changing.slice(0, maxRows - groupRows);
  const others = masters.filter((master) => !named.includes(master));
  // Masters that are emptied or new never share a row with others.
  const kindOf = (master: Master): string => `${signOf(master)}${comesOrGoes(master)}`;
  return [
    ...masters.filter((master) => named.includes(master)).map((master): Row => [master]),
    ...[...groupBy(others, kindOf).values()].sort((a, b) => distance(b[0]) - distance(a[0])),
  ];
}

function nameOf(row: Row): Text {
  if (row.length === 1) return mention(row[0].name);
  return signOf(row[0]) === '' ? `${row.length} unchanged` : counted(row.length, 'other');
}

function signOf({ now, later }: Master): string {
  if (now === later) return '';
  return later > now ? '+' : '-';
}

function tableOf(
  rows: readonly Row[],
  moves: readonly MoveSlots[],
  details: readonly MasterColumn[],
  signs: MapSigns,
): Column[] {
  const change = (row: Row): string =>
    signOf(row[0]) &&
    span(
      row.map(({ now, later }) => Math.abs(later - now)),
      (distance) => `${signOf(row[0])}${distance}`,
    );
  const gives = ([{ id }, ...others]: Row): string => {
    const given = moves.flatMap(({ source, slots }) => (source.id === id ? slots : []));
    return others.length > 0 ? '' : shortRanges(SlotSet.fromRanges(given).ranges(), 2);
  };
  return [
    {
      head: '',
      cells: rows.map((row) => (row.length === 1 ? (signs.signOf.get(row[0].id) ?? '') : '')),
      colour: (sign) => signs.colourOf.get(sign),
    },
    {
      head: 'master',
      cells: rows.map((row) => nameOf(row)),
    },
    { head: 'slots now', cells: rows.map((row) => span(row.map(({ now }) => now))), align: 'right' },
    { head: 'then', cells: rows.map((row) => span(row.map(({ later }) => later))), align: 'right' },
    {
      head: '',
      cells: rows.map(change),
      align: 'right',
      colour: (cell) => (cell.startsWith('+') ? 'green' : 'yellow'),
      spare: 1,
    },
    ...details.map(({ cellOf, ...column }) => ({
      ...column,
      cells: rows.map((row) => cellOf(row.map(({ id }) => id))),
    })),
    { head: 'gives', cells: rows.map(gives), spare: 3 },
  ];
}

function mapLines(
  moves: readonly MoveSlots[],
  topology: Topology,
  signs: MapSigns,
  { width, paint }: Session,
): string[] {
  const cellCount = labelWidth + 64 <= width ? 64 : 32;
  const slotsInCell = SLOT_COUNT / cellCount;
  const signOfId = (id = ''): string => signs.signOf.get(id) ?? '.';
  const owners = slotOwners(topology).map((owner) => signOfId(owner?.id));
  const now = cellsOf(owners, slotsInCell);
  for (const { target, slots } of moves)
    for (const { first, last } of slots) owners.fill(signOfId(target.id), first, last + 1);
  const later = cellsOf(owners, slotsInCell);
  // A range that is too small to take over a cell would otherwise not show.
  const unseen = moves.flatMap(({ target, slots }) =>
    slots.flatMap(({ first, last }) => {
      const [from, to] = [Math.floor(first / slotsInCell), Math.floor(last / slotsInCell)];
      const isSeen = (sign: string, at: number): boolean =>
        sign === signOfId(target.id) && now[from + at] !== sign;
      return later.slice(from, to + 1).some(isSeen) ? [] : from;
    }),
  );
  const marked = later.map((sign, cell) => (unseen.includes(cell) && sign === now[cell] ? smallMove : sign));
  const line = (label: string, cells: readonly string[]): string =>
    paint('dim', `  ${label}`.padEnd(labelWidth)) +
    cells.join('').replace(/(.)\1*/g, (run, sign: string) => {
      const colour = signs.colourOf.get(sign);
      return colour === undefined ? run : paint(colour, run);
    });
  const legend = `${' '.repeat(labelWidth)}${smallMove} some of its ${slotsInCell} slots move`;
  return [
    line('now', now),
    line('then', marked),
    ...(marked.includes(smallMove) ? [paint('dim', legend)] : []),
  ];
}

/** Each cell gets the sign of the master that has most of its slots. */
function cellsOf(owners: readonly string[], slotsInCell: number): string[] {
  return Array.from({ length: SLOT_COUNT / slotsInCell }, (_, cell) => {
    const bySign = groupBy(owners.slice(cell * slotsInCell, (cell + 1) * slotsInCell), (sign) => sign);
    return minBy([...bySign.values()], ({ length }) => -length)?.[0] ?? '.';
  });
}

/**
 * Draws the slot map: all 16384 slots in a few lines, with a letter for each master and signs for unassigned and open
 * slots.
 */

import { type ClusterNode, slotHolders, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Colour, Paint } from './style.ts';

const lineCount = 16;
const cellsInLine = 64;
/** Characters in the whole map. */
export const mapCells = lineCount * cellsInLine;
const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';
const colours: readonly Colour[] = ['cyan', 'magenta', 'yellow', 'green', 'blue', 'red'];

const uncovered = '.';
const mixed = '+';
const open = '!';

/** The letter of each master and the colour of each character in a map. */
export interface MapSigns {
  readonly signOf: ReadonlyMap<string, string>;
  readonly colourOf: ReadonlyMap<string, Colour>;
}

/** Assigns letters in the order of the IDs. */
export function signsFor(masterIds: readonly string[]): MapSigns {
  const signOf = new Map(masterIds.map((id, index) => [id, letters[index % letters.length] ?? mixed]));
  const colourOf = new Map<string, Colour>([
    [uncovered, 'red'],
    [open, 'red'],
  ]);
  for (const [index, id] of masterIds.entries())
    colourOf.set(signOf.get(id) ?? mixed, colours[index % colours.length] ?? 'cyan');
  return { signOf, colourOf };
}

/** Draws all slots in `cellCount` characters, a divisor of 16384. */
export function slotCells(topology: Topology, { signOf }: MapSigns, cellCount: number): string {
  const slotsInCell = SLOT_COUNT / cellCount;
  const openSlots = new Set(topology.nodes.flatMap(openSlotsOf));
  const owners = slotOwners(topology).map((owner) =>
    owner === undefined ? uncovered : (signOf.get(owner.id) ?? mixed),
  );
  const cellAt = (first: number): string => {
    for (let slot = first; slot < first + slotsInCell; slot++) if (openSlots.has(slot)) return open;
    const signs = new Set(owners.slice(first, first + slotsInCell));
    const [sign = uncovered] = signs;
    return signs.size === 1 ? sign : mixed;
  };
  return Array.from({ length: cellCount }, (_, cell) => cellAt(cell * slotsInCell)).join('');
}

export function slotMapLines(topology: Topology, paint: Paint): Text[] {
  const masters = mastersInMap(topology);
  const signs = signsFor(masters.map(({ id }) => id));
  const painted = (cell: string): string => {
    const colour = signs.colourOf.get(cell);
    return colour === undefined ? cell : paint(colour, cell);
  };
  const lines = mapRows(slotCells(topology, signs, mapCells), painted);
  return [...lines, '', ...legend(topology, masters, signs, painted)];
}

/** Masters with slots, ordered by their first slot. */
export function mastersInMap(topology: Topology): ClusterNode[] {
  const firstSlot = ({ slots }: ClusterNode): number => slots[0]?.first ?? SLOT_COUNT;
  return slotHolders(topology).sort((a, b) => firstSlot(a) - firstSlot(b));
}

/** Splits the cells into lines that begin with the number of their first slot. */
export function mapRows(cells: string | readonly string[], painted: (cell: string) => string): string[] {
  return Array.from({ length: lineCount }, (_, line) => {
    const row = [...cells.slice(line * cellsInLine, (line + 1) * cellsInLine)];
    return `${String((line * SLOT_COUNT) / lineCount).padStart(5)}  ${row.map(painted).join('')}`;
  });
}

function legend(
  topology: Topology,
  masters: readonly ClusterNode[],
  { signOf }: MapSigns,
  painted: (cell: string) => string,
): Text[] {
  const lines = masters.map((node) => {
    const sign = painted(signOf.get(node.id) ?? mixed);
    return say`${sign}  ${mention(node)}  ${counted(node.slotCount, 'slot')}  ${formatRanges(node.slots)}`;
  });
  const missing = slotOwners(topology).filter((owner) => owner === undefined).length;
  if (missing > 0) lines.push(`${painted(uncovered)}  ${counted(missing, 'slot')} without a master`);
  const openCount = new Set(topology.nodes.flatMap(openSlotsOf)).size;
  if (openCount > 0) lines.push(`${painted(open)}  ${counted(openCount, 'slot')} open`);
  const slotsInCell = SLOT_COUNT / mapCells;
  lines.push(`Each character stands for ${slotsInCell} slots, ${mixed} for slots of several masters.`);
  return lines;
}

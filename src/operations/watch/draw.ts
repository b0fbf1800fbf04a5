/**
 * Draws the state of a watch as lines of text for a given width and height. Pure. If space is short, each section
 * first gets its minimum, in this order: nodes, problems, moves, events, slot map, hot slots.
 */

import type { Paint } from '../../cli/style.ts';
import { signsFor, slotCells } from '../../cli/views/slot-map.ts';
import { nodeHead, nodeLines } from './node-rows.ts';
import type { WatchState } from './sampling/state.ts';
import {
  eventLines,
  headLine,
  hotSlotLines,
  mapLines,
  moveLines,
  problemLines,
  sentinelLines,
} from './sections.ts';
import { type Line, render, rowsOf } from './text.ts';

export interface Frame {
  readonly width: number;
  /** Infinity shows everything. */
  readonly height: number;
  /** Number of nodes scrolled past. */
  readonly scroll: number;
  /** Shows the available keys in the last line. */
  readonly isLive: boolean;
}

export interface Drawing {
  readonly lines: readonly string[];
  /** Maximum of `scroll`. */
  readonly maxScroll: number;
}

interface Section {
  readonly lines: number;
  /** Lines reserved before remaining lines are distributed. */
  readonly least: number;
  /** With fewer lines the section is hidden. */
  readonly smallest: number;
}

const maxLinesOfProblem = 2;

export function draw(state: WatchState, { width, height, scroll, isLive }: Frame, paint: Paint): Drawing {
  const { group } = state;
  // The letters of masters refer to the slot map.
  const masters = state.nodes.filter(({ role }) => role === 'master' && group === undefined);
  const signs = signsFor(
    [
      ...masters.filter(({ slotCount }) => slotCount > 0),
      ...masters.filter(({ slotCount }) => slotCount === 0),
    ].map(({ id }) => id),
  );
  const rows = nodeLines(state, signs, width);
  const problems = problemLines(state, width, 1, 0);
  const moves = moveLines(state, signs, width);
  const events = eventLines(state);
  const map =
    group === undefined
      ? mapLines((count) => slotCells(state.topology, signs, count), signs, width)
      : [sentinelLines(group)];
  const hot = hotSlotLines(state, signs);
  const largestMap = map.at(-1) ?? [];
  const room = height - (isLive ? 3 : 2);
  // By importance.
  const given = allot(room, [
    { lines: rows.length, least: Math.max(3, Math.ceil(room / 2)), smallest: 1 },
    { lines: problems.length, least: 4, smallest: 2 },
    { lines: moves.length, least: 4, smallest: 2 },
    { lines: events.length, least: 4, smallest: 2 },
    { lines: largestMap.length, least: 1, smallest: 1 },
    { lines: hot.length, least: 2, smallest: 2 },
  ]);
  const [forNodes = 0, forProblems = 0, forMoves = 0, forEvents = 0, forMap = 0, forHot = 0] = given;
  const unused = room - given.reduce((sum, lines) => sum + lines, 0);
  const fits = (lines: readonly Line[]): boolean =>
    lines.reduce((sum, line) => sum + rowsOf(line, width), 0) - problems.length <= unused;
  // Short of room, the first remedy matters more than the ends of the messages.
  const fuller = [problemLines(state, width, maxLinesOfProblem), problemLines(state, width, 1, 1)];
  const problemsShown =
    fuller.find((lines) => forProblems === problems.length && fits(lines)) ?? problems.slice(0, forProblems);
  const maxScroll = Math.max(0, rows.length - forNodes);
  const first = Math.min(scroll, maxScroll);
  const mapShown = map.findLast(({ length }) => length <= forMap) ?? [];
  const shown: Line[] = [
    headLine(state, width),
    nodeHead(
      state,
      width,
      maxScroll === 0 ? undefined : { first: first + 1, last: first + forNodes, of: rows.length },
    ),
    ...rows.slice(first, first + forNodes),
    ...mapShown,
    ...moves.slice(0, forMoves),
    ...hot.slice(0, forHot),
    ...problemsShown,
    ...events.slice(0, forEvents),
  ];
  if (isLive) {
    for (let used = shown.reduce((sum, line) => sum + rowsOf(line, width), 0); used < height - 1; used++)
      shown.push([]);
    shown.push([['dim', maxScroll === 0 ? 'q: quit' : 'q: quit   ↑ ↓: scroll the nodes']]);
  }
  return { lines: shown.slice(0, height).map((line) => render(line, width, paint)), maxScroll };
}

/** Number of lines for each section: first the reserved ones, then the rest, in order. */
function allot(room: number, sections: readonly Section[]): number[] {
  let left = Math.max(0, room);
  const given = sections.map(({ lines, least, smallest }) => {
    const lot = Math.min(lines, least, left);
    if (lot < smallest) return 0;
    left -= lot;
    return lot;
  });
  return sections.map(({ lines }, index) => {
    const has = given[index] ?? 0;
    const more = has === 0 ? 0 : Math.min(left, lines - has);
    left -= more;
    return has + more;
  });
}

/** Draws the sections around the table of nodes: summary, slot map, moves, hot slots and events. */

import stringWidth from 'fast-string-width';
import { rootFindings } from '../../cli/views/advice.ts';
import { cpuText, trafficText } from '../../cli/views/load-text.ts';
import type { MapSigns } from '../../cli/views/slot-map.ts';
import { cutName } from '../../cli/views/terminal/columns.ts';
import { nameOfId, nodeById, slotOwners } from '../../cluster/model/topology.ts';
import { byteCount } from '../../core/byte-count.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { plainText } from '../../core/render.ts';
import type { RunningJob } from '../../plan/job-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type Group, namesOf } from '../../sentinel/group.ts';
import type { MoveState } from './sampling/moves.ts';
import type { WatchState } from './sampling/state.ts';
import { type Line, type Naming, type Piece, padEnd, padStart, short, timeOfDay, wrap } from './text.ts';

const widestEndOfMove = 24;

export function headLine(state: WatchState, width: number): Line {
  // Skip masters that were replaced and are down: nodes list them until they return.
  const listed = state.nodes.filter(
    ({ role, silence, slotCount }) => role === 'master' && (silence === undefined || slotCount > 0),
  );
  // Just after a failover, the promoted replica and its master both answer as masters.
  const replaced = new Set(listed.map(({ id }) => nodeById(state.topology, id)?.masterId));
  const masters = listed.filter(({ id }) => !replaced.has(id));
  const errors = rootFindings(state.findings).filter(({ severity }) => severity === 'error').length;
  const mark: Piece = errors === 0 ? ['green', 'ok'] : ['red', counted(errors, 'error')];
  const text = [
    '',
    counted(state.nodes.length, 'node'),
    counted(masters.length, 'master'),
    `${short(sumOf(masters, ({ size }) => size?.keys ?? 0))} keys`,
    byteCount(sumOf(masters, ({ size }) => size?.memoryBytes ?? 0)),
    `${short(sumOf(masters, ({ opsPerSecond }) => opsPerSecond ?? 0))} ops/s`,
  ].join('  ');
  const time = timeOfDay(state.unixMs);
  const used = stringWidth(mark[1]) + stringWidth(text) + stringWidth(time);
  return [mark, ['bold', text], ' '.repeat(Math.max(2, width - used)), ['dim', time]];
}

/** Slot maps of 1, 2 and 4 lines, to choose from by available space. */
export function mapLines(cells: (count: number) => string, signs: MapSigns, width: number): Line[][] {
  const inLine = width >= 135 ? 128 : width >= 71 ? 64 : 32;
  return [1, 2, 4].map((count) => {
    const all = cells(count * inLine);
    return Array.from({ length: count }, (_, line) => {
      const row = all.slice(line * inLine, (line + 1) * inLine);
      const runs = [...row.matchAll(/(.)\1*/g)].map(([run, sign = '']): Piece => {
        const colour = signs.colourOf.get(sign);
        return colour === undefined ? run : [colour, run];
      });
      return [['dim', padEnd(line === 0 ? 'slots' : '', 7)], ...runs];
    });
  });
}

const meanings = [
  ['+', 'several masters'],
  ['!', 'open slot'],
] as const;

/** Explains those signs of a drawn map that stand for no master. Empty if it has none. */
export function mapLegend(map: readonly Line[]): string {
  const drawn = map.flat().map((piece) => (typeof piece === 'string' ? piece : piece[1]));
  return meanings
    .filter(([sign]) => drawn.some((run) => run.includes(sign)))
    .map((meaning) => meaning.join(' '))
    .join(', ');
}

export function sentinelLines({ sentinels }: Group): Line[] {
  const silent = sentinels.filter(({ view }) => view === undefined);
  const answering = sentinels.length - silent.length;
  return [
    [
      ['dim', 'sentinels  '],
      `${answering} of ${sentinels.length} ${answering === 1 ? 'answers' : 'answer'}`,
      ...(silent.length === 0 ? [] : [['red', `  no answer: ${plainText(namesOf(silent))}`] as const]),
    ],
  ];
}

/** Without `withNames`, masters have only their letters from the table of nodes. */
export function moveLines(
  state: WatchState,
  { signOf }: MapSigns,
  withNames: boolean,
  named: Naming,
): Line[] {
  if (state.moves.length + state.jobs.length === 0) return [];
  const name = (id: string): string => {
    const sign = signOf.get(id);
    const shown = cutName(plainText(named(mention(nameOfId(state.topology, id)))), widestEndOfMove);
    return sign === undefined ? shown : withNames ? `${sign} ${shown}` : sign;
  };
  return [
    [...title('moves'), ...timeOfMoves(state)],
    ...state.jobs.map((job): Line => [['cyan', `trib ${job.operation}`], `  ${progressOfJob(job)}`]),
    ...state.moves.map(
      (move): Line => [['cyan', `${name(move.sourceId)} -> ${name(move.targetId)}`], `  ${progressOf(move)}`],
    ),
  ];
}

/** The time of the slowest move. A job has the better estimate, because it knows the slots that it has yet to begin. */
function timeOfMoves({ jobs, moves }: WatchState): Line {
  const running = moves.filter(({ slots, isStalled }) => slots > 0 && !isStalled);
  const seconds = running.flatMap(({ secondsLeft }) => secondsLeft ?? []);
  if (seconds.length === 0 || jobs.some(({ slots }) => slots.total > 0)) return [];
  return [`  ${roughly(1000 * Math.ceil(Math.max(...seconds)))} left for the slots in progress`];
}

function progressOfJob({ slots, keys, keysPerSecond, limits, givesWayOn, host, pid }: RunningJob): string {
  const left =
    keys.total === null || keysPerSecond === 0 ? undefined : (keys.total - keys.done) / keysPerSecond;
  return [
    `${slots.done} of ${counted(slots.total, 'slot')}`,
    keys.total === null ? `${short(keys.done)} keys` : `${short(keys.done)} of ${short(keys.total)} keys`,
    ...(left === undefined || limits.paused ? [] : [`${roughly(1000 * Math.ceil(left))} left`]),
    limits.paused ? 'paused' : `${short(keysPerSecond)} keys/s`,
    ...(givesWayOn.length === 0 || limits.paused ? [] : ['throttled']),
    ...(limits.keysPerSecond === null ? [] : [`at most ${short(limits.keysPerSecond)} keys/s`]),
    `process ${pid} on ${host}`,
  ].join(', ');
}

function progressOf(move: MoveState): string {
  const parts = [
    ...(move.slotsMoved > 0 ? [`${move.slotsMoved} moved`] : []),
    ...(move.slots > 0 ? [`${move.slots} ${move.by === 'migrate' ? 'open' : 'migrating'}`] : []),
    ...(move.slots > 0 && move.keysLeft !== undefined ? [`${short(move.keysLeft)} keys left`] : []),
  ];
  if (move.isStalled) return [...parts, 'stalled: see trib check'].join(', ');
  if (move.keysPerSecond > 0) parts.push(`${short(move.keysPerSecond)} keys/s`);
  return parts.join(', ');
}

export function hotSlotLines({ hotSlots = [], topology }: WatchState, { signOf }: MapSigns): Line[] {
  if (hotSlots.length === 0) return [];
  const owners = slotOwners(topology);
  return [
    title('hottest slots'),
    ...hotSlots.map(({ slot, cpu, network }): Line => {
      const owner = owners[slot];
      const sign = owner === undefined ? '.' : (signOf.get(owner.id) ?? ' ');
      return [`${padStart(String(slot), 5)}  ${sign}  ${cpuText(cpu)}, ${trafficText(network)}`];
    }),
  ];
}

/** Newest first. */
export function eventLines({ events }: WatchState, named: Naming, width: number): Line[] {
  if (events.length === 0) return [];
  return [
    title('events'),
    ...events.toReversed().flatMap(({ unixMs, message }) => {
      const [time, text] = [`${timeOfDay(unixMs)}  `, plainText(named(message))];
      // Two long names do not fit into one row.
      const rows = text === plainText(message) ? [text] : wrap(text, width - time.length, 2);
      return rows.map((row, at): Line => [['dim', padEnd(at === 0 ? time : '', time.length)], row]);
    }),
  ];
}

function title(text: string): Line {
  return [['dim', text]];
}

/**
 * Output of `trib rebalance`; pipes get redis-cli's lines: one line for each pair of masters, and a # for each slot. Pairs
 * move in parallel but are shown one after another.
 */

import { cpuText, trafficText } from '../../cli/views/load-text.ts';
import type { MasterColumn, Output, Preview } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { countSlots, inOrder, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { byteCount } from '../../core/byte-count.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { shortList, span } from '../../core/short-list.ts';
import { say, type Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import {
  type MoveSlots,
  nameOfRef,
  type Plan,
  type PlannedShare,
  type RebalancePlan,
} from '../../plan/plan.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { formatAddress, mention, sameAddress } from '../../protocol/text/addresses.ts';

/** With more masters, a terminal names only those that change most. */
const maxRows = 10;
const namedRows = 5;
/** More notes of one kind are shown as one. */
const maxNotes = 3;

export const output: Output<RebalancePlan> = {
  countsMoves: true,
  pipe: {
    planned,
    stepStarted: () => [],
    progress: () => new RebalanceProgress().textOf,
    checksQuietly: true,
  },
  terminal: { preview, ending: (event) => `Moved ${movedText(event)} in` },
};

function planned(plan: Plan, topology: Topology): Text[] {
  if (plan.operation !== 'rebalance') return [];
  const notes = [...leftOut(plan, topology).map(leftOutText), ...offLines(plan)].map(
    (line) => say`[NOTE] ${line}`,
  );
  if (plan.steps.length === 0) return [nothingToDo(plan), ...notes];
  const weight = plan.shares.reduce((sum, share) => sum + share.weight, 0);
  return [
    `>>> Rebalancing across ${plan.shares.length} nodes. Total weight = ${weight.toFixed(2)}`,
    ...(plan.by !== 'slots' ? plan.shares.map((share) => shareLine(share, plan)) : []),
    ...notes,
  ];
}

function nothingToDo({ shares, thresholdPercent }: RebalancePlan): string {
  const within = `within the ${thresholdPercent.toFixed(2)}% threshold.`;
  return shares.some(({ isOff }) => isOff)
    ? `*** No move would bring all nodes ${within}`
    : `*** No rebalancing needed! All nodes are ${within}`;
}

function shareLine({ node, before, after }: PlannedShare, { by }: RebalancePlan): string {
  return `    ${formatAddress(node.address)}: ${amount(before, by)} -> ${amount(after, by)}`;
}

function offLines({ shares, by }: RebalancePlan): Text[] {
  return shares
    .filter(({ isOff }) => isOff)
    .map(
      ({ node, after }) =>
        say`${mention(node.address)} stays at ${amount(after, by)}, outside the threshold: a slot cannot be divided.`,
    );
}

/** The masters without slots that get none. */
function leftOut({ shares }: RebalancePlan, topology: Topology): string[] {
  return inOrder(topology)
    .filter(
      ({ id, role, view }) =>
        role === 'master' && view !== undefined && !shares.some(({ node }) => node.id === id),
    )
    .map(nameOfNode);
}

function leftOutText(name: string): Text {
  return say`${mention(name)} has no slots and gets none without --use-empty-masters.`;
}

function amount(value: number, by: RebalancePlan['by']): string {
  if (by === 'cpu') return cpuText(value);
  if (by === 'network') return trafficText(value);
  if (by !== 'memory') return `${Math.round(value)} ${by}`;
  return value < 10_000 ? `${Math.round(value)} bytes` : `${(value / 1_000_000).toFixed(2)} MB`;
}

function headLine({ source, target, slots }: MoveSlots): string {
  return `Moving ${countSlots(slots)} slots from ${formatAddress(source.address)} to ${formatAddress(target.address)}`;
}

interface Pair {
  readonly move: MoveSlots;
  moved: number;
}

/** Text that grows while slots move. */
class RebalanceProgress {
  #pairs: Pair[] = [];
  /** Index of the pair whose line is open. */
  #current = 0;
  #begun = false;

  readonly textOf = (event: TribEvent): string => {
    switch (event.type) {
      case 'planned':
        this.#pairs = stepsOf(event.plan.steps, 'move-slots').map((move) => ({ move, moved: 0 }));
        return '';
      case 'step-started':
        return event.step.kind === 'move-slots' && event.index < event.count ? this.#begin() : '';
      case 'slot-moved':
        return this.#slotMoved(event);
      case 'interrupted':
        return this.#rest(({ moved }) => moved);
      case 'finished':
        return event.outcome === 'planned' ? this.#rest(({ move }) => countSlots(move.slots)) : '';
      default:
        return '';
    }
  };

  #begin(): string {
    if (this.#begun) return '';
    this.#begun = true;
    return this.#head();
  }

  #head(): string {
    const pair = this.#pairs[this.#current];
    return pair === undefined ? '' : `${headLine(pair.move)}\n${'#'.repeat(pair.moved)}`;
  }

  #slotMoved({ source, target }: TribEvent & { type: 'slot-moved' }): string {
    const index = this.#pairs.findIndex(
      ({ move }) => sameAddress(move.source.address, source) && sameAddress(move.target.address, target),
    );
    const pair = this.#pairs[index];
    if (pair === undefined) return '';
    pair.moved++;
    if (index !== this.#current) return '';
    let text = '#';
    for (let shown = pair; shown.moved === countSlots(shown.move.slots);) {
      text += '\n';
      this.#current++;
      const next = this.#pairs[this.#current];
      if (next === undefined) break;
      text += this.#head();
      shown = next;
    }
    return text;
  }

  /** Lines of the pairs not shown yet, with `slotsOf` signs each. */
  #rest(slotsOf: (pair: Pair) => number): string {
    const hidden = this.#pairs.slice(this.#begun ? this.#current + 1 : 0).filter((pair) => slotsOf(pair) > 0);
    if (hidden.length === 0) return '';
    const lines = hidden.map((pair) => `${headLine(pair.move)}\n${'#'.repeat(slotsOf(pair))}\n`);
    return `${this.#begun ? '\n' : ''}${lines.join('')}`;
  }
}

function previewNotes(plan: RebalancePlan, topology: Topology): Text[] {
  const off = plan.shares.filter(({ isOff }) => isOff).map(({ node }) => nameOfRef(node));
  const outside = `outside the threshold of ${plan.thresholdPercent}%: a slot cannot be divided.`;
  const empty = leftOut(plan, topology);
  return [
    ...(off.length > maxNotes
      ? [say`${shortList(off.map(mention))} stay ${outside}`]
      : off.map((name) => say`${mention(name)} stays ${outside}`)),
    ...(empty.length > maxNotes
      ? [say`${shortList(empty.map(mention))} have no slots and get none without --use-empty-masters.`]
      : empty.map(leftOutText)),
  ];
}

type Row = readonly [PlannedShare, ...PlannedShare[]];

function distanceOf({ before, after }: PlannedShare): number {
  return Math.abs(after - before);
}

function signOf({ before, after }: PlannedShare): string {
  if (Math.round(after - before) === 0) return '';
  return after > before ? '+' : '-';
}

/** Masters without a row of their own are grouped into those that gain, lose and stay. One that is emptied is always named. */
function rowsOf(shares: readonly PlannedShare[]): Row[] {
  if (shares.length <= maxRows) return shares.map((share) => [share]);
  const sorted = shares.toSorted((a, b) => distanceOf(b) - distanceOf(a));
  const named = sorted.filter(
    (share, index) => share.weight === 0 || (index < namedRows && signOf(share) !== ''),
  );
  const others = sorted.filter((share) => !named.includes(share));
  return [...named.map((share): Row => [share]), ...groupBy(others, signOf).values()];
}

function preview(plan: RebalancePlan, topology: Topology): Preview {
  const { by, shares, thresholdPercent } = plan;
  const notes = previewNotes(plan, topology);
  const count = countMovedSlots(plan);
  if (count === 0) {
    const off = shares.some(({ isOff }) => isOff);
    const heading = off
      ? 'No move would bring the masters closer to their share'
      : `Nothing to rebalance: all masters are within ${thresholdPercent}% of their share`;
    return { heading, notes };
  }
  const size = (value: number): string => (by === 'memory' ? byteCount(value) : String(Math.round(value)));
  const rows = rowsOf(shares);
  const cells = (field: 'before' | 'after' | 'weight', format = size): string[] =>
    rows.map((row) =>
      span(
        row.map((share) => share[field]),
        format,
      ),
    );
  const change = (row: Row): string => {
    const sign = signOf(row[0]);
    return sign && span(row.map(distanceOf), (distance) => sign + size(distance));
  };
  const weighted = shares.some(({ weight }) => weight !== 1);
  const title = `Rebalance ${counted(shares.length, 'master')} by ${by}`;
  const detail = (head: string, field: 'before' | 'after' | 'weight', format = size): MasterColumn => ({
    head,
    align: 'right',
    cellOf(ids) {
      const values = shares.flatMap((share) => (ids.includes(share.node.id) ? share[field] : []));
      return values.length === 0 ? '' : span(values, format);
    },
  });
  return {
    heading: `${title}: ${counted(count, 'slot')} to move`,
    beforeAndAfter: {
      heading: (slots) => `${title}: move ${slots}`,
      details: [
        ...(weighted ? [detail('weight', 'weight', String)] : []),
        ...(by === 'slots' ? [] : [detail(`${by} now`, 'before'), detail('then', 'after')]),
      ],
    },
    table: [
      {
        head: 'master',
        cells: rows.map((row) => (row.length === 1 ? mention(row[0].node) : counted(row.length, 'other'))),
      },
      {
        head: 'weight',
        cells: cells('weight', (weight) => (weighted ? String(weight) : '')),
        align: 'right',
      },
      { head: 'now', cells: cells('before'), align: 'right' },
      { head: 'then', cells: cells('after'), align: 'right' },
      {
        head: '',
        cells: rows.map(change),
        spare: 1,
        align: 'right',
        colour: (cell) => (cell.startsWith('+') ? 'green' : 'yellow'),
      },
    ],
    notes,
  };
}

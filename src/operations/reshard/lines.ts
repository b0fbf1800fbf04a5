/** Output of `trib reshard`; pipes get redis-cli's lines. */

import { nodeLines } from '../../cli/views/node-lines.ts';
import type { Output, Preview } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { shortRanges } from '../../cli/views/terminal/text.ts';
import { countSlots, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { type MoveSlots, nameOfRef, type Plan, type ReshardPlan } from '../../plan/plan.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { fewerSlots } from './plan.ts';

export const output: Output<ReshardPlan> = {
  pipe: { planned, stepStarted: () => [] },
  terminal: { preview, ending: (event) => `Moved ${movedText(event)} in` },
  countsMoves: true,
};

/** More rows would push the heading off the screen. */
const maxSources = 10;
const nothingToMove = 'The target has these slots already';

/** Includes a line for each slot. */
function planned(plan: Plan, topology: Topology): string[] {
  const moves = stepsOf(plan.steps, 'move-slots');
  const describe = (id: string): string[] => {
    const node = nodeById(topology, id);
    return node === undefined ? [] : nodeLines(node, topology, '    ');
  };
  const [first] = moves;
  if (first === undefined) return [`[OK] ${nothingToMove}.`];
  const inPlan = countMovedSlots(plan);
  const wanted = plan.operation === 'reshard' ? plan.slots : inPlan;
  return [
    '',
    `Ready to move ${wanted} slots.`,
    '  Source nodes:',
    ...moves.flatMap(({ source }) => describe(source.id)),
    '  Destination node:',
    ...describe(first.target.id),
    '  Resharding plan:',
    ...moves.flatMap(slotLines),
    ...(inPlan >= wanted ? [] : [`  The sources can give only ${counted(inPlan, 'slot')} in proportion.`]),
  ];
}

function slotLines({ source, slots }: MoveSlots): string[] {
  return [...SlotSet.fromRanges(slots)].map((slot) => `    Moving slot ${slot} from ${source.id}`);
}

function preview(plan: ReshardPlan): Preview {
  if (plan.steps.length === 0) return { heading: nothingToMove };
  const moves = stepsOf(plan.steps, 'move-slots');
  const count = countMovedSlots(plan);
  const all = moves.map(({ source, slots }) => ({ from: nameOfRef(source), slots }));
  const others = all.length > maxSources ? all.splice(maxSources / 2) : [];
  const rows =
    others.length === 0
      ? all
      : [...all, { from: `${others.length} others`, slots: others.flatMap(({ slots }) => slots) }];
  const fewer = fewerSlots(plan);
  const heading = (slots: string): Text =>
    say`Move ${slots}${moves[0] ? say` to ${mention(moves[0].target)}` : ''}`;
  return {
    heading: heading(counted(count, 'slot')),
    beforeAndAfter: { heading },
    table: [
      { head: 'from', cells: rows.map(({ from }) => mention(from)) },
      { head: 'slots', cells: rows.map(({ slots }) => String(countSlots(slots))), align: 'right' },
      {
        head: '',
        cells: rows.map(({ slots }) => shortRanges(slots, moves.length > maxSources ? 1 : 4)),
        spare: 1,
      },
    ],
    warnings: fewer === undefined ? [] : [fewer],
  };
}

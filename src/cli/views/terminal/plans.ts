/** Shows a plan on a terminal: a heading, followed by the changes in aligned columns. */

import { countSlots } from '../../../cluster/model/topology.ts';
import { sumOf } from '../../../core/collections.ts';
import { counted } from '../../../core/counted.ts';
import { type Reader, withFlagsOf } from '../../../core/render.ts';
import { capital } from '../../../core/sentence.ts';
import { shortList } from '../../../core/short-list.ts';
import { say, type Text } from '../../../core/text.ts';
import { describeStep, nameOfRef, type Step } from '../../../plan/plan.ts';
import { countMovedSlots } from '../../../plan/slots-of-plan.ts';
import { stepsOf } from '../../../plan/steps/kinds.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import { hasOwnScreens, type Session } from '../../session.ts';
import { shortenLists } from '../long-lists.ts';
import type { EventOf, Preview } from '../output.ts';
import { keysOf, timeOf } from '../safety-notes.ts';
import { beforeAndAfter } from './before-and-after.ts';
import { columns } from './columns.ts';
import { notice, paragraph } from './text.ts';

/** Steps that only prepare others or wait. Hidden, since they need no decision. */
const quietSteps: ReadonlySet<Step['kind']> = new Set<Step['kind']>([
  'set-config-epoch',
  'wait-joined',
  'wait-agreement',
  'wait-serving',
  'wait-replica-sync',
  'replica-failover',
  'replica-migration',
  'copy-functions',
]);

const maxMovesShown = 8;

type Planned = Pick<EventOf<'planned'>, 'plan' | 'topology' | 'cost'>;

/** A plan as its parts are shown. */
interface Layout {
  readonly heading: Text;
  readonly changes: readonly Text[];
  readonly table: readonly string[];
  readonly notes?: readonly string[];
}

/** Gives the flags in the notes and warnings of a plan the names that the reader has to type. */
export function previewFor(reader: Reader, preview: Preview): Preview {
  const { notes = [], warnings = [] } = preview;
  const adapted = (text: Text): Text => withFlagsOf(reader, text);
  return { ...preview, notes: notes.map(adapted), warnings: warnings.map(adapted) };
}

export function planLines(planned: Planned, preview: Preview, session: Session): string[] {
  const { warnings = [] } = preview;
  const { heading, changes, table, notes = preview.notes ?? [] } = layoutOf(planned, preview, session);
  const bullet = { sign: session.paint('dim', session.signs.note), indent: 2 };
  const sections = [
    changes.flatMap((text) => paragraph(text, session, bullet)),
    table,
    warnings.flatMap((text) => notice('warning', text, session, 2)),
    notes.flatMap((text) => notice('note', text, session, 2)),
  ];
  return [
    ...paragraph(heading, session, { colour: 'bold' }),
    ...sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])),
    ...(planned.plan.steps.length === 0 ? [] : ['']),
  ];
}

/** True if the lines of the plan state its cost, so that no note has to. */
export function showsBeforeAndAfter({ plan }: Planned, preview: Preview, session: Session): boolean {
  return preview.beforeAndAfter !== undefined && hasOwnScreens(session) && countMovedSlots(plan) > 0;
}

function layoutOf(planned: Planned, preview: Preview, session: Session): Layout {
  const { plan, topology, cost } = planned;
  const steps = preview.steps === undefined ? [] : plan.steps.filter(({ kind }) => !quietSteps.has(kind));
  if (preview.beforeAndAfter !== undefined && showsBeforeAndAfter(planned, preview, session)) {
    const { heading, changes = [] } = preview.beforeAndAfter;
    const { notes = [] } = preview;
    const keys = cost?.of === 'move' && cost.keys > 0 ? ` with ${keysOf(cost)}` : '';
    return {
      heading: say`${heading(`${counted(countMovedSlots(plan), 'slot')}${keys}`)}${keys && timeOf(cost)}`,
      changes: [...changes, ...stepTexts(steps.filter(({ kind }) => kind !== 'move-slots')), ...notes],
      notes: [],
      table: beforeAndAfter(plan, topology, preview.beforeAndAfter, session),
    };
  }
  const table = preview.table === undefined ? [] : columns(preview.table, session);
  const only = preview.steps === 'if-several' && steps.length === 1 ? steps[0] : undefined;
  return only === undefined
    ? { heading: preview.heading, changes: stepTexts(steps), table }
    : { heading: capital(stepText(only)), changes: [], table };
}

/** Many moves in a row are shown as one. Every other step keeps its line and its place. */
function stepTexts(steps: readonly Step[]): Text[] {
  const runs: Step[][] = [];
  for (const step of steps) {
    const last = runs.at(-1);
    if (step.kind === 'move-slots' && last?.[0]?.kind === 'move-slots') last.push(step);
    else runs.push([step]);
  }
  return runs.flatMap((run) => {
    if (run.length <= maxMovesShown) return run.map(stepText);
    const moves = stepsOf(run, 'move-slots');
    const names = (end: 'source' | 'target'): Text =>
      shortList(Array.from(new Set(moves.map((move) => nameOfRef(move[end]))), mention));
    const count = sumOf(moves, ({ slots }) => countSlots(slots));
    return say`move ${counted(count, 'slot')} from ${names('source')} to ${names('target')}`;
  });
}

export function stepText(step: Step): Text {
  switch (step.kind) {
    case 'move-slots':
      return say`move ${counted(countSlots(step.slots), 'slot')} from ${mention(step.source)} to ${mention(step.target)}`;
    case 'join':
      return say`add ${mention(step.node)} to the cluster`;
    case 'failover':
      return say`promote ${mention(step.replica)}, replica of ${mention(step.master)}`;
    case 'take-over':
      return say`copy the data of ${mention(step.master)} to ${mention(step.node)} and promote it`;
    case 'forget':
      return say`remove ${mention(step.name)} from the cluster`;
    default:
      return shortenLists(describeStep(step), undefined);
  }
}

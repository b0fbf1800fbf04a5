/** Output of `trib delete-keys`. */

import { textWithAccess } from '../../cli/access/advised-access.ts';
import type { Session } from '../../cli/session.ts';
import { marked } from '../../cli/views/marks.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { keyLines } from '../../core/key-lines.ts';
import { capital } from '../../core/sentence.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { describeStep, type Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';

export const output: Output = {
  pipe: {
    planned: (plan) => [say`${headingOf(plan)}, such as:`, ...keyLines(examplesOf(plan))],
    stepStarted: () => [],
    on: { 'deletion-ended': endLines },
  },
  terminal: {
    preview: (plan) => ({ heading: headingOf(plan), table: [{ head: 'EXAMPLES', cells: examplesOf(plan) }] }),
    on: { 'deletion-ended': endLines },
  },
  stop: {
    from: 'step-started',
    stopping: 'Finishing the keys in progress.\nPress Ctrl-C again to exit at once.',
    stopped: 'Stopped. Matching keys may be left.',
  },
  countsMoves: true,
  alwaysAsks: true,
};

function headingOf({ steps }: Plan): Text {
  return capital(joinText(steps.map(describeStep), ', '));
}

function examplesOf({ steps }: Plan): string[] {
  return stepsOf(steps, 'delete-keys').flatMap(({ examples }) => examples);
}

function endLines({ deleted, isExact, isComplete }: EventOf<'deletion-ended'>, session: Session): Text[] {
  const text = `Deleted ${isExact ? '' : 'about '}${counted(deleted, 'key')}${isComplete ? '' : ' so far'}.`;
  const doubt = isExact ? '' : ' The number is not exact, because a master changed or did not answer.';
  return [
    marked(isComplete ? 'done' : 'note', text + doubt, session),
    ...(isComplete
      ? []
      : [
          marked(
            'note',
            say`If the rest must stay, drop the plans of this cluster: ${textWithAccess(advice`trib resume --forget`, session.sides)}`,
            session,
          ),
        ]),
  ];
}

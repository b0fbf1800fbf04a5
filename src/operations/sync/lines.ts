/** Output of `trib sync`. */

import type { Session } from '../../cli/session.ts';
import { marked } from '../../cli/views/marks.ts';
import type { EventLines, EventOf, Output } from '../../cli/views/output.ts';
import { syncText } from '../../cli/views/progress-text.ts';
import { counted } from '../../core/counted.ts';
import { SOURCE_PASSWORD } from '../../core/password-variables.ts';
import type { Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';

/** A pipe gets a line for each phase, and every 20th progress report, which is one in 5 s. */
const reportsPerLine = 20;

const on: EventLines = {
  synced: resultLines,
  'source-released': ({ nodes }, session) => [
    marked(
      'done',
      nodes === 0 ? 'No cutover has locked the source.' : 'The source accepts writes again.',
      session,
    ),
  ],
};

export const output: Output = {
  stop: {
    from: 'planned',
    stopping: 'Stopping the sync.\nPress Ctrl-C again to exit at once.',
    stopped: 'Stopped. If a cutover has locked the source, --release unlocks it.',
    repeat: {
      whatIsLeft: 'This command has stopped, and copies no further changes.',
      how: ({ steps }) =>
        stepsOf(steps, 'sync-keys').some(({ replaceTarget }) => replaceTarget)
          ? 'To continue, run the same command again. Leave out --replace-target, or it gives up what others write until then.'
          : 'To continue, run the same command again.',
    },
  },
  pipe: { checksQuietly: true, progress, on },
  terminal: {
    preview: ({ standalone }) => ({
      heading: `Sync the ${standalone ? 'server' : 'cluster'}`,
      steps: 'if-several',
    }),
    on,
  },
};

function progress(): (event: TribEvent) => string {
  let [phase, reports] = ['copying', 1];
  return (event) => {
    if (event.type !== 'sync-progress') return '';
    if (event.phase !== phase) [phase, reports] = [event.phase, 0];
    return reports++ % reportsPerLine === 0 ? `${syncText(event).join(', ')}\n` : '';
  };
}

function resultLines(result: EventOf<'synced'>, session: Session): Text[] {
  const { written, deleted, unfollowed, handedOver, cutover } = result;
  const ok = (text: string): Text => marked('done', text, session);
  const counts = `${counted(written, 'key')} copied, ${deleted} deleted`;
  if (unfollowed) return [ok(`The scan of the source has ended: ${counts}.`)];
  if (handedOver)
    return [
      ok(`A sync with --cutover has taken over from this one: ${counts}.`),
      'Keep your applications on the source until it reports that the cutover is complete.',
    ];
  if (cutover === null) return [ok(`The target has caught up: ${counts}.`)];
  const { stoppedMs, release = 'trib sync --from HOST:PORT --release' } = cutover;
  return [
    ok(
      stoppedMs === null
        ? 'The cutover was complete already.'
        : `The cutover is complete: ${counts}. Writes waited ${stoppedMs} ms.`,
    ),
    'The source refuses writes. Point your applications at the target.',
    `To let the source accept writes again${session.sides.source?.password === undefined ? '' : `, set ${SOURCE_PASSWORD} and run`}:`,
    `  ${release}`,
  ];
}

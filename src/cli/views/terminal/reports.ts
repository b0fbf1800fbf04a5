/** Shows notes, replies and results on a terminal. */

import { advice } from '../../../core/advice.ts';
import { say, type Text } from '../../../core/text.ts';
import type { Finished, TribEvent } from '../../../events/events.ts';
import type { Plan } from '../../../plan/plan.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import { textWithAccess } from '../../access/advised-access.ts';
import type { Session } from '../../session.ts';
import type { Output, Settled } from '../output.ts';
import { withShortNames } from '../shown-names.ts';
import { duration, notice } from './text.ts';

export function reportLines(event: TribEvent, session: Session): string[] {
  if (event.type === 'note') return notice(event.severity, event.message, session);
  if (event.type === 'replied') return replyLines(event, session);
  if (event.type !== 'plan-saved') return [];
  return notice(
    'note',
    say`Saved the plan to ${event.file}. To run it: ${textWithAccess(advice`trib apply ${event.file}`, session.sides)}`,
    session,
  );
}

export function endingOf(output: Output, event: Finished, plan?: Plan, settled?: Settled): Text | undefined {
  const text = output.terminal?.ending?.(event, plan?.steps ?? [], settled);
  return text && say`${text} ${duration(event.tookMs)}`;
}

/** Shows a single line next to the address, and several lines below it. */
function replyLines(
  { node, ok, reply }: TribEvent & { type: 'replied' },
  { paint, names }: Session,
): string[] {
  const lines = replyText(reply).split('\n');
  const painted = lines.map((line) => (ok ? line : paint('red', line)));
  const name = paint('bold', withShortNames(mention(node), names));
  return lines.length === 1 ? [`${name}  ${painted[0]}`] : [name, ...painted.map((line) => `  ${line}`)];
}

function replyText(reply: unknown): string {
  if (Array.isArray(reply)) return reply.map(replyText).join('\n');
  return reply === null
    ? '(nil)'
    : String(reply as string)
        .replaceAll('\r\n', '\n')
        .replace(/\n$/, '');
}

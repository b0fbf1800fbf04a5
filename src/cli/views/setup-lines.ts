/** Output that `trib config` and `trib acl` share. */

import type { SetupComparison } from '../../cluster/settings/setup-diff.ts';
import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Session } from '../session.ts';
import { marked } from './marks.ts';
import type { EventLines, StopTexts } from './output.ts';

/** The end of a comparison. `noun`: "setting". */
export function verdictLines(
  { compared, differences, unknown }: SetupComparison<unknown>,
  noun: string,
  session: Session,
): Text[] {
  const lines = unknown.map(({ node, reason }) =>
    marked('warning', say`The ${noun}s of ${mention(node)} are unknown: ${reason}`, session),
  );
  const nodes = counted(compared, 'node');
  const differing = counted(differences.length, `${noun} differs`, `${noun}s differ`);
  if (differences.length > 0) return [...lines, marked('warning', `${differing} among ${nodes}.`, session)];
  if (unknown.length === 0) return [marked('done', `The ${noun}s are the same on ${nodes}.`, session)];
  return compared > 1 ? [...lines, `The other ${nodes} have the same ${noun}s.`] : lines;
}

export const refusalLines: EventLines = {
  replied: ({ reply }, session) => [marked('error', String(reply), session)],
};

export const stop: StopTexts = {
  from: 'step-started',
  stopping: 'Finishing the change.\nPress Ctrl-C again to exit at once; the nodes may then differ.',
  stopped: 'Stopped. The nodes may differ.',
};

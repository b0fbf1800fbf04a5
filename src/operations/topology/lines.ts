/** Lines about differences between a topology file and a cluster. */

import type { Session } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { movedText, stepLines } from '../../cli/views/plan-lines.ts';
import { notice, paragraph } from '../../cli/views/terminal/text.ts';
import type { DifferenceKind } from '../../plan/reports.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { output as create, preview } from '../create/lines.ts';

/** Like a patch: + missing in the cluster, - not in the file, ~ different. */
const signs: Readonly<Record<DifferenceKind, '+' | '-' | '~'>> = {
  missing: '+',
  extra: '-',
  unreachable: '~',
  role: '~',
  master: '~',
  slots: '~',
};
const colours = { '+': 'green', '-': 'red', '~': 'yellow' } as const;

export const diffOutput: Output = { pipe: { event: linesOf }, terminal: { event: terminalLines } };

/** Nodes that are not in a cluster yet get the plan of `trib create`. */
export const output: Output = {
  pipe: { event: linesOf, planned: (plan) => (plan.steps.length === 0 ? [] : stepLines(plan)) },
  terminal: {
    preview: (plan) =>
      plan.operation === 'create'
        ? preview(plan)
        : { heading: 'Change the cluster to match the file', steps: 'always' },
    ending: (event, steps) =>
      event.operation === 'create'
        ? create.terminal?.ending?.(event, steps)
        : `Changed the cluster${event.slots > 0 ? `, moving ${movedText(event)}` : ''} in`,
    event: terminalLines,
    showsRemaining: true,
  },
};

export const createOutput: Output = { ...output, pipe: { ...create.pipe, event: linesOf } };

function linesOf(event: TribEvent, { paint }: Session): string[] {
  if (event.type !== 'compared') return [];
  const notes = event.notes.map((note) => paint('cyan', `[NOTE] ${note}`));
  if (event.differences.length === 0) {
    return [paint('green', '[OK] The cluster matches the topology file.'), ...notes];
  }
  const lines = event.differences.map(({ kind, message }) =>
    paint(colours[signs[kind]], `  ${signs[kind]} ${message}`),
  );
  return [paint('bold', '>>> The cluster differs from the topology file:'), ...lines, ...notes];
}

function terminalLines(event: TribEvent, session: Session): string[] | undefined {
  if (event.type !== 'compared') return undefined;
  const { paint } = session;
  const notes = event.notes.flatMap((text) => notice('note', text, session));
  if (event.differences.length === 0)
    return [`${paint('green', session.signs.done)} The cluster matches the topology file`, ...notes];
  const lines = event.differences.flatMap(({ kind, message }) =>
    paragraph(message, session, { indent: 2, sign: paint(colours[signs[kind]], signs[kind]) }),
  );
  const heading = paint('bold', 'The cluster differs from the topology file');
  return [heading, '', ...lines, ...(notes.length === 0 ? [] : ['', ...notes]), ''];
}

/** Lines about differences between a topology file and a cluster. */

import type { Session } from '../../cli/session.ts';
import { marked } from '../../cli/views/marks.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { notice, paragraph } from '../../cli/views/terminal/text.ts';
import { say, type Text } from '../../core/text.ts';
import type { DifferenceKind } from '../../plan/reports.ts';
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

export const diffOutput: Output = {
  pipe: { on: { compared: linesOf } },
  terminal: { on: { compared: terminalLines } },
};

/** Nodes that are not in a cluster yet get the plan of `trib create`. */
export const output: Output = {
  pipe: { on: { compared: linesOf } },
  terminal: {
    preview: (plan, topology) =>
      plan.operation === 'create'
        ? preview(plan, topology)
        : { heading: 'Change the cluster to match the file', steps: 'always' },
    ending: (event, steps) =>
      event.operation === 'create'
        ? create.terminal?.ending?.(event, steps)
        : `Changed the cluster${event.slots > 0 ? `, moving ${movedText(event)}` : ''} in`,
    on: { compared: terminalLines },
    showsRemaining: true,
  },
};

export const createOutput: Output = { ...output, pipe: { ...create.pipe, on: { compared: linesOf } } };

function linesOf(event: EventOf<'compared'>): Text[] {
  const notes = event.notes.map((note) => say`[NOTE] ${note}`);
  if (event.differences.length === 0) return ['[OK] The cluster matches the topology file.', ...notes];
  const lines = event.differences.map(({ kind, message }) => say`  ${signs[kind]} ${message}`);
  return ['>>> The cluster differs from the topology file:', ...lines, ...notes];
}

function terminalLines(event: EventOf<'compared'>, session: Session): Text[] {
  const { paint } = session;
  const notes = event.notes.flatMap((text) => notice('note', text, session));
  if (event.differences.length === 0)
    return [marked('done', 'The cluster matches the topology file', session), ...notes];
  const lines = event.differences.flatMap(({ kind, message }) =>
    paragraph(message, session, { indent: 2, sign: paint(colours[signs[kind]], signs[kind]) }),
  );
  const heading = paint('bold', 'The cluster differs from the topology file');
  return [heading, '', ...lines, ...(notes.length === 0 ? [] : ['', ...notes]), ''];
}

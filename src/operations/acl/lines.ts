/** Output of `trib acl`. */

import type { EventLines, Output } from '../../cli/views/output.ts';
import { refusalLines, stop, verdictLines } from '../../cli/views/setup-lines.ts';
import { say } from '../../core/text.ts';
import { type CopyUsers, describeChanges } from '../../plan/steps/copy-users.ts';
import { mention } from '../../protocol/text/addresses.ts';

const headings = { role: 'role', other: 'lines that begin with' };

const on: EventLines = {
  'users-compared': (event, session) => [
    ...event.differences.flatMap(({ kind, name, groups, missingOn }) => [
      session.paint('bold', kind === undefined ? name : `${headings[kind]} ${name}`),
      ...groups.map(
        ({ differsIn, nodes }, at) =>
          `  ${at === 0 ? 'present' : `differs in ${differsIn.join(', ')}`}: ${nodes.join(', ')}`,
      ),
      ...(missingOn.length > 0 ? [`  missing: ${missingOn.join(', ')}`] : []),
    ]),
    ...verdictLines(event, event.differences.some(({ kind }) => kind) ? 'ACL line' : 'user', session),
  ],
};

export const diffOutput: Output = { pipe: { on }, terminal: { on }, findings: 'hidden', isAllResult: true };

export const output: Output = {
  stop,
  pipe: {
    planned: ({ steps }) =>
      (steps[0] as CopyUsers).targets.map(
        (target) => say`${mention(target.node)}: ${describeChanges(target)}`,
      ),
    on: refusalLines,
    success: 'The users are copied.',
  },
  terminal: {
    preview({ steps }) {
      const { source, targets } = steps[0] as CopyUsers;
      return {
        heading: say`Copy the ACL users of ${mention(source)}`,
        table: [
          { head: 'node', cells: targets.map(({ node }) => mention(node)) },
          { head: 'changes', cells: targets.map(describeChanges) },
        ],
      };
    },
    ending: ({ ok }) => (ok ? 'Copied the users in' : undefined),
    on: refusalLines,
  },
};

/** Output of `trib config`. */

import type { EventLines, Output } from '../../cli/views/output.ts';
import { refusalLines, stop, verdictLines } from '../../cli/views/setup-lines.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { type SetConfig, shownValue } from '../../plan/steps/set-config.ts';
import { mention } from '../../protocol/text/addresses.ts';

const on: EventLines = {
  'settings-compared': (event, session) => [
    ...event.differences.flatMap(({ name, groups }) => [
      session.paint('bold', name),
      ...groups.map(({ value, nodes }) => `  ${shownValue(value)}: ${nodes.join(', ')}`),
    ]),
    ...verdictLines(event, 'setting', session),
  ],
};

export const diffOutput: Output = { pipe: { on }, terminal: { on }, findings: 'hidden', isAllResult: true };

export const output: Output = {
  stop,
  pipe: { stepStarted: () => [], on: refusalLines, success: 'The nodes have accepted the change.' },
  terminal: {
    preview({ steps }, topology) {
      const { name, value, targets } = steps[0] as SetConfig;
      return {
        heading: `Set ${name} on ${counted(targets.length, 'node')}`,
        table: [
          { head: 'node', cells: targets.map(({ node }) => mention(node)) },
          {
            head: 'role',
            cells: targets.map(({ node }) => nodeById(topology, node.id)?.role ?? ''),
            spare: 1,
          },
          { head: 'old', cells: targets.map(({ old }) => shownValue(old)) },
          { head: 'new', cells: targets.map(() => shownValue(value)) },
        ],
        notes:
          name === 'requirepass' ? ['masterauth follows on nodes that replicate as the default user.'] : [],
      };
    },
    ending: ({ ok }) => (ok ? 'Changed the setting in' : undefined),
    on: refusalLines,
  },
};

/** The usual advice would not say which of the two passwords goes where. */
const repeatWithSecret =
  'To finish it, run the same trib config set again, with the same login and the same new value.';

export const secretOutput: Output = {
  ...output,
  stop: { ...stop, repeat: { whatIsLeft: 'The change is not complete.', how: () => repeatWithSecret } },
};

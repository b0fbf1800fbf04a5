/** Output of `trib replace-node`. */

import type { Output } from '../../cli/views/output.ts';
import { say } from '../../core/text.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { risksOf } from '../del-node/plan.ts';

export const output: Output = {
  pipe: { success: 'The node was replaced.' },
  terminal: {
    preview({ steps }, topology) {
      const [forget] = stepsOf(steps, 'forget');
      const old = forget ? mention(forget.name) : 'a node';
      const node = stepsOf(steps, 'join')[0]?.node;
      return {
        heading: say`Replace ${old}${node ? say` with ${mention(node)}` : ''}`,
        steps: 'if-several',
        warnings: risksOf(steps, topology),
      };
    },
    ending: () => 'Replaced the node in',
  },
};

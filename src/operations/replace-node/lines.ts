/** Output of `trib replace-node`. */

import type { Output } from '../../cli/views/output.ts';
import { nameOfRef } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { risksOf } from '../del-node/plan.ts';

export const output: Output = {
  pipe: { success: 'The node was replaced.' },
  terminal: {
    preview({ steps }, topology) {
      const old = stepsOf(steps, 'forget')[0]?.name ?? 'a node';
      const node = stepsOf(steps, 'join')[0]?.node;
      return {
        heading: `Replace ${old}${node ? ` with ${nameOfRef(node)}` : ''}`,
        steps: 'if-several',
        warnings: risksOf(steps, topology),
      };
    },
    ending: () => 'Replaced the node in',
  },
};

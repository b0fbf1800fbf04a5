/** Output of `trib replace-node`. */

import type { Output } from '../../cli/views/output.ts';
import { closing } from '../../cli/views/plan-lines.ts';
import { nameOfRef } from '../../plan/plan.ts';

export const output: Output = {
  pipe: { finished: closing('The node was replaced.') },
  terminal: {
    preview({ steps }) {
      const old = steps.find((step) => step.kind === 'forget')?.name ?? 'a node';
      const node = steps.find((step) => step.kind === 'join')?.node;
      return { heading: `Replace ${old}${node ? ` with ${nameOfRef(node)}` : ''}`, steps: 'if-several' };
    },
    ending: () => 'Replaced the node in',
  },
};

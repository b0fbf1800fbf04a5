/** Output of `trib failover`. */

import type { Output } from '../../cli/views/output.ts';
import { closing } from '../../cli/views/plan-lines.ts';
import { nameOfRef } from '../../plan/plan.ts';

export const output: Output = {
  pipe: { finished: closing('The replica is now the master.') },
  terminal: {
    preview: () => ({ heading: 'Promote a replica', steps: 'if-several' }),
    ending(_, steps) {
      const step = steps.find(({ kind }) => kind === 'failover' || kind === 'take-over');
      return `${step?.kind === 'failover' ? nameOfRef(step.replica) : 'The replica'} is now the master in`;
    },
  },
};

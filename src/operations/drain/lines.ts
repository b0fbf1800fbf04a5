/** Output of `trib drain`. */

import type { Output } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { say } from '../../core/text.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { mention } from '../../protocol/text/addresses.ts';

export const output: Output = {
  pipe: { success: 'The master has no slots left.' },
  terminal: {
    preview({ steps }) {
      const source = stepsOf(steps, 'move-slots')[0]?.source;
      const name = source === undefined ? 'a master' : mention(source);
      return {
        heading: say`Move all slots of ${name} to the other masters`,
        steps: 'if-several',
        beforeAndAfter: { heading: (slots) => say`Drain ${name}: move ${slots}` },
      };
    },
    ending: (event) => `Moved all slots of the master: ${movedText(event)} in`,
  },
};

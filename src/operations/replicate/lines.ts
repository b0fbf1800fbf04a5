/** Output of `trib replicate`. */

import type { Output } from '../../cli/views/output.ts';

export const output: Output = {
  pipe: { success: 'The replica follows its new master.' },
  terminal: {
    preview: () => ({
      heading: 'Give a replica another master',
      steps: 'if-several',
      notes: ['The replica may still be copying when this ends; trib wait --for replicas waits for that.'],
    }),
    ending: () => 'Gave the replica its new master in',
  },
};

/** Output of `trib restart`. */

import { marked } from '../../cli/views/marks.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { counted } from '../../core/counted.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { nameOfRef, type Step } from '../../plan/plan.ts';
import { restartedNode } from '../../plan/steps/restart.ts';
import { mention } from '../../protocol/text/addresses.ts';

export const output: Output = {
  stop: {
    from: 'planned',
    stopping:
      'Finishing the node in progress.\nPress Ctrl-C again to exit at once; a command that has started keeps running.',
    stopped: 'Stopped. A node may still be restarting.',
    // The real command may contain secrets.
    resumeWords: ['--exec', 'COMMAND'],
  },
  pipe: {
    on: { 'node-restarted': (event) => [backLine(event)] },
    success: 'All nodes were restarted.',
  },
  terminal: {
    preview({ steps }, topology) {
      const done = steps.flatMap((step) =>
        step.kind === 'restart' && restartedNode(step, topology) ? [nameOfRef(step.node)] : [],
      );
      return {
        heading: `Restart ${nodesIn(steps)}, one at a time`,
        steps: 'always',
        notes:
          done.length === 0
            ? []
            : [say`Already restarted, and only checked: ${joinText(done.map(mention), ', ')}.`],
      };
    },
    on: { 'node-restarted': (event, session) => [marked('done', backLine(event), session)] },
    ending: (_, steps) => `Restarted ${nodesIn(steps)} in`,
  },
};

function nodesIn(steps: readonly Step[]): string {
  return counted(steps.filter(({ kind }) => kind === 'restart').length, 'node');
}

function backLine({ node, server, keys }: EventOf<'node-restarted'>): Text {
  return say`${mention(node)} is back: ${server}, ${counted(keys, 'key')}`;
}

/** Output of `trib add-node`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandAddNode. */

import type { Output } from '../../cli/views/output.ts';
import { say } from '../../core/text.ts';
import { describeStep, stepsOf } from '../../plan/steps/kinds.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';

export const output: Output = {
  pipe: {
    planned(plan) {
      const follows = stepsOf(plan.steps, 'replicate')[0];
      const chosen = plan.operation === 'add-node' && plan.masterChosen && follows !== undefined;
      return chosen ? [`Automatically selected master ${nameOfRef(follows.master)}`] : [];
    },
    stepStarted(step) {
      switch (step.kind) {
        case 'copy-functions':
          return ['>>> Getting functions from cluster'];
        case 'join':
          return [
            `>>> Send CLUSTER MEET to node ${nameOfRef(step.node)} to make it join the cluster.`,
            'Waiting for the cluster to join',
          ];
        case 'replicate':
          return [`>>> Configure node as replica of ${nameOfRef(step.master)}.`];
        case 'wait-agreement':
          return [];
        default:
          return undefined;
      }
    },
    success: 'New node added correctly.',
  },
  terminal: {
    preview({ steps }) {
      const join = stepsOf(steps, 'join')[0];
      if (join === undefined) return { heading: 'Add a node to the cluster', steps: 'always' };
      const master = stepsOf(steps, 'replicate')[0]?.master;
      const role = master === undefined ? 'master without slots' : say`replica of ${mention(master)}`;
      const notes = stepsOf(steps, 'copy-setup').map((step) => say`First ${describeStep(step)}.`);
      return { heading: say`Add ${mention(join.node)} to the cluster as a ${role}`, notes };
    },
    ending(_, steps) {
      const join = stepsOf(steps, 'join')[0];
      return say`Added ${join === undefined ? 'the node' : mention(join.node)} in`;
    },
  },
};

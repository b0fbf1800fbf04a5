/** Output of `trib del-node`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandDeleteNode. */

import type { Output } from '../../cli/views/output.ts';
import { movedText } from '../../cli/views/plan-lines.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { shortList } from '../../core/short-list.ts';
import { say, type Text } from '../../core/text.ts';
import { describeStep, type Step } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { resetModeOf } from '../../plan/steps/reset.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { risksOf } from './plan.ts';

/** Steps that do more than the lines of redis-cli say. */
const otherSteps: readonly Step['kind'][] = ['move-slots', 'replicate', 'reset'];

export const output: Output = {
  pipe: {
    planned(plan, topology) {
      const leaving = stepsOf(plan.steps, 'forget');
      const others = plan.steps.filter(({ kind }) => otherSteps.includes(kind));
      return [
        ...leaving.map(({ id }) => `>>> Removing node ${id} from cluster ${formatAddress(topology.seed)}`),
        ...(leaving.length > 1 || leaving[0]?.onlyIfFailed ? leaving : []).map(
          (step) => say`    ${describeStep(step)}`,
        ),
        ...others.map((step) => say`    ${describeStep(step)}`),
        ...notesOf(plan.steps, topology).map((text) => say`    ${text}`),
      ];
    },
    stepStarted(step) {
      switch (step.kind) {
        case 'replicate':
          return [`>>> ${nameOfRef(step.node)} as replica of ${nameOfRef(step.master)}`];
        case 'forget':
          return ['>>> Sending CLUSTER FORGET messages to the cluster...'];
        case 'reset':
          // Scripts look for this line, also where the plan has announced a hard reset.
          return ['>>> Sending CLUSTER RESET SOFT to the deleted node.'];
        default:
          return undefined;
      }
    },
    // Scripts for valkey-cli 9.1 look for these lines.
    finished({ outcome, ok }, { planned }, session) {
      if (session.dialect === undefined || planned === undefined || outcome !== 'done' || !ok) return [];
      return stepsOf(planned.plan.steps, 'forget').map(({ id, name }) => {
        const node = nodeById(planned.topology, id);
        if (node !== undefined && node.view === undefined)
          session.printError(
            `>>> WARNING: Could not connect to node ${name}, unable to send CLUSTER RESET.${node.silenceKind === undefined ? ' Connection refused or failed.' : ''} ${node.silence ?? ''}`,
          );
        return `[OK] Node ${id} removed from the cluster.`;
      });
    },
    success: 'The node has left the cluster.',
  },
  terminal: {
    preview: ({ steps }, topology) => ({
      heading: say`Remove ${shortList(stepsOf(steps, 'forget').map(({ name }) => mention(name))) || 'a node'} from the cluster`,
      steps: 'if-several',
      warnings: risksOf(steps, topology),
      notes: notesOf(steps, topology),
    }),
    ending(event, steps) {
      const { length } = stepsOf(steps, 'forget');
      return `Removed ${length > 1 ? `${length} nodes` : 'the node'}${event.slots > 0 ? `, after moving ${movedText(event)}` : ''} in`;
    },
  },
};

/** The commands that the steps do not name. */
function notesOf(steps: readonly Step[], topology: Topology): Text[] {
  const hardResets = stepsOf(steps, 'reset').filter(({ node }) => {
    const view = nodeById(topology, node.id)?.view;
    return view !== undefined && resetModeOf(view) === 'HARD';
  });
  return [
    'The other nodes get CLUSTER FORGET and CLUSTER SAVECONFIG.',
    ...hardResets.map(
      ({ node }) => say`${mention(node)} gets CLUSTER RESET HARD instead of SOFT, and so a new node ID.`,
    ),
  ];
}

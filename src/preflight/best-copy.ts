/** Refuses plans that discard the best copy of some keys, unless the operator allows it. Pure. */

import { describeState } from '../cluster/model/node-state.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { describeAge } from '../cluster/outages/copy-age.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, orWithFlag, withFlag } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { type DataLoss, findDataLoss, mayDiscardKeys } from '../plan/data-loss.ts';
import { describeStep, type NodeRef } from '../plan/plan.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { keysByNode } from '../plan/steps/wipe.ts';
import { mention } from '../protocol/text/addresses.ts';
import { type Rule, refusedUnless, unknown } from './rule.ts';

export const bestCopyRule: Rule = {
  name: 'best-copy',
  reason: 'data-at-risk',
  holds: 'No step discards the best copy of any keys.',
  judge({ plan, topology, options, unheld = [], wiped = [] }) {
    const keys = keysByNode(wiped);
    if (keys !== undefined)
      return [
        refusedUnless(
          options.allowDataLoss,
          say`The reset deletes ${keys}.`,
          withFlag('If the keys are not needed, add --allow-data-loss.', '--allow-data-loss'),
        ),
      ];
    if (!mayDiscardKeys(plan) && unheld.length === 0) return undefined;
    const remedy = orWithFlag(
      say`To see the copies and how to keep them: ${advice`trib check ${seedsOf(topology)}`}. To discard the keys, add --allow-data-loss.`,
      '--allow-data-loss',
    );
    const losses = findDataLoss(plan, topology).map((loss) =>
      refusedUnless(options.allowDataLoss, describeLoss(loss, topology), remedy),
    );
    return [...losses, ...unheld.map(describeUnheld)];
  },
};

function describeUnheld(node: NodeRef): PreflightResult {
  const message = say`${mention(node)} refuses CONFIG, so trib cannot keep it from being elected before it has the data of its new master.`;
  return unknown('election', message);
}

function describeLoss({ step, node, keys, oldCopy, ahead }: DataLoss, topology: Topology): Text {
  if (ahead !== undefined) return ahead.message;
  if (oldCopy !== undefined)
    return say`The plan discards ${oldCopy.writes}: it would ${describeStep(step)}. ${mention(oldCopy.node)} ${describeAge(oldCopy.node)}.`;
  const what =
    keys === undefined
      ? say`the keys of ${mention(node)}, which ${describeState(topology, node)}`
      : say`${counted(keys, 'key')} that ${mention(node)} has`;
  const doing =
    step.kind === 'reconnect'
      ? 'join masters that claim the same slots, or have lost their data'
      : describeStep(step);
  return say`The plan discards ${what}: it would ${doing}.`;
}

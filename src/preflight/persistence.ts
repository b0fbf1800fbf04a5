/**
 * Refuses to move keys from a master with persistence to a new master without it, or to a master that does not load its
 * own files at a restart. Pure.
 */

import { nodeById } from '../cluster/model/topology.ts';
import { skipsOwnFiles } from '../cluster/settings/persistence.ts';
import { asAlternative, withFlag } from '../core/advice.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import type { Facts, Flow } from './facts.ts';
import { setupFor } from './newcomers.ts';
import { isCache } from './protection.ts';
import { type Rule, refusedUnless } from './rule.ts';

export const persistenceRule: Rule = {
  name: 'persistence',
  reason: 'data-at-risk',
  judge(facts) {
    const byTarget = new Map(
      facts.flows.filter((flow) => leavesFiles(flow, facts)).map((flow) => [flow.target.id, flow]),
    );
    return [...byTarget.values()].map((flow) => objectionTo(flow, facts));
  },
};

function isJoining({ target }: Flow, { newcomers = [] }: Facts): boolean {
  return newcomers.some(({ setup }) => setup.node.id === target.id);
}

/**
 * True if the keys would lose their persistence on the target. A target without persistence that has slots already is
 * exempt, because the operator evidently runs it that way.
 */
function leavesFiles(flow: Flow, facts: Facts): boolean {
  const { way, step, source, target } = flow;
  if (source === undefined || isCache(source) || !(step.kind === 'move-slots' || way === 'take-over'))
    return false;
  const saves = hasAppendOnlyFile(source.info) || Boolean(source.settings?.get('save'));
  if (!saves || skipsOwnFiles(source.settings)) return false;
  // Such a target writes files, so its operator takes it for persistent, whether it has slots or not.
  if (skipsOwnFiles(target.settings)) return !operationTraits[facts.plan.operation].isUrgent;
  const isNew =
    !nodeById(facts.topology, target.id)?.slotCount && setupFor(target.id, facts.plan) === undefined;
  return isNew && !hasAppendOnlyFile(target.info) && target.settings?.get('save') === '';
}

function objectionTo(flow: Flow, facts: Facts): PreflightResult {
  const { source, target } = flow;
  const giveSettings = isJoining(flow, facts)
    ? withFlag('To copy the settings of the cluster, add --copy-setup.', '--copy-setup')
    : `Give it the settings save and appendonly of ${source?.name} first.`;
  const [fault, remedy] = skipsOwnFiles(target.settings)
    ? [
        'skips its own files because of preload-file',
        'Remove preload-file from its configuration, and restart it first.',
      ]
    : ['has no persistence', giveSettings];
  return refusedUnless(
    facts.options.allowDataLoss,
    `${target.name} ${fault}, unlike ${source?.name}, so a restart would lose the keys that it gets.`,
    [
      remedy,
      asAlternative(withFlag('To do without persistence there, add --allow-data-loss.', '--allow-data-loss')),
    ],
  );
}

/**
 * Refuses to move keys from a master with persistence to a master without it, or to a master that does not load its
 * own files at a restart. Pure.
 */

import { nodeById } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { skipsOwnFiles } from '../cluster/settings/persistence.ts';
import { advice, asAlternative, withFlag } from '../core/advice.ts';
import { say, type Text } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import type { Facts, Flow } from './facts.ts';
import { setupFor } from './joining-nodes.ts';
import { isCache, isRepair } from './protection.ts';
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

function isJoining({ target }: Flow, { joiningNodes = [] }: Facts): boolean {
  return joiningNodes.some(({ setup }) => setup.node.id === target.id);
}

/** True if the keys would lose their persistence on the target. */
function leavesFiles(flow: Flow, facts: Facts): boolean {
  const { way, step, source, target } = flow;
  if (source === undefined || isCache(source) || !(step.kind === 'move-slots' || way === 'take-over'))
    return false;
  const saves = hasAppendOnlyFile(source.info) || Boolean(source.settings?.get('save'));
  if (!saves || skipsOwnFiles(source.settings)) return false;
  // Such a target writes files, so its operator takes it for persistent, whether it has slots or not.
  if (skipsOwnFiles(target.settings)) return !operationTraits[facts.plan.operation].isUrgent;
  // Empty slots matter only for a new master, which would be the first in the cluster without persistence.
  if (flow.keys === 0 && hasSlots(flow, facts)) return false;
  const getsSetup = setupFor(target.id, facts.plan) !== undefined;
  return !getsSetup && !hasAppendOnlyFile(target.info) && target.settings?.get('save') === '';
}

function hasSlots({ target }: Flow, { topology }: Facts): boolean {
  return Boolean(nodeById(topology, target.id)?.slotCount);
}

/** Advises the command that gives all nodes the persistence of the source. */
function persistLike({ source, target }: Flow, { topology }: Facts): Text {
  const save =
    source === undefined || hasAppendOnlyFile(source.info) ? undefined : source.settings?.get('save');
  const setting = save === undefined ? ['appendonly', 'yes'] : ['save', save];
  const rewrite = target.info.get('config_file') ? ['--rewrite'] : [];
  const command = advice`trib config set ${seedsOf(topology)} ${setting} ${rewrite}`;
  return say`This gives all nodes the persistence of ${source ? mention(source.name) : ''}: ${command}`;
}

function objectionTo(flow: Flow, facts: Facts): PreflightResult {
  const { source, target } = flow;
  const giveSettings = isJoining(flow, facts)
    ? withFlag('To copy the settings of the cluster, add --copy-setup.', '--copy-setup')
    : persistLike(flow, facts);
  const [fault, remedy] = skipsOwnFiles(target.settings)
    ? [
        'skips its own files because of preload-file',
        'Remove preload-file from its configuration, and restart it first.',
      ]
    : ['has no persistence', giveSettings];
  return refusedUnless(
    facts.options.allowDataLoss === true || (hasSlots(flow, facts) && isRepair(facts)),
    say`${mention(target.name)} ${fault}, unlike ${source ? mention(source.name) : 'the source'}, so a restart would lose the keys that it gets.`,
    [
      remedy,
      asAlternative(withFlag('To do without persistence there, add --allow-data-loss.', '--allow-data-loss')),
    ],
  );
}

/** Notes clients whose library, with its defaults, does not follow a change of the members. Only reads. */

import type { ClientPool } from '../client/pool.ts';
import { isUp } from '../cluster/model/node-state.ts';
import { nameOfNode, nodeById, slotHolders, type Topology } from '../cluster/model/topology.ts';
import { say } from '../core/text.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { kindOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { ListedClient } from '../protocol/text/client-list.ts';
import type { OldLettuce } from './facts.ts';
import { note, type Rule } from './rule.ts';
import { findClient } from './sample-clients.ts';

export class LettuceFinder {
  #found: Promise<OldLettuce | undefined> | undefined;

  /** Asks once in a run. Undefined also if the plan does not concern such clients, or if the nodes do not list theirs. */
  async find({ steps }: Plan, topology: Topology, pool: ClientPool): Promise<OldLettuce | undefined> {
    if (!steps.some((step) => needsRefresh(step, topology))) return undefined;
    this.#found ??= askMasters(steps, topology, pool);
    return this.#found;
  }
}

function needsRefresh(step: Step, topology: Topology): boolean {
  if (step.kind === 'move-slots') return !nodeById(topology, step.target.id)?.slotCount;
  return step.kind === 'join' || step.kind === 'forget';
}

/** Prefers the masters that the plan changes. */
async function askMasters(
  steps: readonly Step[],
  topology: Topology,
  pool: ClientPool,
): Promise<OldLettuce | undefined> {
  const changed = new Set(steps.flatMap((step) => kindOf(step).changes(step, topology)));
  const masters = slotHolders(topology)
    .filter(isUp)
    .sort((a, b) => Number(changed.has(b.id)) - Number(changed.has(a.id)));
  const found = await findClient(masters, pool, isOldLettuce);
  return found && { node: nameOfNode(found.node), client: found.client.address };
}

/** A framework can append its own name in parentheses. */
function isOldLettuce({ library }: ListedClient): boolean {
  return /^lettuce(?:\(|$)/i.test(library.name) && Number.parseInt(library.version, 10) < 7;
}

export const clientLibrariesRule: Rule = {
  name: 'client-libraries',
  judge: ({ oldLettuce }) =>
    oldLettuce && [
      note(
        say`Clients use Lettuce before version 7, such as ${oldLettuce.client} on ${mention(oldLettuce.node)}. Without topology refresh, which is off by default, their requests for new or removed nodes fail until they restart.`,
        'Make sure that their ClusterTopologyRefreshOptions have enableAllAdaptiveRefreshTriggers(), and an adaptiveRefreshTriggersTimeout of at most 5 s.',
      ),
    ],
};

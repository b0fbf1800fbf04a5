/**
 * Keeps an atomic migration out of slots in which its target has keys already, as after an abandoned move.
 */

import { ifFailed } from '../client/command.ts';
import { isUp } from '../cluster/model/node-state.ts';
import { nodeById, replicasOf } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { groupBy } from '../core/collections.ts';
import { say } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { LeftoverKeys } from '../survey/leftover-keys.ts';
import { askLeftoverKeys, describeLeftovers, remedyForLeftovers } from '../survey/leftover-keys.ts';
import { atomicOf } from './choose-engine.ts';
import type { Facts, Leftovers, Route } from './facts.ts';
import type { Rule } from './rule.ts';
import { note, refused, unknown } from './rule.ts';

/** A replica gets this long to catch up. It is normally only a few milliseconds behind. */
const patienceMs = 1000;

/**
 * Looks for leftover keys on the targets of atomic migrations. The keys of a lagging replica are left to the
 * move, which counts them again. Only reads.
 */
export async function askLeftovers(
  { dialect, routes, topology }: Pick<Facts, 'dialect' | 'topology'> & { readonly routes: readonly Route[] },
  { pool, clock }: Context,
): Promise<Leftovers> {
  if (dialect === undefined) return { found: [], uncounted: [] };
  const atomic = routes.filter(({ way }) => way === 'atomic');
  const asking = [...groupBy(atomic, ({ target }) => target)].map(async ([target, own]) => {
    // Slots that the target owns or imports with MIGRATE are skipped. A resumed plan may have such slots.
    const { slots: owned = [], importing = [] } = nodeById(topology, target.id) ?? {};
    const planned = stepsOf(
      own.map(({ step }) => step),
      'move-slots',
    ).flatMap(({ slots }) => slots);
    const slots = SlotSet.fromRanges(owned).complement().within(planned);
    for (const { slot } of importing) slots.delete(slot);
    const replicas = replicasOf(topology, target.id)
      .filter(isUp)
      .map((node) => pool.at(node));
    const importers = { brand: dialect, target: pool.at(target), replicas };
    if (slots.size === 0) return [];
    return askLeftoverKeys(importers, slots, { clock, patienceMs }).catch(ifFailed(target.name));
  });
  const answers = await Promise.all(asking);
  return {
    found: answers.flatMap((answer) =>
      typeof answer === 'string' ? [] : answer.filter(({ isLagging }) => !isLagging),
    ),
    uncounted: answers.filter((answer) => typeof answer === 'string'),
  };
}

export const leftoverKeysRule: Rule = {
  name: 'leftover-keys',
  reason: 'data-at-risk',
  judge: (facts) => [
    ...(facts.leftovers?.found ?? []).map((one) => judgeLeftovers(one, facts)),
    ...(facts.leftovers?.uncounted ?? []).map((name) =>
      unknown(
        'keys',
        `It is unknown whether ${name} has keys in these slots already. An atomic migration would delete them, or crash it.`,
      ),
    ),
  ],
};

function judgeLeftovers(one: LeftoverKeys, facts: Facts): PreflightResult {
  const finding = say`${describeLeftovers(one)}.`;
  if (facts.dialect === undefined) return note(say`${finding} The slots move with MIGRATE.`);
  if (atomicOf(facts)?.mayFallBack === true)
    return note(
      say`${finding} ${one.slots?.length === 1 ? 'That slot moves' : 'These slots move'} with MIGRATE.`,
    );
  const obstacle =
    facts.plan.options.engine === 'atomic'
      ? ''
      : ' MIGRATE cannot be used instead; --engine migrate --dry-run says why.';
  return refused(say`${finding}${obstacle}`, remedyForLeftovers(one));
}

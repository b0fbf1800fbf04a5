/** Checks that masters have the search indexes for the keys that they receive. Pure. */

import {
  describeGap,
  describeUnlisted,
  type IndexGap,
  type ModuleHost,
  namesOfIndexes,
  remediesOfGap,
} from '../cluster/checks/search-indexes.ts';
import { nodeById } from '../cluster/model/topology.ts';
import { hintText, orWithFlag, withFlag } from '../core/advice.ts';
import { say } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { moduleNamed } from '../protocol/modules/known.ts';
import type { LoadedModule } from '../protocol/modules/loaded.ts';
import type { Facts } from './facts.ts';
import { type Rule, refusedUnless, unknown, warning } from './rule.ts';

export const indexesRule: Rule = {
  name: 'indexes',
  reason: 'data-at-risk',
  holds: 'The targets have the search indexes of the sources.',
  judge(facts) {
    const { sources = [], targets = [], gaps = [], lostIndexes = [] } = facts.modules ?? {};
    if (sources.every(({ indexes }) => indexes?.length === 0)) return undefined;
    return [
      ...describeUnlisted([...sources, ...targets]).map((message) => unknown('indexes', message)),
      ...(facts.dialect !== undefined && sources.some(missesAtomicMoves) ? [countedTwice] : []),
      ...(stepsOf(facts.plan.steps, 'move-slots').length > 0 && sources.some(repeatsRanges)
        ? [repeatedRanges]
        : []),
      ...gaps.map((gap) => objectionTo(gap, facts)),
      ...(lostIndexes.length === 0 ? [] : [lossOf(lostIndexes, facts)]),
    ];
  },
};

export function missesAtomicMoves({ modules, indexes }: ModuleHost): boolean {
  const isOlder = ({ name, version }: LoadedModule) =>
    version < (moduleNamed(name, version)?.followsAtomicSince ?? 0);
  return indexes?.length !== 0 && modules.some(isOlder);
}

const countedTwice = warning(
  'This version of RediSearch will find documents twice after an atomic migration.',
  withFlag('Use --engine migrate.', '--engine migrate'),
);

function repeatsRanges({ modules }: ModuleHost): boolean {
  return modules.some(({ name, version }) => moduleNamed(name, version)?.repeatsRangesIn?.includes(version));
}

const repeatedRanges = warning(
  'This version of RediSearch finds documents twice on a master that has more than one range of slots.',
  'Give each master one range, with reshard --range.',
);

function objectionTo(gap: IndexGap, { topology }: Facts): PreflightResult {
  const haveSlots = gap.masters.every(({ id }) => (nodeById(topology, id)?.slotCount ?? 0) > 0);
  const when = haveSlots ? '' : 'RediSearch creates an index on a master only once that has a slot. ';
  return warning(describeGap(gap), say`${when}${hintText(remediesOfGap(gap), ' ')}`);
}

function lossOf(indexes: readonly string[], { options }: Facts): PreflightResult {
  const message = `After this plan, no master is known to have the ${namesOfIndexes(indexes)}.`;
  const remedy = orWithFlag(
    'Create each index on the other masters first. To give it up, add --allow-data-loss.',
    '--allow-data-loss',
  );
  return refusedUnless(options.allowDataLoss, message, remedy);
}

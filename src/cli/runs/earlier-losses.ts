/** Finds what earlier runs have reported as lost for a saved plan, and the files in which they have set copies aside. */

import { existsSync } from 'node:fs';
import { commandsOf } from '../../core/next.ts';
import { lossReportsIn } from '../../losses/evidence/records.ts';
import { isSetAside } from '../../move/journal/folder.ts';
import { isOfPlan } from '../../move/journal/left.ts';
import { lossOfReport, type ReportedLoss } from '../../move/journal/losses.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SavedPlans, Unfinished } from './saved-plans.ts';

/** Returns the losses that were reported for a plan. A repair, or an older release of trib, records them only in the journal. */
export function lossesOf({ plan, failed }: Unfinished, savedPlans: SavedPlans): readonly ReportedLoss[] {
  return failed?.losses.length ? failed.losses : lossesInJournals(plan, savedPlans);
}

/**
 * Returns the files that runs of this plan, or repairs, have advised to restore, and that still exist. Other files in the
 * folder may have the keys of another cluster.
 */
export function setAsideFilesOf({ plan, failed }: Unfinished, savedPlans: SavedPlans): string[] {
  const paths = [...(failed?.losses ?? []), ...lossesInJournals(plan, savedPlans)]
    .flatMap(({ parts }) => parts.flatMap(commandsOf))
    .flatMap(({ name, operands }) => (name === 'restore' ? operands.slice(0, 1) : []));
  return [...new Set(paths)].filter((path) => isSetAside(path) && existsSync(path));
}

function lossesInJournals(plan: Plan, savedPlans: SavedPlans): ReportedLoss[] {
  return savedPlans
    .journalsOf(nodesInPlan(plan))
    .filter((left) => isOfPlan(left, plan))
    .flatMap(({ records }) =>
      lossReportsIn(records.slice(0, records.findLastIndex(({ type }) => type === 'reported') + 1)),
    )
    .map(lossOfReport);
}

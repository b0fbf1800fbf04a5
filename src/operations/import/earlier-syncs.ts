/** Keeps a sync from deleting the keys that an import has moved, because the source no longer has them. */

import { SavedPlans } from '../../cli/runs/saved-plans.ts';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { say } from '../../core/text.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import type { Step } from '../../plan/plan.ts';
import { syncsFrom } from '../../sync/checkpoint.ts';

type Sync = ReturnType<typeof syncsFrom>[number];

const ofOtherCluster = say`This machine has synced that source to another cluster. If that sync runs or is continued, it deletes the imported keys there too. To keep them on the source, add --copy.`;

/**
 * Deletes the progress of syncs to the same cluster. Without it, a sync cannot show that the keys are its copies, and
 * refuses the target.
 */
export async function* endingEarlierSyncs(events: AsyncIterable<TribEvent>): AsyncGenerator<TribEvent, void> {
  let own: Sync[] = [];
  for await (const event of events) {
    if (event.type === 'step-started' && event.step.kind === 'import-keys' && own.length > 0) {
      forget(own.splice(0));
      yield note(
        'An earlier sync from this source can no longer be continued: it would delete the imported keys.',
      );
    }
    yield event;
    if (event.type !== 'planned') continue;
    const syncs = event.plan.steps.flatMap(syncsEmptiedBy);
    own = syncs.filter(({ target }) => event.topology.nodes.some(({ id }) => target.includes(id)));
    if (own.length < syncs.length) yield warning(ofOtherCluster);
  }
}

function syncsEmptiedBy(step: Step): Sync[] {
  if (step.kind !== 'import-keys' || step.copy) return [];
  const { syncDir } = new SavedPlans();
  return syncDir === undefined ? [] : syncsFrom(syncDir, step.sourceId ?? '', step.source);
}

function forget(syncs: readonly Sync[]): void {
  try {
    for (const sync of syncs) sync.forget();
  } catch (error) {
    throw new TribError('failed', `Cannot delete the progress of an earlier sync: ${reasonOf(error)}.`);
  }
}

/** Copies a live data set to the cluster and follows its changes. Running it again continues from the checkpoint. */

import type { StepContext, StepOutcome } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text } from '../core/text.ts';
import type { SyncKeys } from '../plan/steps/sync-keys.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { admit } from '../sync/admit.ts';
import { Bridge } from '../sync/bridge.ts';
import { Checkpoint } from '../sync/checkpoint.ts';
import { type Ends, withEnds } from '../sync/ends.ts';
import { askToHandOver } from '../sync/hand-over.ts';
import { judgeZeroOfSync } from '../sync/other-databases.ts';
import { Watch } from '../sync/proof/watch.ts';
import { Sync } from '../sync/run.ts';
import { retryUnavailable } from '../transfer/live/retry-unavailable.ts';
import { Scope } from '../transfer/live/scope.ts';

/** Throws a TribError, and Interrupted, which is how following ends. */
export function syncKeys(step: SyncKeys, context: StepContext): Promise<StepOutcome> {
  const target = step.masters.map(({ address }) => address);
  return withEnds({ ...step, target, scope: new Scope(step) }, context, async (ends) => {
    refuseOtherSource(step, ends);
    await refuseNewlyOccupied(step, ends, context);
    const bridge = await takeOverStreams(step, ends, context);
    const checkpoint = new Checkpoint(step, ends);
    const watch = new Watch(ends.target, ends.scope);
    try {
      const admission = await retryUnavailable(context, target[0] as Address, async () => {
        // What happens before the watch begins is a matter of the admission.
        await ends.target.survey();
        await watch.catchUp();
        watch.gaps.clear();
        return admit(step, ends, checkpoint);
      });
      if (admission.start !== 'complete')
        return await new Sync({ request: step, ends, checkpoint, admission }, watch, context, bridge).run();
    } finally {
      bridge?.close();
      watch.close();
    }
    context.emit({ type: 'synced', written: 0, deleted: 0, isContinued: true, cutover: { stoppedMs: null } });
    return 'already';
  });
}

/** Ends the sync that this one takes over from, if there is one. Returns the writes of the source since then. */
async function takeOverStreams(
  step: SyncKeys,
  ends: Ends,
  context: StepContext,
): Promise<Bridge | undefined> {
  const [dir, jobId] = [step.stateDir, context.learned.predecessor];
  if (dir === undefined || jobId === undefined) return undefined;
  const bridge = new Bridge(ends.source);
  try {
    await askToHandOver({ dir, jobId }, ends, bridge, context);
    return bridge;
  } catch (error) {
    bridge.close();
    throw error;
  }
}

/**
 * Refuses the plan if another database of the target has got keys, because another service may have begun to
 * use it while the operator read the plan.
 */
async function refuseNewlyOccupied(step: SyncKeys, ends: Ends, context: StepContext): Promise<void> {
  if (step.zeroMeans !== 'all' || !step.replaceTarget) return;
  if ((await judgeZeroOfSync(step, ends, context)).is !== 'all')
    throw outdated('Another database than 0 of the target has got keys since the plan was made.');
}

function refuseOtherSource({ source, sourceNames }: SyncKeys, ends: Ends): void {
  if (sourceNames?.some((name) => ends.source.layout.names.includes(name)) !== false) return;
  const message = say`${joinText(source.map(mention), ', ')} has restarted since the plan was made, or is another server now.`;
  throw outdated(message);
}

function outdated(message: Text): TribError {
  return new TribError('unsafe', message, {
    reason: 'plan-outdated',
    unchanged: true,
    hint: 'Run the command again for a new plan.',
  });
}

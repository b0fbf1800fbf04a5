/** Copies a cluster or server to another cluster while applications write to it, and releases it after a cutover. */

import { findProblems } from '../../cluster/health.ts';
import { slotHolders } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withTools } from '../../engine/with-tools.ts';
import { refuseUnwritable } from '../../plan/obstacles.ts';
import { defaultMoveOptions, PLAN_VERSION, type Plan, refTo } from '../../plan/plan.ts';
import type { SyncKeys } from '../../plan/steps/sync-keys.ts';
import { channel } from '../../runtime/channel.ts';
import { type Finished, finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import { accessOf, type OperationOptions } from '../../runtime/options.ts';
import { surveySettled } from '../../runtime/settle.ts';
import { releaseCutovers } from '../../steps/sync-keys/checkpoint.ts';
import { type SourceAddress, withEnds } from '../../steps/sync-keys/ends.ts';
import { releaseNodes } from '../../steps/sync-keys/release.ts';
import { Scope } from '../../transfer/live/scope.ts';
import { planSync, type SyncOptions } from './run-planning.ts';

export type { SyncOptions };

export type ReleaseOptions = OperationOptions & SourceAddress & Pick<SyncOptions, 'stateDir'>;

/**
 * Ends with a "finished" event. Throws a TribError: "unsafe" if the target has other keys or cannot hold a key, "auth"
 * if the source denies what is needed.
 */
export function sync(options: SyncOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const topology = yield* surveySettled(tools, options.seeds);
    yield { type: 'checked', topology, findings: findProblems(topology) };
    refuseUnwritable(topology, 'syncing');
    const masters = slotHolders(topology).map(refTo);
    const request = { ...options, target: masters.map(({ address }) => address), scope: new Scope(options) };
    const step = yield* channel<TribEvent, SyncKeys>((emit) =>
      withEnds(request, { ...accessOf(tools, options), emit }, (ends) =>
        planSync(options, masters, ends, { ...accessOf(tools, options), emit }),
      ),
    );
    const plan: Plan = {
      version: PLAN_VERSION,
      operation: 'sync',
      seed: topology.seed,
      options: { ...defaultMoveOptions, replace: true, keysPerSecond: options.keysPerSecond },
      steps: [step],
    };
    // The checkpoint takes the place of a saved plan.
    yield* withResultLast(runPlan(plan, topology, tools, { ...options, savePlan: async () => undefined }));
  });
}

/** The account can still find a loss, so the success is reported after it. */
async function* withResultLast(
  running: AsyncGenerator<TribEvent, Finished>,
): AsyncGenerator<TribEvent, void> {
  const events = (async function* () {
    yield yield* running;
  })();
  let result: (TribEvent & { type: 'synced' }) | undefined;
  try {
    for await (const event of events) {
      if (event.type === 'finished' && result !== undefined) yield result;
      if (event.type === 'synced') result = event;
      else yield event;
    }
  } catch (error) {
    const message =
      'The source refuses writes. To release it, run the command with --release instead of --cutover.';
    if (result?.cutover) yield { type: 'note', severity: 'warning', message };
    throw error;
  }
}

/** Lets the source of a cutover accept writes again. Ends with a "finished" event. Throws a TribError. */
export function releaseSource(options: ReleaseOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const startMs = tools.clock.monotonicMs();
    yield* channel<TribEvent, void>(async (emit) => {
      const { nodes, failures, names } = await releaseNodes(options, { ...accessOf(tools, options), emit });
      try {
        releaseCutovers(options, names);
      } catch (error) {
        expectSystemError(error);
        const message = `Cannot record the release in ${options.stateDir}: ${reasonOf(error)}. Another sync may need --start-over.`;
        emit({ type: 'note', severity: 'warning', message });
      }
      if (failures.length === 0) return emit({ type: 'source-released', nodes });
      throw new TribError(
        'failed',
        ['These nodes of the source may still refuse writes:', ...failures].join('\n  '),
        {
          hint: 'All others accept writes. Run the command again when these nodes allow it.',
        },
      );
    });
    yield finishedWithoutMoves('sync', true, tools.clock.monotonicMs() - startMs);
  });
}

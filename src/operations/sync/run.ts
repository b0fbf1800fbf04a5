/** Copies a cluster or server to another cluster while applications write to it, and releases it after a cutover. */

import { slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { type Context, withOptions } from '../../context/context.ts';
import type { OperationOptions } from '../../context/options.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { withDetails } from '../../core/text.ts';
import { isDeclined } from '../../engine/approval.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveyTarget } from '../../engine/survey-target.ts';
import { withContext, withStandalone } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import { refuseUnwritable } from '../../plan/obstacles.ts';
import { defaultMoveOptions, type Plan, plainPlan } from '../../plan/plan.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { Checkpoint, releaseCutovers } from '../../sync/checkpoint.ts';
import { copiedTo } from '../../sync/databases.ts';
import type { Ends } from '../../sync/ends.ts';
import { type SourceAddress, scopeBetween, withEnds } from '../../sync/ends.ts';
import type { TypedUrls } from '../../transfer/live/slash-zero.ts';
import { planSync, type SyncOptions } from './prepare.ts';
import { releaseNodes } from './release.ts';

export type { SyncOptions };

export type ReleaseOptions = OperationOptions & SourceAddress & Pick<SyncOptions, 'stateDir'>;

/**
 * Ends with a "finished" event. Throws a TribError: "unsafe" if the target has other keys or cannot hold a key, "auth"
 * if the source denies what is needed.
 */
export function sync(options: SyncOptions & TypedUrls): AsyncGenerator<TribEvent, void> {
  return withContext(withStandalone(options, options.standalone), async function* (context) {
    const topology = yield* surveyTarget(context);
    refuseUnwritable(topology, 'syncing');
    const sides = { ...options, target: slotHolders(topology).map(({ address }) => address) };
    const isEndless = (options.until ?? 'stopped') === 'stopped';
    const filledIn = (ends: Ends) => copiedTo(options.toDb, new Checkpoint(options, ends).toReverse);
    const request = { ...sides, scope: await scopeBetween(sides, context, { isEndless, filledIn }) };
    const step = await withEnds(request, context, (ends) => planSync(options, topology, ends, context));
    const moving = { ...defaultMoveOptions, replace: true, keysPerSecond: options.keysPerSecond };
    const plan = plainPlan('sync', topology.seed, [step], moving);
    yield* runWithResultLast(plan, topology, context);
  });
}

/** The account can still find a loss, so the success is reported after it. */
async function* runWithResultLast(
  plan: Plan,
  topology: Topology,
  context: Context,
): AsyncGenerator<TribEvent, void> {
  let result: (TribEvent & { type: 'synced' }) | undefined;
  const emit = (event: TribEvent): void => {
    if (event.type === 'synced') result = event;
    else context.emit(event);
  };
  try {
    // The checkpoint takes the place of a saved plan.
    const finished = yield* runPlan(
      plan,
      topology,
      withOptions({ ...context, emit }, { savePlan: undefined }),
    );
    if (result !== undefined) yield result;
    yield finished;
  } catch (error) {
    const message =
      'The source refuses writes. To release it, run the command with --release instead of --cutover.';
    if (result?.cutover) yield warning(message);
    throw error;
  }
}

/** Lets the source of a cutover accept writes again. Ends with a "finished" event. Throws a TribError. */
export function releaseSource(options: ReleaseOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    if (options.dryRun)
      return yield { ...finishedWithoutMoves('sync', true, context.elapsedMs()), outcome: 'planned' };
    if (await isDeclined('sync', { seed: options.source[0] as Address, nodes: [] }, options))
      return yield { ...finishedWithoutMoves('sync', false, context.elapsedMs()), outcome: 'declined' };
    if (context.signal.aborted)
      return yield { ...finishedWithoutMoves('sync', false, context.elapsedMs()), outcome: 'interrupted' };
    const { nodes, failures, names } = await releaseNodes(options, context);
    try {
      releaseCutovers(options, names);
    } catch (error) {
      expectSystemError(error);
      const message = `Cannot record the release in ${options.stateDir}: ${reasonOf(error)}. Another sync may need --start-over.`;
      yield warning(message);
    }
    if (failures.length > 0)
      throw new TribError(
        'failed',
        withDetails('These nodes of the source may still refuse writes:', failures),
        {
          changed: nodes > 0,
          hint: 'All others accept writes. Run the command again when these nodes allow it.',
        },
      );
    yield { type: 'source-released', nodes };
    yield finishedWithoutMoves('sync', true, context.elapsedMs());
  });
}

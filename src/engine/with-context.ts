/** Runs an operation with its own context, and ends it properly however its caller stops. */

import { asFailure, NotNow } from '../client/command.ts';
import { dialProxy, ProxyWatch } from '../client/dial.ts';
import { Directory } from '../client/directory.ts';
import { refuseTlsPort } from '../client/tls-port.ts';
import { Waiting } from '../client/waiting.ts';
import type { Topology } from '../cluster/model/topology.ts';
import { type Context, defaultJoinTimeoutMs } from '../context/context.ts';
import { Learned } from '../context/learned.ts';
import { Observer } from '../context/observer.ts';
import { openPool } from '../context/open-pool.ts';
import type { OperationOptions } from '../context/options.ts';
import { anySignal } from '../core/any-signal.ts';
import { systemClock } from '../core/clock.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import { systemRandom } from '../core/random.ts';
import { say, type Text } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import { CrashWatch } from '../guards/crash-watch.ts';
import { Job } from '../jobs/job.ts';
import { nameJobsIn } from '../jobs/refuse-beside-jobs.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { Pace } from '../throttle/pace.ts';
import { Channel } from './channel.ts';
import { RunOutcome } from './outcome/outcome.ts';

/** Members that only some options have. */
interface Extras {
  /** The command line reads it for its ending. */
  readonly outcome?: RunOutcome;
  readonly ifExists?: boolean;
  readonly ifNotExists?: boolean;
}

/**
 * The operation continues after a `yield` only when its caller has handled the event; `context.emit` does not wait.
 *
 * A caller that leaves its loop interrupts the operation as Ctrl-C does: before the first change it ends at once;
 * later, the caller waits until the work in progress is finished and verified.
 */
export async function* withContext<Options extends OperationOptions>(
  options: Options,
  operation: (context: Context<Options>) => AsyncGenerator<TribEvent, void>,
): AsyncGenerator<TribEvent, void> {
  refuseWrongLoad(options);
  const left = new AbortController();
  const channel = new Channel<TribEvent>();
  const context = openContext(options, channel, left.signal);
  const { job, pool } = context;
  const events = withEmitted(operation(context), channel);
  let topology: Topology | undefined;
  let hasBegun = false;
  const { outcome = new RunOutcome(), ifExists, ifNotExists } = options as Extras;
  try {
    for (let next = await events.next(); next.done !== true; next = await events.next()) {
      const event = next.value;
      if ('topology' in event) topology = event.topology;
      hasBegun ||= job.isAnnounced || event.type === 'file-started';
      job.saw(event);
      yield outcome.saw(event);
    }
  } catch (error) {
    const cause = await causeOf(error, context, hasBegun, topology);
    throw cause instanceof TribError ? cause.after(outcome.endBy(cause, ifExists || ifNotExists)) : cause;
  } finally {
    left.abort();
    try {
      if (hasBegun) for await (const event of events) job.saw(event);
    } finally {
      job.close();
      context.observer.close();
      pool.close();
      await events.return();
    }
  }
}

/** Adds the emitted events to those that an operation yields. Nothing follows a "finished" event. */
async function* withEmitted(
  events: AsyncGenerator<TribEvent, void>,
  channel: Channel<TribEvent>,
): AsyncGenerator<TribEvent, void> {
  try {
    for (let isOver = false; ;) {
      const next: IteratorResult<TribEvent, void> = isOver
        ? await events.next()
        : yield* channel.until(events.next());
      if (next.done === true) return;
      isOver ||= next.value.type === 'finished';
      yield next.value;
    }
  } finally {
    channel.close();
    await events.return();
  }
}

async function causeOf(
  error: unknown,
  context: Context,
  hasBegun: boolean,
  topology: Topology | undefined,
): Promise<unknown> {
  const deeper = await throwDeeperCause(error, context, hasBegun).catch(asFailure);
  return deeper ?? (hasBegun || topology === undefined ? error : nameJobsIn(error, context, topology));
}

/** Throws if the error is only a symptom. */
async function throwDeeperCause(error: unknown, context: Context, hasBegun: boolean): Promise<undefined> {
  if (error instanceof Interrupted || (error instanceof NotNow && context.signal.aborted && !hasBegun))
    throw new TribError('interrupted', 'Interrupted while waiting.');
  if (!(error instanceof TribError) || error.code === 'usage') return;
  const { options, clock } = context.pool;
  // Without its proxy, trib knows nothing of the nodes, whatever it has concluded from their silence.
  if (options.proxy !== undefined) (await dialProxy(options.proxy, clock, options)).destroy();
  if (!hasBegun) await refuseTlsPort(error, clock, options);
  await context.crashes.afterFailure();
}

/** For operations that report a node that loads or is busy, and do not wait for it. */
export function withoutWaiting<Options extends OperationOptions>(options: Options): Options {
  return { ...membersOf(options), client: { ...options.client, waiting: undefined } };
}

/** For operations whose target may be a single server. */
export function withStandalone<Options extends OperationOptions>(
  options: Options,
  standalone: boolean | undefined,
): Options {
  return { ...membersOf(options), client: { ...options.client, standalone } };
}

function refuseWrongLoad({ maxLoadPercent: percent = 100 }: OperationOptions): void {
  if (!Number.isInteger(percent) || percent < 1 || percent > 100)
    throw new TribError('usage', `maxLoadPercent takes a whole number from 1 to 100, not ${percent}.`);
}

function openContext<Options extends OperationOptions>(
  options: Options,
  { emit, handled }: Channel<TribEvent>,
  left: AbortSignal,
): Context<Options> {
  const {
    clock = systemClock,
    random = systemRandom,
    pace = new Pace(undefined, clock),
    joinTimeoutMs = defaultJoinTimeoutMs,
  } = options;
  pace.onChange = () => emit({ type: 'paced', ...pace.limits });
  pace.throttle.onChange = () =>
    emit({
      type: 'giving-way',
      nodes: pace.throttle.throttledOn,
      maxLoadPercent: pace.limits.maxLoadPercent,
    });
  // The ID is no secret, and `random.hex` would load the crypto module for every command.
  const jobId = Array.from({ length: 16 }, () => random.below(16).toString(16)).join('');
  const signal = anySignal(left, options.signal);
  const onWait = (node: Address, reason: string): void =>
    emit({ type: 'retrying', node, reason, waitsFor: say`${mention(node)}: ${reason}` });
  const isJoinTimeoutGiven = options.joinTimeoutMs !== undefined;
  const onProgress = (example: Text, isMilestone: boolean): void => {
    if (isMilestone) emit(note(say`Waiting: ${example}.`));
    emit({ type: 'waiting', missing: 1, example });
  };
  const learned = new Learned();
  const pool = openPool(
    options,
    {
      waiting: new Waiting({
        clock,
        timeoutMs: joinTimeoutMs,
        followsLoads: !isJoinTimeoutGiven,
        signal,
        onWait,
        onProgress,
      }),
      proxyWatch: new ProxyWatch(onWait),
    },
    new Directory((id) => learned.expectsNoKeys(id)),
  );
  const job = new Job({ pool, clock, jobId }, pace);
  const startMs = clock.monotonicMs();
  const elapsedMs = (): number => clock.monotonicMs() - startMs;
  return {
    options: membersOf(options),
    learned,
    pool,
    clock,
    random,
    pace,
    job,
    jobId,
    crashes: new CrashWatch(clock),
    observer: new Observer(pool),
    signal,
    joinTimeoutMs,
    isJoinTimeoutGiven,
    emit,
    handled,
    elapsedMs,
  };
}

/** A spread alone leaves out the methods and getters of a class, and a plan would then run unasked or unsaved. */
export function membersOf<Options extends object>(options: Options): Options {
  const members = { ...options };
  let holder: object | null = options;
  for (; holder !== null && holder !== Object.prototype; holder = Reflect.getPrototypeOf(holder)) {
    for (const name of Object.getOwnPropertyNames(holder)) {
      if (name === 'constructor' || name === '__proto__') continue;
      const value: unknown = Reflect.get(options, name);
      Reflect.set(members, name, typeof value === 'function' ? value.bind(options) : value);
    }
  }
  return members;
}

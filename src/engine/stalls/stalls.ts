/**
 * Lets a move go on after its lock has expired, because trib was suspended or cut off. It takes the steps of `trib resume`:
 *
 *     wait for a node -> lock -> survey -> compare with what it left -> preflight -> execute the rest
 *
 * The run keeps its journal, guards and tally, so one account covers all its keys.
 */

import { asFailure, ifFailed, isTemporary } from '../../client/command.ts';
import { ClientPool } from '../../client/pool.ts';
import { answeringNodes, type Topology } from '../../cluster/model/topology.ts';
import { joinLimits, stillWaiting } from '../../context/context.ts';
import { anySignal } from '../../core/any-signal.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { joinText, say } from '../../core/text.ts';
import { note, type TribEvent } from '../../events/events.ts';
import type { Lock } from '../../jobs/lock.ts';
import type { MoveContext } from '../../move/context.ts';
import { whyStale, withoutDoneMoves } from '../../plan/assess.ts';
import { followFailovers } from '../../plan/follow-failovers.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import type { PreflightResult } from '../../plan/reports.ts';
import { countMovedSlots } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { Inspector } from '../../preflight/inspector.ts';
import { preflight } from '../../preflight/rules.ts';
import { surveySettled } from '../settle.ts';
import type { Tally } from '../tally.ts';
import { Expectation } from './expectation.ts';
import { Totals } from './totals.ts';

type StallContext = Omit<MoveContext, 'failovers'>;

interface LockedRun {
  readonly plan: Plan;
  /** Before the first step. */
  readonly topology: Topology;
  readonly approved: readonly PreflightResult[];
  readonly lock: Lock;
  readonly tally: Tally;
}

/** The executor restores only the temporary settings that it has set itself, so these steps run again. */
const settings: readonly Step['kind'][] = ['replica-failover', 'replica-migration'];
/** These come from replies. Whatever else a run concludes without its lock is due to its own silence. */
const facts: readonly TribEvent['type'][] = ['keys-moved', 'slot-moved'];
/** A plan ends within this time after the failure of a step. */
const cleanUpMs = 5000;
const connectTimeoutMs = 5000;
const ping = { timeoutMs: 2000, waitMs: 0 };

export class Stalls {
  readonly #run: LockedRun;
  readonly #context: StallContext;
  readonly #isMove: boolean;
  readonly #expectation: Expectation;
  readonly #totals: Totals;

  constructor(run: LockedRun, context: StallContext) {
    const { plan, topology, tally } = run;
    this.#run = run;
    this.#context = context;
    this.#isMove = operationTraits[plan.operation].continuesAfterStall && countMovedSlots(plan) > 0;
    this.#expectation = new Expectation(plan, topology);
    this.#totals = new Totals(plan, topology, tally, context);
  }

  /** Returns the error that has stopped the plan, if any. Throws a TribError ("timeout") after a stall that ends the run. */
  async execute(execute: (rest: Plan, context: StallContext) => Promise<void>): Promise<unknown> {
    const { plan, lock } = this.#run;
    if (this.#isMove) await this.#totals.begin();
    for (let rest = plan; ;) {
      const [{ lease }, { steps }] = [lock, rest];
      if (lease !== undefined && this.#isMove) lease.onRequest = this.#expectation.saw;
      const emit = (event: TribEvent): void => {
        if (lease?.expiry === undefined || facts.includes(event.type)) this.#totals.emit(event, steps);
      };
      const signal = anySignal(this.#context.signal, lease?.signal);
      const failure = await execute(rest, { ...this.#context, emit, signal }).catch(
        (error: unknown) => error,
      );
      const expiry = (await this.#expiry()) ?? this.#endIfStalled(failure);
      if (expiry === undefined) return failure;
      rest = await this.#goOn(expiry);
    }
  }

  /** For work that only reads. A stall discards its events, and it begins again. Throws like `execute`. */
  async *read<Result>(work: () => AsyncGenerator<TribEvent, Result>): AsyncGenerator<TribEvent, Result> {
    for (;;) {
      const events: TribEvent[] = [];
      const beginMs = this.#context.clock.monotonicMs();
      const reading = collect(work(), events);
      await Promise.allSettled([reading]);
      const expiry = await this.#expiry();
      if (expiry !== undefined) await this.#goOn(expiry);
      else if (!this.#hasStalledSince(beginMs)) {
        yield* events;
        return reading;
      }
    }
  }

  /** A request can time out before the lock expires. */
  async #expiry(): Promise<TribError | undefined> {
    const { lease } = this.#run.lock;
    return this.#isMove ? lease?.expiryAfterSilence() : lease?.expiry;
  }

  #hasStalledSince(sinceMs: number): boolean {
    return this.#isMove && this.#run.lock.lease?.hasStalledSince(sinceMs) === true;
  }

  /** A shorter stall takes the same path if it has made the move fail. */
  #endIfStalled(failure: unknown): TribError | undefined {
    const isOfStall =
      isTemporary(failure) && this.#hasStalledSince(this.#context.clock.monotonicMs() - cleanUpMs);
    return isOfStall ? this.#run.lock.lease?.end(failure.message) : undefined;
  }

  /** Returns the rest of the plan under a new lock. */
  async #goOn(expiry: TribError): Promise<Plan> {
    const { lock, tally } = this.#run;
    while (this.#isMove && tally.isComplete && (await this.#untilConnected())) {
      try {
        await lock.takeAgain();
        return await this.#resumeFrom();
      } catch (error) {
        const { text } = asFailure(error);
        if ((await this.#expiry()) === undefined)
          throw new TribError(expiry.code, say`${expiry.text}\n${text}`, expiry.asCause);
      }
    }
    throw expiry;
  }

  /** Meanwhile this run is in the way of no other. False after the join timeout, or if the operator interrupts. */
  async #untilConnected(): Promise<boolean> {
    const context = this.#context;
    this.#run.lock.release();
    context.job.close();
    // The directory of the run stays closed until it has a new lock.
    using pool = new ClientPool({ ...context.pool.options, connectTimeoutMs }, context.clock);
    const nodes = answeringNodes(this.#run.topology);
    const ask = async (): Promise<boolean> => {
      const asking = nodes.map((node) =>
        pool
          .at({ id: node.id, address: context.pool.addressOf(node) })
          .pipeline([['PING']], ping)
          .catch(ifFailed(undefined)),
      );
      return (await Promise.all(asking)).some(Boolean);
    };
    const onWait = () => stillWaiting(context, 'trib reaches no node');
    const isConnected = await poll(ask, { ...joinLimits(context), onWait });
    return isConnected && !context.signal.aborted;
  }

  /** Throws a TribError with the reasons against it. */
  async #resumeFrom(): Promise<Plan> {
    const { plan, topology, approved, tally } = this.#run;
    const context = this.#context;
    // A source may have left the cluster by now.
    const seeds = [
      ...stepsOf(plan.steps, 'move-slots').map(({ target }) => target),
      ...answeringNodes(topology),
    ];
    const now = await surveySettled(
      context,
      seeds.map((node) => context.pool.addressOf(node)),
      { parts: { migrations: true } },
    );
    const hasWork = (step: Step): boolean =>
      step.kind === 'move-slots'
        ? withoutDoneMoves(followFailovers({ ...plan, steps: [step] }, now), now).steps.length > 0
        : !this.#totals.isFinished(step);
    const isOver = !plan.steps.some(hasWork);
    const steps = isOver ? [] : plan.steps.filter((step) => hasWork(step) || settings.includes(step.kind));
    const rest = { ...plan, steps };
    const changes = this.#expectation.changesIn(now, {
      moved: tally.movedSlots,
      migrations: context.journal.handOvers,
      replacedIds: context.learned.replaced,
    });
    const reasons = changes.length > 0 ? changes : whyStale(followFailovers(rest, now), now);
    if (reasons.length > 0) throw new TribError('unsafe', joinText(reasons));
    const news = [...preflight(await new Inspector(context).inspect(rest, now), approved)];
    await this.#totals.catchUp(rest, now);
    for (const guard of context.guards.all) guard.forgetLag();
    for (const event of [...news, goesOn]) context.emit(event);
    return rest;
  }
}

const goesOn = note('trib was suspended or cut off. The slots are as it left them, so the move goes on.');

async function collect<Result>(
  work: AsyncGenerator<TribEvent, Result>,
  events: TribEvent[],
): Promise<Result> {
  for (;;) {
    const next = await work.next();
    if (next.done === true) return next.value;
    events.push(next.value);
  }
}

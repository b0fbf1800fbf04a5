/** Records the progress of an operation, to report what is left and how to continue if it ends early. */

import { seedsOf } from '../cluster/remedy.ts';
import type { Topology } from '../cluster/topology.ts';
import type { Finished, TribEvent } from '../context/events.ts';
import { Conflict } from '../context/jobs/conflict.ts';
import { advice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { isCausedBy, TribError } from '../core/errors.ts';
import { AtomicMigrationFailed } from '../move/atomic/failure.ts';
import { leavesEvidence } from '../move/journal/open.ts';
import { MoveStopped } from '../move/stop.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { isBlank } from '../plan/steps/step-kind.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { KeysDiffer } from '../transfer/keys-differ.ts';
import { KeysStay } from '../transfer/stuck-slot.ts';
import { commandWithAccess } from './advised-access.ts';
import { commandToContinue, howLines } from './continuation.ts';
import type { Journal } from './journal.ts';
import { isWorthResuming, slotsAtTarget, slotsLeft, stepsLeft } from './left-of-plan.ts';
import type { Session } from './session.ts';
import type { StopTexts } from './views/output.ts';

/** A move that could still ask both masters has said which slots are open. */
const namingOpenSlots = [MoveStopped, KeysDiffer, KeysStay, AtomicMigrationFailed];

export class RunRecord {
  readonly #session: Session;
  readonly #journal: Journal;
  readonly #texts: StopTexts | undefined;
  readonly #moved = new SlotSet();
  /** Slots that an earlier run of the plan moved. */
  #movedBefore = new SlotSet();
  readonly #finishedSteps = new Set<number>();
  planFile: string | undefined;
  #topology: Topology | undefined;
  #plan: Plan | undefined;
  /** False for a plan from a file. */
  readonly #isOwnPlan: boolean;
  #began = false;
  #hasMoved = false;
  #finished: Finished | undefined;

  constructor(planFile: string | undefined, session: Session, journal: Journal, texts?: StopTexts) {
    this.#texts = texts;
    this.planFile = planFile;
    this.#isOwnPlan = planFile === undefined;
    this.#session = session;
    this.#journal = journal;
  }

  saw(event: TribEvent): void {
    switch (event.type) {
      case 'planned':
        this.#plan = event.plan;
        this.#finishedSteps.clear();
        this.#topology = event.topology;
        this.#movedBefore = slotsAtTarget(event.plan, event.topology);
        break;
      case 'step-started':
        this.#began = true;
        this.#hasMoved ||= event.step.kind === 'move-slots';
        break;
      case 'step-finished':
        this.#finishedSteps.add(event.index);
        break;
      case 'node-restarted':
        // The seed may lose its address in its own restart; this node keeps the one that it has now.
        if (this.#plan !== undefined) this.#plan = { ...this.#plan, seed: event.node };
        break;
      case 'slot-moved':
        this.#moved.add(event.slot);
        break;
      case 'finished':
        this.#finished = event;
        break;
    }
  }

  /** The cluster when the plan was made. */
  get topology(): Topology | undefined {
    return this.#topology;
  }

  get finished(): Finished | undefined {
    return this.#finished;
  }

  get isRepairDone(): boolean {
    return this.#plan?.operation === 'fix' && this.#began && this.#isOwnPlan && this.left.length === 0;
  }

  /** Steps that are not finished. */
  get left(): Step[] {
    return this.#plan === undefined ? [] : stepsLeft(this.#plan, this.#moved, this.#finishedSteps);
  }

  /** Lines with the command that continues; empty if nothing is left. */
  howToContinue(left: readonly Step[], aim = 'To continue'): string[] {
    const repeat = this.#texts?.repeat;
    if (repeat !== undefined && this.#plan !== undefined) return [repeat.how(this.#plan)];
    return howLines(aim, this.commandsToContinue(left), this.#session);
  }

  whatIsLeft(left: readonly Step[]): string {
    if (this.#texts?.repeat !== undefined) return this.#texts.repeat.whatIsLeft;
    const slots = slotsLeft(left, new SlotSet([...this.#movedBefore, ...this.#moved]));
    if (slots > 0) return `Stopped: ${counted(this.#moved.size, 'slot')} moved, ${slots} left.`;
    if (!this.#canResume(left)) return 'Stopped: all changes are made, so there is nothing to resume.';
    return `Stopped: ${counted(left.length, 'step')} left.`;
  }

  commandsToContinue(left: readonly Step[]): string[] {
    return this.#commandsFor(left).map((line) => commandWithAccess(line, this.#session.sides));
  }

  #commandsFor(left: readonly Step[]): string[] {
    const plan = this.#plan;
    if (plan === undefined || !this.#canResume(left)) return [];
    const flags = this.#texts?.resumeWords ?? [];
    const file = this.planFile;
    if (file === undefined) {
      const isMove = left.some(({ kind }) => kind === 'move-slots');
      return isMove ? [commandToContinue(plan, undefined, flags, 'fix')] : [];
    }
    // With --yes, resume takes the latest plan for the cluster.
    const isLatest =
      this.#journal.holds(file) && this.#journal.others(file, plan).every((other) => other.file < file);
    return [commandToContinue(plan, isLatest ? undefined : file, flags)];
  }

  /** `trib resume` finds nothing to do if only waits are left, unless a cluster has not formed or moved keys are unchecked. */
  #canResume(left: readonly Step[]): boolean {
    const plan = this.#plan;
    if (plan === undefined || left.length === 0) return false;
    if (left.some(isWorthResuming) || plan.operation === 'create') return true;
    // A resumed plan no longer has the moves that are done.
    return (
      (leavesEvidence(plan) || !this.#isOwnPlan) && this.#journal.hasEvidenceOf(this.#topology?.nodes ?? [])
    );
  }

  /** Adds what is left and how to continue to an error that ended the operation early. */
  explain(error: unknown): unknown {
    const plan = this.#plan;
    if (!(error instanceof TribError) || plan === undefined || !this.#began) return error;
    // A plan for servers outside a cluster is not kept.
    if (this.#topology !== undefined && isBlank(this.#topology)) return error;
    const { left } = this;
    // The same command would move further slots.
    if (left.length === 0 && plan.operation === 'reshard')
      return withHint(error, ['All slots have moved, so do not repeat the reshard.']);
    if (left.length === 0 || (this.#texts?.repeat !== undefined && error.code === 'unsafe')) return error;
    // The plan no longer fits the cluster, so it cannot be resumed.
    const isOutdated = isCausedBy(error, [Conflict]);
    const isMoving = this.#hasMoved && slotsLeft(left, this.#movedBefore) > 0;
    const isUnknown = isMoving && !isOutdated && !isCausedBy(error, namingOpenSlots);
    return withHint(error, [
      isUnknown ? `Slots may still be open; see ${advice`trib check ${seedsOf(plan)}`}` : undefined,
      ...this.#howToReplace(error, plan),
      this.whatIsLeft(left),
      ...(isOutdated ? [] : this.howToContinue(left, 'To continue once the cause is removed')),
    ]);
  }

  /** "trib resume" alone would find the same conflict again. */
  #howToReplace(error: TribError, plan: Plan): string[] {
    const { isTerminal, sides } = this.#session;
    const isMove = this.left.some(({ kind }) => kind === 'move-slots');
    if (!isTerminal || !isMove || !(error instanceof KeysDiffer) || !error.mayReplace) return [];
    const fix = commandWithAccess(commandToContinue(plan, undefined, ['--replace'], 'fix'), sides);
    return howLines('To keep the values of the source', [fix], this.#session);
  }
}

function withHint(error: TribError, lines: readonly (string | undefined)[]): TribError {
  const hint = [error.hint, ...lines].filter((line) => line !== undefined).join('\n');
  return new TribError(error.code, error.message, { hint, cause: error });
}

/** Records the progress of an operation, from which endings/ says what is left and how to continue. */

import type { Finding } from '../../cluster/findings/finding.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { isPartial } from '../../cluster/model/merge.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { isCausedBy } from '../../core/errors.ts';
import { type Circumstances, RunOutcome } from '../../engine/outcome/outcome.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import type { DataFacts } from '../../losses/words/data-state.ts';
import { slotsAtTarget } from '../../plan/earlier/half-done.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { NotRestored } from '../../transfer/write/left-keys.ts';
import { setAsideFilesOf } from '../runs/earlier-losses.ts';
import { slotsLeft, stepsLeft } from '../runs/left-of-plan.ts';
import { unfinishedIn } from '../runs/meaning-of-run.ts';
import type { SavedPlans } from '../runs/saved-plans.ts';
import type { RunState } from './ending.ts';

export class RunRecord implements Circumstances {
  readonly savedPlans: SavedPlans;
  /** The engine keeps it up to date. */
  readonly outcome = new RunOutcome(this);
  readonly observed = this.outcome.observed;
  readonly #moved = new SlotSet();
  /** Slots that an earlier run of the plan moved. */
  #movedBefore = new SlotSet();
  readonly #finishedSteps = new Set<number>();
  /**
   * The file of the plan that the operator knows, and the one in which trib has saved it. Without --plan,
   * they are the same.
   */
  planFile: string | undefined;
  keptFile: string | undefined;
  #topology: Topology | undefined;
  #plan: Plan | undefined;
  /** False for a plan from a file. */
  readonly isOwnPlan: boolean;
  /** True if the run continues the work that an earlier run of the same command has left. */
  isRepetition = false;
  /** True if the run has ended with a loss or doubt, and has recorded that in its saved plan. */
  hasSavedLoss = false;
  /** The files with the copies that earlier runs have set aside. */
  setAsideFiles: readonly string[] = [];
  readonly unsavedTargets: Address[] = [];
  /** True if a temporary setting of the plan could not be restored. */
  leavesSetting = false;
  /** As it was last surveyed. */
  #cluster: Topology | undefined;
  /** A journal showed an unfinished move of this cluster when the plan was made. */
  #hadJournal = false;
  #began = false;
  #hasMoved = false;
  #finished: Finished | undefined;

  constructor(planFile: string | undefined, savedPlans: SavedPlans) {
    this.planFile = planFile;
    this.isOwnPlan = planFile === undefined;
    this.savedPlans = savedPlans;
  }

  saw(event: TribEvent): void {
    if ('topology' in event) this.#cluster = event.topology;
    switch (event.type) {
      case 'planned':
        this.#plan = event.plan;
        if (this.hasJournal) this.#noteJournal(event.topology);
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
      case 'note':
        if (event.unsaved !== undefined) this.unsavedTargets.push(event.unsaved);
        this.leavesSetting ||= event.leavesSetting === true;
        break;
      case 'finished':
        this.#finished = event;
        break;
    }
  }

  /** Reads what the ending needs of an earlier move, because its journal is deleted before the ending is written. */
  #noteJournal(topology: Topology): void {
    const { savedPlans } = this;
    this.#hadJournal = true;
    this.setAsideFiles = unfinishedIn(topology, savedPlans).flatMap((run) =>
      setAsideFilesOf(run, savedPlans),
    );
  }

  /** The cluster when the plan was made. */
  get topology(): Topology | undefined {
    return this.#topology;
  }

  get finished(): Finished | undefined {
    return this.#finished;
  }

  /**
   * A restore that has kept changed keys is done. Run again, it would bring back keys that clients have
   * deleted since.
   */
  sawError(error: unknown): void {
    if (this.#plan?.operation !== 'restore' || !isCausedBy(error, [NotRestored])) return;
    for (const [index, { kind }] of this.#plan.steps.entries())
      if (kind === 'restore-files') this.#finishedSteps.add(index);
  }

  /**
   * `trib resume` must not take such a plan up after its error, as when a repair has only reported a loss.
   */
  get isDone(): boolean {
    const rule = this.#traits?.endsWithItsSteps;
    const ends = rule === 'unless-from-file' ? this.isOwnPlan : rule === true;
    return ends && this.#began && this.left.length === 0;
  }

  /** The same command is refused until `trib resume` has shown the loss of this run. */
  get barsRepetition(): boolean {
    return this.hasSavedLoss && this.#traits?.resumesEarlierPlan === true;
  }

  get isContinuable(): boolean {
    return this.#traits?.mayBeRepeated === 'with-saved-plan' && this.keptFile !== undefined;
  }

  get #traits() {
    return this.#plan && operationTraits[this.#plan.operation];
  }

  /** Steps that are not finished. */
  get left(): Step[] {
    return this.#plan === undefined ? [] : stepsLeft(this.#plan, this.#moved, this.#finishedSteps);
  }

  get plan(): Plan | undefined {
    return this.#plan;
  }

  get cluster(): Topology | undefined {
    return this.#cluster;
  }

  get hasBegun(): boolean {
    return this.#began;
  }

  get hasMoved(): boolean {
    return this.#hasMoved;
  }

  get movedSlots(): number {
    return this.#moved.size;
  }

  /** The slots of the plan that this run and earlier ones have moved. */
  get slotsAtTarget(): SlotSet {
    return new SlotSet([...this.#movedBefore, ...this.#moved]);
  }

  slotsIn(left: readonly Step[]): number {
    return slotsLeft(left, this.slotsAtTarget);
  }

  get state(): RunState {
    return { data: this.outcome.judged.summary, keyNames: [...this.observed.keyNames] };
  }

  get problems(): readonly Finding[] {
    const cluster = this.#cluster;
    return cluster === undefined || isPartial(cluster) || this.#plan?.operation === 'create'
      ? []
      : findProblems(cluster);
  }

  get hasJournal(): boolean {
    return this.savedPlans.hasJournalOf(this.#cluster?.nodes ?? []);
  }

  earlierMove(isOk: boolean): DataFacts['earlierMove'] {
    if (this.hasJournal) return 'unchecked';
    const isJudge = !this.isOwnPlan || this.isRepetition || this.#traits?.finishesOtherPlans === true;
    return this.#hadJournal && isJudge && isOk ? 'checked' : undefined;
  }

  /** Returns the addresses through which advised commands reach the cluster. */
  seeds(): string {
    return this.#cluster === undefined ? 'HOST:PORT' : seedsOf(this.#plan ?? this.#cluster);
  }
}

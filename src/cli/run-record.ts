/** Records the progress of an operation, to report what is left and how to continue if it ends early. */

import type { Finding } from '../cluster/finding.ts';
import { findProblems } from '../cluster/health.ts';
import { isPartial } from '../cluster/merge.ts';
import { seedsOf } from '../cluster/remedy.ts';
import type { Topology } from '../cluster/topology.ts';
import { answeringNodes, nameOfNode, replicasOf } from '../cluster/topology.ts';
import type { Finished, TribEvent } from '../context/events.ts';
import { Conflict } from '../context/jobs/conflict.ts';
import { advice, adviceIn, commandLine, inMessage, replaceAdvice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { isCausedBy, TribError } from '../core/errors.ts';
import { nothingChanged } from '../core/hint.ts';
import type { DataFacts } from '../engine/outcome/data.ts';
import { Observed } from '../engine/outcome/observed.ts';
import { AtomicMigrationFailed } from '../move/atomic/failure.ts';
import { leavesEvidence } from '../move/journal/open.ts';
import { KeysStay } from '../move/migrate/stuck-slot.ts';
import { MoveStopped, noOpenSlot } from '../move/stop.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import { isBlank } from '../plan/steps/step-kind.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { KeysDiffer, keysOfSlots } from '../transfer/keys-differ.ts';
import { commandWithAccess } from './advised-access.ts';
import { commandToContinue, howLines } from './continuation.ts';
import type { Words } from './endings/completed.ts';
import { seeCluster, wordsOfShortfall, wordsOfSuccess } from './endings/completed.ts';
import type { RunState } from './endings/ending.ts';
import type { Journal } from './journal.ts';
import { isWorthResuming, slotsAtTarget, slotsLeft, stepsLeft } from './left-of-plan.ts';
import type { Session } from './session.ts';
import type { StopTexts } from './views/output.ts';

/** A move that could still ask both masters has said which slots are open. */
const namingOpenSlots = [MoveStopped, KeysDiffer, KeysStay, AtomicMigrationFailed];

const allMoved = 'All slots have moved, so do not repeat the reshard.';
const onceRemoved = 'To continue once the cause is removed';
const mayBeOpen = 'Slots may still be open.';

export class RunRecord {
  readonly #session: Session;
  readonly #journal: Journal;
  readonly #texts: StopTexts | undefined;
  readonly #observed = new Observed();
  readonly #moved = new SlotSet();
  /** Slots that an earlier run of the plan moved. */
  #movedBefore = new SlotSet();
  readonly #finishedSteps = new Set<number>();
  planFile: string | undefined;
  #topology: Topology | undefined;
  #plan: Plan | undefined;
  /** False for a plan from a file. */
  readonly #isOwnPlan: boolean;
  /** As it was last surveyed. */
  #cluster: Topology | undefined;
  /** The journal had an unfinished move of this cluster when the plan was made. */
  #hadEvidence = false;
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
    this.#observed.saw(event);
    if ('topology' in event) this.#cluster = event.topology;
    switch (event.type) {
      case 'planned':
        this.#plan = event.plan;
        this.#hadEvidence ||= this.#hasEvidence;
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
  #howToContinue(left: readonly Step[], aim = 'To continue'): string[] {
    const repeat = this.#texts?.repeat;
    if (repeat !== undefined && this.#plan !== undefined) return [repeat.how(this.#plan)];
    return howLines(aim, this.#commandsFor(left)[0], this.#session);
  }

  #whatIsLeft(left: readonly Step[]): string {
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
      return isMove ? [commandToContinue(this.#seeds(), undefined, flags, 'fix')] : [];
    }
    // With --yes, resume takes the latest plan for the cluster, unless one deletes keys.
    const isLatest =
      this.#journal.holds(file) &&
      this.#journal
        .others(file, plan)
        .every(
          (other) =>
            other.file < file && ![plan, other.plan].some(({ operation }) => operation === 'delete-keys'),
        );
    return [commandToContinue(seedsOf(plan), isLatest ? undefined : file, flags)];
  }

  /** `trib resume` finds nothing to do if only waits are left, unless a cluster has not formed or moved keys are unchecked. */
  #canResume(left: readonly Step[]): boolean {
    const plan = this.#plan;
    if (plan === undefined || left.length === 0) return false;
    if (left.some(isWorthResuming) || plan.operation === 'create') return true;
    // A resumed plan no longer has the moves that are done.
    return (leavesEvidence(plan) || !this.#isOwnPlan) && this.#hasEvidence;
  }

  /** The ending after a signal. `message`: what an exit at once leaves behind. */
  stopped(left: readonly Step[], message = this.#whatIsLeft(left)): Words {
    return { message, hint: this.#howToContinue(left)[0] ?? seeCluster(this.#seeds()) };
  }

  /** The ending of a run without an error; undefined for a plain success. */
  completed(): Words | undefined {
    const [observed, finished] = [this.#observed, this.#finished];
    if (finished?.outcome !== 'done') return undefined;
    if (!finished.ok) return wordsOfShortfall(observed, this.#seeds());
    const isEventful = observed.isEventful || this.#earlierMove === 'checked';
    if (!isEventful || finished.operation === 'sync') return undefined;
    const words = wordsOfSuccess(observed, this.#seeds());
    // A repair finishes only the open slots of a move.
    const hasRest =
      finished.operation === 'fix' &&
      this.#plan !== undefined &&
      this.#journal.others(this.planFile ?? '', this.#plan).some(({ plan }) => countMovedSlots(plan) > 0);
    return hasRest ? { ...words, hint: this.#howToResume } : words;
  }

  get state(): RunState {
    // A refusal can quote them.
    const problems = this.#problems;
    return {
      data: this.#observed.describeData(this.#plan, this.#earlierMove, this.#finished?.ok ? [] : problems),
      progress: [
        allMoved,
        mayBeOpen,
        noOpenSlot,
        this.#whatIsLeft(this.left),
        ...problems.map(({ message }) => message),
      ],
      keyNames: [...this.#observed.keyNames],
    };
  }

  get #problems(): readonly Finding[] {
    const cluster = this.#cluster;
    return cluster === undefined || isPartial(cluster) || this.#plan?.operation === 'create'
      ? []
      : findProblems(cluster);
  }

  get hasBegun(): boolean {
    return this.#began;
  }

  get #hasEvidence(): boolean {
    return this.#journal.hasEvidenceOf(this.#cluster?.nodes ?? []);
  }

  get #earlierMove(): DataFacts['earlierMove'] {
    if (this.#hasEvidence) return 'unchecked';
    const isJudge = !this.#isOwnPlan || this.#plan?.operation === 'fix';
    return this.#hadEvidence && isJudge && this.#finished?.ok === true ? 'checked' : undefined;
  }

  get #howToResume(): string {
    return `To finish the move that was interrupted: ${advice`trib resume ${this.#seeds()}`}`;
  }

  /** Those of the run, with another node if the first may be down. `trouble`: a message that can name further such nodes. */
  #seeds(trouble = ''): string {
    const cluster = this.#cluster;
    if (cluster === undefined) return 'HOST:PORT';
    const isSound = (name: string): boolean => !this.#observed.troubled.has(name) && !trouble.includes(name);
    const given = this.#plan ?? cluster;
    if (seedsOf(given).split(',').some(isSound)) return seedsOf(given);
    return seedsOf(
      given,
      answeringNodes(cluster)
        .filter((node) => isSound(nameOfNode(node)))
        .slice(0, 1),
    );
  }

  /** Adds what is left and how to continue to an error that ended the operation early. */
  explain(error: unknown): unknown {
    if (!(error instanceof TribError)) return error;
    if (error instanceof KeysDiffer)
      for (const name of keysOfSlots(error.found)) this.#observed.keyNames.add(name);
    // The hint of a refused connection is for a wrong address.
    const own =
      this.#began && error.code === 'connect' && error.hint?.endsWith('?') ? [] : (error.hint ?? []);
    const lines = [own, this.#began ? this.#afterStop(error) : this.#afterRefusal(error)].flat();
    const { progress } = this.state;
    const hasStep = lines.some((line) => !progress.includes(line) && line !== nothingChanged);
    const seeds = this.#seeds(this.#began ? error.message : '');
    if (!hasStep && this.#began) lines.push(seeCluster(seeds));
    // The node that the operator has named may be the one that has failed.
    const usual = this.#plan && [commandLine`trib check`, commandLine`trib check ${seedsOf(this.#plan)}`];
    const hint = replaceAdvice(lines.join('\n'), (line) =>
      usual?.includes(line) ? advice`trib check ${seeds}` : inMessage(line),
    );
    return hint === (error.hint ?? '')
      ? error
      : new TribError(error.code, error.message, { hint, cause: error });
  }

  /** An unfinished move is the likely cause, and `trib fix` would finish only its open slots. */
  #afterRefusal({ code, message, hint = '' }: TribError): string[] {
    const isNamed = `${message} ${hint}`.includes('trib resume');
    const isMasterDown = this.#problems.some(({ kind }) => kind === 'master-unavailable');
    if (isMasterDown && code !== 'usage' && adviceIn(`${message} ${hint}`).length === 0)
      return [seeCluster(this.#seeds())];
    if (isNamed || !this.#hasEvidence) return [];
    if (this.#isOwnPlan) return [this.#howToResume];
    return hint.includes('--roll-back') ? this.#howToContinue(this.left, onceRemoved) : [];
  }

  #afterStop(error: TribError): string[] {
    const { left } = this;
    // A plan for servers outside a cluster is not kept.
    if (this.#topology !== undefined && isBlank(this.#topology)) return [];
    // The same command would move further slots.
    if (left.length === 0 && this.#plan?.operation === 'reshard') return [allMoved];
    if (left.length === 0 || (this.#texts?.repeat !== undefined && error.code === 'unsafe')) return [];
    // The plan no longer fits the cluster, so it cannot be resumed.
    const isOutdated = isCausedBy(error, [Conflict]);

    const isMoving = this.#hasMoved && slotsLeft(left, this.#movedBefore) > 0;
    return [
      ...(isMoving && !isOutdated && !isCausedBy(error, namingOpenSlots) ? [mayBeOpen] : []),
      ...this.#howToReplace(error),
      this.#whatIsLeft(left),
      ...(isOutdated ? [] : this.#howToContinue(left, this.#aimAfter(error))),
    ];
  }

  /** A master that returns without the moved keys makes its replicas drop them too. */
  #aimAfter({ code, message }: TribError): string {
    const cluster = this.#cluster;
    if (code !== 'connect' || !this.#hasMoved || cluster === undefined) return onceRemoved;
    const down = cluster.nodes.find((node) => message.split(/[:.,]? /).includes(nameOfNode(node)));
    return down?.role === 'master' && replicasOf(cluster, down.id).length === 0
      ? `${nameOfNode(down)} has no replica, so clients get errors while it is down. Start it again, with its data. To continue then`
      : 'Do not start a failed master again yet. To continue, or to see what that needs';
  }

  /** "trib resume" alone would find the same conflict again. */
  #howToReplace(error: TribError): string[] {
    const isMove = this.left.some(({ kind }) => kind === 'move-slots');
    if (!this.#session.isTerminal || !isMove || !(error instanceof KeysDiffer) || !error.mayReplace)
      return [];
    const fix = commandToContinue(this.#seeds(), undefined, ['--replace'], 'fix');
    return howLines('To keep the values of the source', fix, this.#session);
  }
}

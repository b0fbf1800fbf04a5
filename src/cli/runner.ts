/**
 * Runs an operation for a command: passes its events to the view, and answers, signals and keys to the operation, and
 * sets the exit code. If the operation ends early, the output says what is left and how to continue.
 */

import type { Connection } from '../client/connection.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { SeededOptions } from '../context/options.ts';
import { adviceKey } from '../core/advice.ts';
import { systemClock } from '../core/clock.ts';
import { exitCodes, TribError, textOfError } from '../core/errors.ts';
import { remediesFor, rendered } from '../core/render.ts';
import { ownLines, paragraphsOf, type Text } from '../core/text.ts';
import { outsiderWarnings } from '../engine/listed-outsiders.ts';
import type { RunOutcome } from '../engine/outcome/outcome.ts';
import type { WaitForNodesOptions } from '../engine/wait-for-nodes.ts';
import { type Finished, note, type TribEvent, unchanged, warning } from '../events/events.ts';
import { JobProgress } from '../jobs/job-progress.ts';
import type { LossListener } from '../move/journal/losses.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { MoveOptions, Plan, Step } from '../plan/plan.ts';
import type { CopySetup } from '../plan/steps/copy-setup.ts';
import { kindOf } from '../plan/steps/kinds.ts';
import { Pace } from '../throttle/pace.ts';
import { readerOf, textWithAccess } from './access/advised-access.ts';
import { approvesAll } from './access/environment.ts';
import type { Words } from './endings/completed.ts';
import { arrange } from './endings/ending.ts';
import { explain } from './endings/explain.ts';
import { withReportDetails, writeFailureData } from './endings/report-error.ts';
import {
  commandsToContinue,
  type EndedRun,
  reasonAndNext,
  wordsOfEnd,
  wordsOfPause,
  wordsOfStop,
} from './endings/rest.ts';
import { RunRecord } from './endings/run-record.ts';
import { writeEnding, writeMessage } from './endings/write.ts';
import { emptyPlan, writePlan } from './files/plan-store.ts';
import { type ChangeFlags, changeOptionsOf } from './flags/shared.ts';
import { Interrupts, type SignalName, signalCodes } from './process/interrupts.ts';
import { PaceKeys } from './process/pace-keys.ts';
import { tolerateLostOutput } from './process/standard-streams.ts';
import { Asker } from './questions/ask.ts';
import { wordsOfCopies } from './questions/copy-setup.ts';
import { KeptPace, type PacedLimits } from './runs/kept-pace.ts';
import { type Words as RequestWords, SavedPlans, type Unfinished } from './runs/saved-plans.ts';
import { EarlierRuns } from './runs/unfinished-plans.ts';
import { type Session, writeCluster } from './session.ts';
import { HumanNotes } from './views/human-notes.ts';
import type { Output, View } from './views/output.ts';
import { viewFor } from './views/view.ts';

export interface Setup {
  readonly output: Output;
  /** Commands without them change no cluster. */
  readonly flags?: ChangeFlags;
  /** It changes none although it has such flags. */
  readonly onlyReads?: boolean;
  /** Asked before the first change; ends with a question mark. Without it the plan is approved. */
  readonly question?: string | undefined;
  /** Approves the plans for which this is false without the question. */
  readonly asksOnlyFor?: ((plan: Plan) => boolean) | undefined;
  /** The question as scripts that answer through a pipe expect it; by default it ends with " (yes/no)? ". */
  readonly questionOnPipe?: string;
  /** Adds to an error what only the command knows. */
  readonly reword?: (error: unknown) => unknown;
  /** The plan that is run, and the file that it was read from. */
  readonly planOrigin?: Pick<Unfinished, 'file' | 'plan'> | undefined;
}

/** The request of an operation throws this to end it with success, where redis-cli succeeds without a change. */
export class NothingToDo extends Error {
  readonly operation: Finished['operation'];
  /** A sentence. */
  readonly state: Text;

  constructor(operation: Finished['operation'], state: Text) {
    super(rendered(state));
    this.state = state;
    this.operation = operation;
  }
}

export class Runner {
  /** The command adds its own options to these, and passes the events of its operation to `run`. */
  readonly options: SeededOptions & WaitForNodesOptions & LossListener & { readonly outcome: RunOutcome };
  /** The cluster as the operation last checked it. */
  checked: Topology | undefined;
  /** The request, which is saved with the plan. */
  words: RequestWords | undefined;
  readonly #session: Session;
  readonly #setup: Setup;
  readonly #pace = new Pace(undefined, systemClock);
  readonly #keptPace = new KeptPace(this.#pace);
  readonly #progress = new JobProgress(systemClock);
  readonly #notes: HumanNotes;
  readonly #savedPlans = new SavedPlans();
  readonly #earlierRuns = new EarlierRuns(this.#savedPlans);
  readonly #record: RunRecord;
  readonly #run: EndedRun;
  readonly #interrupts: Interrupts;
  #view: View = { show() {}, pause() {} };
  /** How long the operator took to answer. */
  #answerMs = 0;
  #hasSurveyed = false;
  #hasSavedPlan = false;
  /** A pipe gets them last, where a success would be read. */
  #doubts: Text[] = [];
  /** What an interruption has left. Whether the journal of its move stays is known only at the end. */
  #left: readonly Step[] | undefined;

  constructor(session: Session, setup: Setup) {
    const { output, flags = {}, question, asksOnlyFor, planOrigin } = setup;
    this.#session = session;
    this.#setup = setup;
    this.#notes = new HumanNotes(session, this.#pace, this.#progress);
    this.#record = new RunRecord(planOrigin?.file, this.#savedPlans);
    this.#record.keptFile = planOrigin && this.#savedPlans.fileOf(planOrigin.file, planOrigin.plan);
    this.#run = { record: this.#record, session, texts: output.stop };
    const openConnections = new Set<Connection>();
    this.#interrupts = new Interrupts({
      texts: output.stop,
      show: (text) => {
        this.#view.pause();
        session.printError(ownLines(text));
      },
      showEnd: (message) => this.#writeEnding(wordsOfStop(this.#run, this.#record.left, message)),
      beforeExit: (name) => {
        for (const connection of openConnections) connection.withdraw();
        this.#endOutput(name);
      },
    });
    const isApproved = flags.yes || approvesAll(process.env);
    const asks = question !== undefined && !(output.alwaysAsks ? flags.yes : isApproved);
    const offers = session.canAsk && session.dialect === undefined && !isApproved && !flags['dry-run'];
    const offer = (_: unknown, copies: readonly CopySetup[]): Promise<boolean> => {
      const words = wordsOfCopies(copies);
      this.#view.show(note(words.reason));
      return this.#confirm(words.question);
    };
    this.options = {
      ...session.connection,
      client: { ...session.connection.client, openConnections, onReach: session.sides.cluster.live?.onReach },
      ...changeOptionsOf(flags),
      copySetup: flags['copy-setup'] || (offers && offer),
      signal: this.#interrupts.signal,
      pace: this.#pace,
      journalDir: this.#savedPlans.dir,
      outcome: this.#record.outcome,
      onLosses: this.#earlierRuns.onLosses,
      savePlan: (plan) => this.#save(this.#withProfiles(plan)),
      approve: asks ? async (plan) => asksOnlyFor?.(plan) === false || this.#confirm(question) : undefined,
    };
    // resume and apply keep the limits that `trib pace` has set, whatever rate or pause the plan has. Of the
    // flags for limits, they have only --max-load.
    if (planOrigin !== undefined) this.#keepPace({ engine: planOrigin.plan.options.engine });
  }

  get hasSucceeded(): boolean {
    return this.#record.finished?.outcome === 'done' && this.#record.finished.ok && !this.options.dryRun;
  }

  get #showsPlan(): boolean | undefined {
    const { approve, dryRun } = this.options;
    return (approve !== undefined && this.#setup.asksOnlyFor === undefined) || dryRun;
  }

  /** Throws what the operation throws. */
  async run(events: AsyncIterable<TribEvent>): Promise<void> {
    const session = this.#session;
    const record = this.#record;
    this.#view = await viewFor(session, this.#setup.output, this.#showsPlan);
    const keys =
      session.canAsk && session.isTerminal
        ? new PaceKeys(this.#pace, (text) => this.#view.show(note(text)))
        : undefined;
    this.#interrupts.listen();
    try {
      for await (const event of unlessNothingToDo(events, record.outcome)) {
        this.#interrupts.saw(event);
        if (this.#interrupts.hasWorkBegun) tolerateLostOutput();
        keys?.saw(event);
        if (event.type === 'planned') this.#nameProfile();
        if (event.type === 'finished' || event.type === 'paced') await this.#updateFiles(event);
        record.saw(event);
        session.sides.cluster.live?.learn(record.cluster, record.observed.troubled);
        this.#progress.saw(event);
        if (event.type === 'checked') this.checked = event.topology;
        const earlier = [
          ...this.#outsidersIn(event),
          ...this.#earlierRuns.warningsBefore(event, record.keptFile),
        ];
        for (const shown of [...earlier, ...this.#toShow(this.#earlierRuns.withResume(event))])
          this.#view.show(shown);
      }
    } catch (error) {
      // The error repeats most doubts.
      const repeated = new Set(paragraphsOf(textOfError(error)).map(adviceKey));
      this.#doubts = this.#doubts.filter((doubt) => !repeated.has(adviceKey(doubt)));
      record.sawError(error);
      if (record.isDone) this.#removePlan();
      throw await this.#explained(this.#setup.reword?.(error) ?? error);
    } finally {
      for (const doubt of this.#doubts) this.#view.show(warning(doubt));
      this.#view.pause();
      keys?.stop();
      this.#interrupts.close();
    }
    this.#end();
  }

  /** Makes this run continue an unfinished earlier one. `output` shows the work that is left. */
  async resumeFrom({ file, plan }: Unfinished, output: Output): Promise<void> {
    const record = this.#record;
    record.isRepetition = true;
    [record.keptFile, record.planFile] = [file, file];
    this.#keepPace(plan.options);
    // Only the view for humans changes, so that the output for programs keeps its fields.
    if (this.#session.mode !== 'human') return;
    this.#view.pause();
    this.#view = await viewFor(this.#session, output, this.#showsPlan);
  }

  /**
   * Keeps the limits that `trib pace` has set in earlier runs, unless the options in `line` override them.
   */
  #keepPace(line: Partial<MoveOptions>): void {
    const { maxLoadPercent } = this.options;
    this.#keptPace.resumeFrom(this.#savedPlans.pacedIn(this.#record.keptFile), { ...line, maxLoadPercent });
  }

  get #paced(): PacedLimits | undefined {
    return this.#keptPace.toSave(this.#record.plan?.options);
  }

  #end(): void {
    const [session, record] = [this.#session, this.#record];
    const { finished } = record;
    if (session.mode === 'human' && this.#left !== undefined)
      this.#writeEnding(wordsOfPause(this.#run, this.#left));
    else if (session.isTerminal && this.#changesCluster) this.#writeEnding(wordsOfEnd(this.#run));
    process.exitCode = exitCodeAfter(finished, this.#interrupts.exitCode);
    if (finished?.outcome === 'done') this.#removePlan();
  }

  get #changesCluster(): boolean {
    return this.#setup.flags !== undefined && this.#setup.onlyReads !== true;
  }

  async #explained(error: unknown): Promise<unknown> {
    const record = this.#record;
    const fields = this.#view.reports;
    if (!this.#changesCluster) return withReportDetails(error, { fields });
    const hasLoss = !this.options.dryRun && this.#earlierRuns.noteFailure(record.keptFile);
    // The file of --plan is refused now, so the ending has to advise the saved plan.
    if (hasLoss) record.planFile = record.keptFile;
    record.hasSavedLoss = hasLoss;
    const explained = error instanceof TribError ? explain(error, this.#run) : error;
    // The engine completes the errors that it knows.
    const end = error instanceof TribError ? undefined : record.outcome.endBy(error);
    const isBadInput = error instanceof TribError && error.code === 'usage' && !record.hasBegun;
    return withReportDetails(explained, { fields, end, state: isBadInput ? undefined : record.state });
  }

  #writeEnding(words: Words | undefined): void {
    if (words === undefined) return;
    const { state } = this.#record;
    const { sides, names } = this.#session;
    const [message, hint] = [textWithAccess(words.message, sides), remediesFor(readerOf(sides), words.hint)];
    this.#view.pause();
    if (this.#changesCluster)
      writeEnding(arrange(message, hint, state.data), state.keyNames, undefined, names);
    else writeMessage(message, undefined, names);
  }

  #removePlan(): void {
    const { keptFile } = this.#record;
    if (keptFile !== undefined && !this.options.dryRun) this.#savedPlans.remove(keptFile);
  }

  /** Programs get their document or last event even if a signal ends the process at once. */
  #endOutput(name: SignalName): void {
    const { mode, sides } = this.#session;
    if (mode === 'human' || this.#record.finished !== undefined) return;
    const code = name === 'SIGINT' ? 'interrupted' : 'terminated';
    const record = this.#record;
    const hint = record.hasBegun
      ? remediesFor(readerOf(sides), wordsOfStop(this.#run, record.left).hint)
      : undefined;
    const error = new TribError(code, `Stopped by ${name}.`, { hint }).after(record.outcome.endBy(undefined));
    writeFailureData({ error }, mode, signalCodes[name]);
    process.stdout.uncork();
  }

  /** Once. A check has them among its findings, and a plan or a topology file may add them. */
  #outsidersIn(event: TribEvent): TribEvent[] {
    if (this.#hasSurveyed || !('topology' in event)) return [];
    this.#hasSurveyed = true;
    const { seeds, profile } = this.#session.cluster;
    const isTyped = seeds.length > 1 && profile === undefined && this.#setup.planOrigin === undefined;
    return isTyped && event.type === 'surveyed' ? outsiderWarnings(event.topology) : [];
  }

  /** Adds what only the command line knows, and words some events as notes for people. */
  #toShow(event: TribEvent): TribEvent[] {
    if (event.type === 'planned') {
      this.#notes.cost = event.cost;
      return [{ ...event, plan: this.#withProfiles(event.plan) }, ...this.#paceNotes(event.plan)];
    }
    if (event.type === 'interrupted') {
      this.#left = event.left;
      return [{ ...event, continueWith: commandsToContinue(this.#run, event.left) }];
    }
    if (event.type === 'finished' && this.#session.isTerminal) {
      // The ending has them.
      if (event.ok) this.#doubts = [];
      return [{ ...event, tookMs: Math.max(0, event.tookMs - this.#answerMs) }];
    }
    if (this.#session.mode !== 'human')
      return [
        event.type === 'finished' && this.#changesCluster
          ? { ...event, ...reasonAndNext(this.#run, event) }
          : event,
      ];
    if (event.type === 'accounted' && event.doubt !== undefined)
      this.#doubts.push(...paragraphsOf(event.doubt));
    return this.#notes.toShow(event, {
      isDry: this.options.dryRun === true,
      hasMoved: this.#record.hasMoved,
    });
  }

  #paceNotes({ steps }: Plan): TribEvent[] {
    const text = this.#keptPace.note;
    return text !== undefined && steps.some((step) => kindOf(step).pacing !== 'none') ? [note(text)] : [];
  }

  /** Once, above the first plan. */
  #nameProfile(): void {
    const { profile, origin } = this.#session.cluster;
    if (profile === undefined || origin !== undefined || this.#record.topology !== undefined) return;
    this.#view.pause();
    writeCluster(this.#session);
  }

  #withProfiles(plan: Plan): Plan {
    const { cluster, source } = this.#session.sides;
    return {
      ...plan,
      ...(cluster.profile && { profile: cluster.profile.name }),
      ...(source?.profile && { sourceProfile: source.profile.name }),
    };
  }

  async #updateFiles(event: Finished | { readonly type: 'paced' }): Promise<void> {
    if (event.type === 'finished') await this.#writeUnsavedPlan(event);
    else this.#savedPlans.notePace(this.#record.keptFile, this.#paced);
  }

  /** Writes the file of --plan after a dry run with nothing to do, because a script applies it next. */
  async #writeUnsavedPlan({ operation, outcome }: Finished): Promise<void> {
    const [file, record] = [this.#setup.flags?.plan, this.#record];
    if (file === undefined || !this.options.dryRun || this.#hasSavedPlan || outcome === 'interrupted') return;
    const seed = record.cluster?.seed ?? this.options.seeds[0];
    const plan = record.plan ?? (seed && emptyPlan(operation, seed));
    if (plan === undefined) throw new Error('The dry run has neither a plan nor a cluster.');
    await writePlan(file, this.#withProfiles(plan));
    const isPlain = plan.steps.length > 0 || this.#session.mode !== 'human';
    const text = `There is nothing to do, so the plan in ${file} has no steps now.`;
    this.#view.show(isPlain ? { type: 'plan-saved', file } : note(text));
  }

  /** Saves the plan in the state folder, and in the file of --plan. */
  async #save(plan: Plan): Promise<string | undefined> {
    const [{ planOrigin, flags }, record] = [this.#setup, this.#record];
    if (planOrigin !== undefined) {
      this.#keepCopy(planOrigin.plan);
      return undefined;
    }
    const shown = (this.options.dryRun && record.plan && this.#withProfiles(record.plan)) || plan;
    const file = flags?.plan === undefined ? undefined : await writePlan(flags.plan, shown);
    this.#hasSavedPlan = file !== undefined;
    const kept = this.options.dryRun
      ? undefined
      : this.#savedPlans.keep(plan, record.topology, { words: this.words, paced: this.#paced });
    if (kept !== undefined && 'file' in kept) {
      // The earlier plan is deleted, because the new plan contains all that was left of it.
      if (record.isRepetition && record.keptFile !== kept.file) this.#removePlan();
      record.keptFile = kept.file;
    } else if (kept !== undefined && file === undefined)
      this.#view.show(warning(cannotKeep(this.#savedPlans.dir, kept.reason)));
    record.planFile = file ?? record.keptFile;
    return file;
  }

  /** The copy of a plan file holds what its run reports, for a repetition. */
  #keepCopy(plan: Plan): void {
    const record = this.#record;
    const isNeeded = operationTraits[plan.operation].resumesEarlierPlan && !this.options.dryRun;
    if (!isNeeded || record.keptFile !== undefined) return;
    const kept = this.#savedPlans.keep(plan, record.topology, { paced: this.#paced });
    if ('file' in kept) record.keptFile = kept.file;
  }

  async #confirm(question: Text): Promise<boolean> {
    this.#view.pause();
    const askedMs = systemClock.monotonicMs();
    const answer = await new Asker(this.#session).confirm(question, this.#setup.questionOnPipe);
    this.#answerMs += systemClock.monotonicMs() - askedMs;
    return answer;
  }
}

async function* unlessNothingToDo(
  events: AsyncIterable<TribEvent>,
  outcome: RunOutcome,
): AsyncGenerator<TribEvent, void> {
  try {
    yield* events;
  } catch (error) {
    if (!(error instanceof NothingToDo)) throw error;
    for (const event of unchanged(error.operation, error.state, 0)) yield outcome.saw(event);
  }
}

function cannotKeep(dir: string | undefined, reason: string): string {
  const where = dir === undefined ? '' : ` in ${dir}`;
  return `Cannot save the plan${where}: ${reason}. If this run is interrupted, "trib resume" will not find it. To save the plan elsewhere, use --plan FILE.`;
}

function exitCodeAfter(finished: Finished | undefined, signalCode: number | undefined): number {
  if (finished?.outcome === 'interrupted') return signalCode ?? exitCodes.interrupted;
  return finished?.ok === true ? exitCodes.ok : exitCodes.failed;
}

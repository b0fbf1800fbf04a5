/**
 * Shows an operation on a terminal: the plan, one progress line, warnings and the result. For pipes, pipe-view.ts
 * prints the lines of redis-cli, except with --quiet.
 */

import ora, { type Ora } from 'ora';
import { adviceKey, nothingChanged } from '../../../core/advice.ts';
import { systemClock } from '../../../core/clock.ts';
import type { Timer } from '../../../core/real-time.ts';
import { capital } from '../../../core/sentence.ts';
import type { Text } from '../../../core/text.ts';
import type { Finished, TribEvent } from '../../../events/events.ts';
import type { Plan } from '../../../plan/plan.ts';
import { readerOf } from '../../access/advised-access.ts';
import type { Session } from '../../session.ts';
import { cut } from '../cut.ts';
import { marked } from '../marks.ts';
import { type EventOf, linesFor, listedPlan, type Output, type Settled, type View } from '../output.ts';
import { costNotes } from '../safety-notes.ts';
import { withShortNames } from '../shown-names.ts';
import { printable } from '../style.ts';
import { groupCheckLines } from './group.ts';
import { checkLines, remainingLines } from './health.ts';
import { maySpin } from './open-question.ts';
import { planLines, previewFor, showsBeforeAndAfter, stepText } from './plans.ts';
import type { Checked } from './problems.ts';
import { Progress, waitingLine } from './progress.ts';
import { endingOf, reportLines } from './reports.ts';
import { duration, notice } from './text.ts';

/** No event reports the end of a wait, but these show that the operation has gone on. */
const followsWaits: ReadonlySet<TribEvent['type']> = new Set([
  'surveyed',
  'checked',
  'group-surveyed',
  'group-checked',
  'planned',
  'preflight',
  'step-finished',
  'node-restarted',
  'file-saved',
  'replied',
  'verified',
]);

export class TerminalView implements View {
  readonly #session: Session;
  readonly #output: Output;
  readonly #spinner: Ora;
  readonly #progress: Progress;
  /** The last check. */
  #checked: Checked | undefined;
  #plan: Plan | undefined;
  /** Result of an import or a restore. */
  #settled: Settled | undefined;

  readonly #retried = new Set<string>();
  readonly #showsPlan: boolean;
  /** Undefined while the spinner shows something else. */
  #progressLine: Text | undefined;
  #ticker: Timer | undefined;
  /** The last line of a step or of its progress, which returns after a wait. */
  #workLine: Text | undefined;
  #isWaiting = false;

  constructor(session: Session, output: Output, showsPlan: boolean) {
    this.#showsPlan = showsPlan;
    this.#session = session;
    this.#output = output;
    this.#spinner = ora({ stream: process.stdout, discardStdin: false, color: 'cyan' });
    this.#progress = new Progress(session, () => performance.now());
  }

  show(event: TribEvent): void {
    if (this.#isWaiting && followsWaits.has(event.type)) this.#endWait();
    const line = this.#progress.saw(event);
    if (line !== undefined) this.#showProgress(line);
    switch (event.type) {
      case 'checked':
        this.#checked = { topology: event.topology, findings: event.findings, reports: [], moves: [] };
        break;
      case 'group-checked':
        if (this.#output.findings === 'result')
          this.#print(groupCheckLines(event.group, event.findings, this.#session));
        break;
      case 'slots-examined':
        if (this.#checked !== undefined) this.#checked = { ...this.#checked, reports: event.slots };
        break;
      case 'slots-moving':
        if (this.#checked !== undefined) this.#checked = { ...this.#checked, moves: event.moves };
        break;
      case 'planned':
        this.#planned(event);
        break;
      case 'step-started':
        if (event.step.kind !== 'move-slots') this.#showWork(capital(stepText(event.step)));
        break;
      case 'waiting':
        this.#showWait(waitingLine(event));
        break;
      case 'retrying':
        this.#retrying(waitingLine(event));
        break;
      case 'keys-settled':
        this.#settled = event;
        break;
      case 'finished':
        this.#finished(event);
        break;
      default:
        this.#print(
          linesFor(event, this.#output.terminal?.on, this.#session) ?? reportLines(event, this.#session),
        );
    }
  }

  #showWork(line: Text): void {
    [this.#workLine, this.#isWaiting] = [line, false];
    this.#spin(line);
  }

  #showWait(line: Text): void {
    this.#isWaiting = true;
    this.#spin(line);
  }

  #endWait(): void {
    if (this.#workLine === undefined) this.pause();
    else this.#showWork(this.#workLine);
  }

  #showProgress(line: Text): void {
    this.#showWork(line);
    this.#progressLine = line;
    this.#ticker ??= systemClock.every(1000, () => {
      // The line of a wait that has an event says more.
      const standstill = this.#progressLine && this.#progress.standstill;
      if (standstill) this.#showProgress(standstill);
    });
  }

  pause(): void {
    this.#ticker?.cancel();
    this.#ticker = undefined;
    [this.#workLine, this.#isWaiting] = [undefined, false];
    this.#spinner.stop();
  }

  /** --quiet has no progress line, and must not be silent while a node is down. */
  #retrying(text: Text): void {
    this.#showWait(text);
    if (!this.#session.isQuiet || this.#retried.has(adviceKey(text))) return;
    this.#retried.add(adviceKey(text));
    this.#print(notice('warning', text, this.#session));
  }

  #planned(event: EventOf<'planned'>): void {
    const isCostShown = this.#preview(event);
    if (isCostShown || !this.#session.isTerminal || this.#session.isQuiet) return;
    this.#print(costNotes(event.cost).flatMap((note) => reportLines(note, this.#session)));
  }

  /** Returns true if the lines have stated the cost. */
  #preview(event: EventOf<'planned'>): boolean {
    const { plan, topology } = event;
    // A repair makes a plan for each round. The first is confirmed; later ones complete it.
    const isFirst = this.#plan === undefined;
    // Its last plan can have no steps, which must not hide the work of the earlier ones.
    if (isFirst || plan.steps.length > 0) this.#plan = plan;
    const given = this.#output.terminal?.preview?.(plan, topology);
    if (given === undefined || (!isFirst && this.#output.findings !== 'repaired')) return false;
    const preview = previewFor(readerOf(this.#session.sides), given);
    // The heading of a plan without steps is the result.
    const isShown = this.#showsPlan || plan.steps.length === 0;
    if (isShown && isFirst && this.#output.findings === 'repaired')
      this.#print([...this.#remaining(false), '']);
    this.#checked = undefined;
    const warnings = (preview.warnings ?? []).flatMap((text) => notice('warning', text, this.#session));
    this.#print(
      isShown
        ? planLines({ ...event, plan: listedPlan(event, this.#output) }, preview, this.#session)
        : warnings,
    );
    return showsBeforeAndAfter(event, preview, this.#session);
  }

  #finished(event: Finished): void {
    this.pause();
    if (this.#output.findings === 'hidden') return;
    const { paint, signs } = this.#session;
    if (this.#output.findings === 'result') {
      if (this.#checked !== undefined) this.#print(checkLines(this.#checked, this.#session));
      return;
    }
    if (event.outcome === 'declined') this.#print([nothingChanged]);
    if (event.outcome === 'planned') this.#print(['This was a dry run: nothing was changed.']);
    if (event.outcome === 'interrupted')
      this.#print([`${paint('yellow', signs.stopped)} Stopped after ${duration(event.tookMs)}`]);
    if (event.outcome !== 'done' || event.unchanged) return;
    // A repair has a plan without steps if it only checks the journal of an earlier move.
    const hasEnding = this.#plan?.steps.length !== 0 || this.#output.findings === 'repaired';
    const ending = hasEnding ? endingOf(this.#output, event, this.#plan, this.#settled) : undefined;
    if (ending !== undefined) this.#print([marked(event.ok ? 'done' : 'warning', ending, this.#session)]);
    this.#print(this.#remaining(true));
  }

  /** Problems found by the last check, for operations that repair or change the whole cluster. */
  #remaining(withRemedies: boolean): string[] {
    if (this.#checked === undefined || !this.#output.terminal?.showsRemaining) return [];
    return remainingLines(this.#checked, this.#session, withRemedies);
  }

  /** Prints lines above the progress line. */
  #print(lines: readonly Text[]): void {
    if (lines.length === 0) return;
    const wasSpinning = this.#spinner.isSpinning;
    this.#spinner.stop();
    this.#session.print(...lines);
    if (wasSpinning) this.#spinner.start();
  }

  #spin(text: Text): void {
    this.#progressLine = undefined;
    if (this.#session.isQuiet || !maySpin(() => this.pause())) return;
    // Cut the text to one line, or the display would jump.
    const room = this.#session.width - 3;
    // Progress lines already fit, and their colour codes must not be cut.
    const shown = printable(withShortNames(text, this.#session.names));
    this.#spinner.text = shown.includes('\u001b') ? shown : cut(shown, room);
    if (!this.#spinner.isSpinning) this.#spinner.start();
  }
}

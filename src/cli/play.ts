/**
 * Runs an operation and shows it: passes events to the view and signals and keys to the operation, and sets the exit
 * code. If the operation ends early, the output says what is left and how to continue.
 */

import { systemClock } from '../core/clock.ts';
import { exitCodes } from '../core/errors.ts';
import type { Plan } from '../plan/plan.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { Finished, TribEvent } from '../runtime/events.ts';
import type { OperationOptions } from '../runtime/options.ts';
import { Pace } from '../runtime/pace.ts';
import { Interrupts } from './interrupts.ts';
import { Journal } from './journal.ts';
import { PaceKeys } from './pace-keys.ts';
import { writePlan } from './plan-store.ts';
import { withFields } from './report-error.ts';
import { RunRecord } from './run-record.ts';
import type { Session } from './session.ts';
import { tolerateLostOutput } from './standard-streams.ts';
import type { Output } from './views/output.ts';
import { accountNotes, preflightNotes } from './views/safety-notes.ts';
import { viewFor } from './views/view.ts';

export interface PlayOptions {
  readonly output: Output;
  /** File of --plan; without it, the journal saves the plan. */
  readonly planFile?: string | undefined;
  /** Changes nothing and saves the plan only to `planFile`. */
  readonly dryRun?: boolean;
  /** The file that the plan was read from. */
  readonly planOrigin?: string | undefined;
  /** Asks for confirmation; undefined skips it. */
  readonly approve?: ((plan: Plan) => Promise<boolean>) | undefined;
}

/** Runs the operation that `begin` returns and sets the exit code. Throws what the operation throws. */
export async function play(
  session: Session,
  { output, planFile, dryRun = false, planOrigin, approve }: PlayOptions,
  begin: (options: OperationOptions) => AsyncGenerator<TribEvent, void>,
): Promise<void> {
  const view = await viewFor(session, output);
  const note = (severity: 'note' | 'warning', message: string): void =>
    view.show({ type: 'note', severity, message });
  const journal = new Journal();
  const record = new RunRecord(planOrigin, session, journal);
  const interrupts = new Interrupts({
    show: (text) => {
      view.pause();
      session.writeError(`${text}\n`);
    },
    howToGoOn: () => record.howToGoOn(record.left),
  });
  const pace = new Pace(undefined, systemClock);
  /** How long the operator took to answer. */
  let answerMs = 0;
  const keys =
    session.canAsk && session.isTerminal ? new PaceKeys(pace, (message) => note('note', message)) : undefined;
  const options: OperationOptions = {
    credentials: session.credentials,
    sourceCredentials: session.sourceCredentials,
    tls: session.tls,
    client: session.client,
    signal: interrupts.signal,
    pace,
    savePlan: async (plan) => {
      if (planOrigin !== undefined || (dryRun && planFile === undefined)) return undefined;
      if (planFile !== undefined) {
        record.planFile = await writePlan(planFile, plan);
        return planFile;
      }
      const kept = await journal.keep(plan, record.topology);
      if ('file' in kept) record.planFile = kept.file;
      else note('warning', cannotKeep(journal.dir, kept.reason));
      return undefined;
    },
    ...(approve === undefined
      ? {}
      : {
          approve: async (plan) => {
            view.pause();
            const askedMs = systemClock.monotonicMs();
            const answer = await approve(plan);
            answerMs += systemClock.monotonicMs() - askedMs;
            return answer;
          },
        }),
  };
  let hasGivenWay = false;
  /** Shown last, where a success would be read. */
  const doubts: string[] = [];
  let howToGoOn: readonly string[] = [];
  try {
    for await (const event of begin(options)) {
      interrupts.saw(event);
      if (interrupts.hasWorkBegun) tolerateLostOutput();
      keys?.saw(event);
      record.saw(event);
      if (event.type === 'interrupted') {
        view.show({ ...event, goOn: record.goOn(event.left) });
        howToGoOn = [record.whatIsLeft(event.left), ...record.howToGoOn(event.left)];
      } else if (event.type === 'finished' && session.isTerminal) {
        view.show({ ...event, tookMs: Math.max(0, event.tookMs - answerMs) });
      } else if (event.type === 'preflight' && session.mode === 'human') {
        for (const each of preflightNotes(event, dryRun)) view.show(each);
      } else if (event.type === 'accounted' && session.mode === 'human') {
        for (const each of accountNotes(event)) view.show(each);
        if (event.doubt !== undefined) doubts.push(event.doubt);
      } else if (event.type === 'giving-way' && session.mode === 'human') {
        if (!hasGivenWay && event.nodes.length > 0) note('note', givingWay(event));
        hasGivenWay ||= event.nodes.length > 0;
        view.show(event);
      } else view.show(event);
    }
    for (const doubt of doubts) note('warning', doubt);
    view.pause();
    if (session.mode === 'human' && howToGoOn.length > 0) session.writeError(`${howToGoOn.join('\n')}\n`);
    process.exitCode = exitCodeAfter(record.finished, interrupts.exitCode);
    const { planFile: kept } = record;
    if (record.finished?.outcome === 'done' && kept !== undefined && journal.holds(kept))
      journal.remove(kept);
  } catch (error) {
    for (const doubt of doubts) note('warning', doubt);
    view.pause();
    throw withFields(record.explain(error), view.reports);
  } finally {
    view.pause();
    keys?.stop();
    interrupts.close();
  }
}

function givingWay({ nodes, maxLoadPercent }: TribEvent & { type: 'giving-way' }): string {
  return `Giving way to the clients of ${nodes.map(formatAddress).join(', ')}: trib takes at most ${maxLoadPercent}% of a busy master's time (--max-load).`;
}

function cannotKeep(dir: string | undefined, reason: string): string {
  const where = dir === undefined ? '' : ` in ${dir}`;
  return `Cannot save the plan${where}: ${reason}. If this run is interrupted, "trib resume" will not find it. To save the plan elsewhere, use --plan FILE.`;
}

function exitCodeAfter(finished: Finished | undefined, signalCode: number | undefined): number {
  if (finished?.outcome === 'interrupted') return signalCode ?? exitCodes.interrupted;
  return finished?.ok === true ? exitCodes.ok : exitCodes.failed;
}

/** Prints the lines of redis-trib and redis-cli, for pipes and scripts. */

import type { Finding } from '../../cluster/findings/finding.ts';
import { describeImpact } from '../../cluster/outages/impact.ts';
import { outlookOf } from '../../cluster/outages/outlook.ts';
import { adviceKey, nothingChanged } from '../../core/advice.ts';
import { withFlagsOf } from '../../core/render.ts';
import { capital } from '../../core/sentence.ts';
import { say, type Text } from '../../core/text.ts';
import type { Finished, TribEvent } from '../../events/events.ts';
import { describeStep, type Step } from '../../plan/plan.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { readerOf } from '../access/advised-access.ts';
import type { Session } from '../session.ts';
import { checkLines } from './check-lines.ts';
import { groupCheckLines } from './group/lines.ts';
import { labelled } from './marks.ts';
import { clusterInfoLines } from './node-lines.ts';
import { type EventOf, linesFor, listedPlan, type Output, type PipeOutput, type View } from './output.ts';
import { stepLines } from './plan-lines.ts';

/** redis-cli prints a dot for each key; limit them. */
const maxDots = 100;

/** Like `redis-cli --raw`: one line for each array element. */
function rawText(reply: unknown, delimiter = '\n'): string {
  return Array.isArray(reply)
    ? reply.map((item) => rawText(item, delimiter)).join(delimiter)
    : String((reply as string | null) ?? '');
}

export class PipeView implements View {
  readonly #session: Session;
  /** Kinds of steps that have started before. */
  readonly #started = new Set<Step['kind']>();
  readonly #output: Output;
  readonly #lines: PipeOutput;
  readonly #progress: ((event: TribEvent) => string) | undefined;
  readonly #replies = { ok: 0, failed: 0 };
  #lineIsOpen = false;
  #waitsForJoin = false;
  #findings: readonly Finding[] = [];
  readonly #retries = new Set<string>();
  #planned: EventOf<'planned'> | undefined;
  /** The [OK] of an import or a restore, which is printed only after the keys were verified. */
  #success: Text[] = [];

  constructor(session: Session, output: Output) {
    this.#session = session;
    this.#output = output;
    this.#lines = output.pipe ?? {};
    this.#progress = this.#lines.progress?.();
  }

  show(event: TribEvent): void {
    this.#append(this.#progress?.(event) ?? '');
    const own = linesFor(event, this.#lines.on, this.#session);
    switch (event.type) {
      case 'checked':
        this.#checked(event);
        break;
      case 'group-checked':
        if (this.#output.findings !== 'hidden') this.#print(...groupCheckLines(event.group, event.findings));
        break;
      case 'planned':
        this.#planned = event;
        this.#printPlan(
          this.#lines.planned?.(event.plan, event.topology) ?? stepLines(listedPlan(event, this.#output)),
        );
        break;
      case 'plan-saved':
        this.#print(`The plan is saved: ${event.file}`);
        break;
      case 'step-started':
        if (event.index < event.count) this.#stepStarted(event.step);
        else this.#print(say`>>> ${capital(describeStep(event.step))}`);
        break;
      case 'step-finished':
        if (joins(event.step)) this.#waitsForJoin = false;
        if (this.#progress === undefined) this.pause();
        break;
      case 'waiting':
        if (this.#waitsForJoin) this.#append('.');
        break;
      case 'slot-moved': {
        if (this.#progress !== undefined) break;
        const ends = `from ${formatAddress(event.source)} to ${formatAddress(event.target)}`;
        const dots =
          event.keys > maxDots ? `${'.'.repeat(maxDots)} (${event.keys} keys)` : '.'.repeat(event.keys);
        this.#print(`Moving slot ${event.slot} ${ends}: ${dots}`);
        break;
      }
      case 'retrying':
        this.#retrying(say`*** ${mention(event.node)}: ${event.reason} (trying again)`);
        break;
      case 'replied':
        this.#replied(event, own);
        break;
      case 'note':
        this.#print(labelled(event.severity, event.message));
        break;
      case 'keys-settled':
        this.#success = own ?? [];
        break;
      case 'slots-moving':
        // A move in progress needs no remedy.
        this.#findings = this.#findings.filter(
          ({ kind }) => kind !== 'open-slots' && kind !== 'disagreement',
        );
        this.#print(...(own ?? []));
        break;
      case 'finished':
        this.#finished(event);
        break;
      default:
        this.#print(...(own ?? []));
    }
  }

  pause(): void {
    if (!this.#lineIsOpen) return;
    this.#session.write('\n');
    this.#lineIsOpen = false;
  }

  #print(...lines: readonly Text[]): void {
    if (lines.length === 0) return;
    this.pause();
    this.#session.print(...lines);
  }

  #append(text: string): void {
    if (text === '') return;
    this.#session.write(text);
    this.#lineIsOpen = !text.endsWith('\n');
  }

  #checked({ topology, findings }: TribEvent & { type: 'checked' }): void {
    if (this.#output.findings === 'hidden') return;
    if (this.#output.findings === 'result') {
      const impact = describeImpact(topology, findings);
      if (impact !== undefined) this.#print(impact);
      const outlook = outlookOf(topology, findings);
      if (outlook !== undefined) this.#print(outlook.message);
      this.#print(...clusterInfoLines(topology));
    }
    this.#findings = findings;
    this.#print(...checkLines(topology, findings, !this.#lines.checksQuietly));
  }

  #replied({ node, ok, reply }: TribEvent & { type: 'replied' }, own: readonly Text[] | undefined): void {
    this.#replies[ok ? 'ok' : 'failed']++;
    if (own === undefined)
      // Joining the parts would copy a large value once more.
      for (const part of [`${formatAddress(node)}: `, rawText(reply, this.#session.dialect?.delimiter), '\n'])
        this.#session.writeData(part);
    else this.#print(...own);
  }

  /** Prints repeated reasons only once. */
  #retrying(line: Text): void {
    if (!this.#retries.has(adviceKey(line))) this.#print(line);
    this.#retries.add(adviceKey(line));
  }

  #stepStarted(step: Step): void {
    this.#waitsForJoin = joins(step);
    const first = !this.#started.has(step.kind);
    this.#started.add(step.kind);
    this.#print(...(this.#lines.stepStarted?.(step, first) ?? [say`>>> ${capital(describeStep(step))}`]));
  }

  #finished(event: Finished): void {
    const { outcome, ok, unchanged } = event;
    const { planned, finished, success } = this.#lines;
    this.pause();
    if (ok) this.#print(...this.#success);
    this.#print(
      ...(finished?.(
        event,
        { replies: this.#replies, findings: this.#findings, planned: this.#planned },
        this.#session,
      ) ?? []),
    );
    if (outcome === 'done' && ok && !unchanged && success !== undefined)
      this.#print(labelled('done', success));
    if (outcome === 'declined') this.#print(nothingChanged);
    if (outcome === 'planned') {
      if (this.#planned !== undefined && planned !== undefined)
        this.#print(...stepLines(listedPlan(this.#planned, this.#output)));
      this.#print('Nothing was changed: this was a dry run.');
    }
  }

  #printPlan(lines: readonly Text[]): void {
    const reader = readerOf(this.#session.sides);
    this.#print(...lines.map((line) => withFlagsOf(reader, line)));
  }
}

/** Steps during which redis-cli prints dots. */
function joins({ kind }: Step): boolean {
  return kind === 'wait-joined' || kind === 'join';
}

/** Collects from the events of a run what its ending says about the data and the nodes. */

import type { Finding } from '../../cluster/findings/finding.ts';
import { say, type Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import type { DataFacts } from '../../losses/words/data-state.ts';
import { type JudgedData, judgeData } from '../../losses/words/data-state.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Account, Doubt } from '../../plan/reports.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { addAccounts } from './accounts.ts';

export class Observed {
  /** "A failed over to B." The same failover can be there twice. */
  readonly failovers: Text[] = [];
  /** The masters that have failed or restarted. */
  readonly troubled = new Set<string>();
  /** Those of warnings. */
  readonly doubts = new Set<Doubt>();
  readonly keyNames = new Set<string>();
  /** Of the last check, and the warnings after it. */
  findings: readonly Finding[] = [];
  warnings: Text[] = [];
  refusals = 0;
  account: Account | undefined;
  readonly #steps: { readonly index: number; readonly step: Step; isFinished: boolean }[] = [];
  readonly #revivedSlots = new SlotSet();
  readonly #restarted = new Set<string>();
  #accountedSteps = 0;
  #deletedKeys = 0;
  #putBack = 0;
  #hasWaited = false;

  saw(event: TribEvent): void {
    for (const name of keyNamesIn(event)) this.keyNames.add(name);
    switch (event.type) {
      case 'checked':
        [this.findings, this.warnings] = [event.findings, []];
        break;
      case 'step-started':
        this.#steps.push({ index: event.index, step: event.step, isFinished: false });
        break;
      case 'step-finished':
        for (const step of this.#steps) step.isFinished ||= step.index === event.index;
        break;
      case 'retrying':
        this.#hasWaited = true;
        break;
      case 'replied':
        if (!event.ok) this.refusals++;
        break;
      case 'keys-deleted':
        this.#deletedKeys += event.keys;
        break;
      case 'accounted':
        this.account = addAccounts(this.account, event);
        this.#accountedSteps = this.#steps.length;
        for (const name of event.unchecked ?? []) this.troubled.add(name);
        break;
      case 'note':
        this.#noted(event);
        break;
    }
  }

  /** True if a success needs a word on the data. */
  get isEventful(): boolean {
    const { account } = this;
    if (this.#revivedSlots.size + this.doubts.size > 0) return true;
    if (account === undefined) return false;
    const evicted = account.evicted + (account.evictedOnSource ?? 0);
    return (
      this.#hasWaited ||
      this.troubled.size + evicted > 0 ||
      (account.failures ?? account.earlierFailures) !== undefined
    );
  }

  dataState(
    plan: Plan | undefined,
    earlierMove: DataFacts['earlierMove'],
    problems: readonly Finding[] = [],
  ): JudgedData {
    return judgeData({
      plan,
      earlierMove,
      account: this.account,
      hasOutage: problems.some(({ severity, copies }) => severity === 'error' && copies !== undefined),
      steps: this.#steps,
      accountedSteps: this.#accountedSteps,
      doubts: [...this.doubts],
      restarted: [...this.#restarted],
      revivedSlots: this.#revivedSlots,
      deletedKeys: this.#deletedKeys,
      putBack: this.#putBack,
    });
  }

  #noted({
    severity,
    message,
    doubt,
    revivedSlots = [],
    putBack = 0,
    failover,
    restarted,
  }: Extract<TribEvent, { type: 'note' }>): void {
    if (severity === 'warning') this.warnings.push(message);
    this.#revivedSlots.addAll(SlotSet.fromRanges(revivedSlots));
    this.#putBack += putBack;
    if (doubt !== undefined) this.doubts.add(doubt);
    if (restarted !== undefined)
      for (const names of [this.troubled, this.#restarted]) names.add(formatAddress(restarted));
    if (failover === undefined) return;
    const former = formatAddress(failover.former);
    this.troubled.add(former);
    this.failovers.push(say`${mention(former)} failed over to ${mention(failover.master)}.`);
  }
}

function keyNamesIn(event: TribEvent): readonly string[] {
  if (event.type === 'accounted') return event.missing;
  if (event.type === 'keys-differ') return event.keys;
  if (event.type !== 'keys-settled') return [];
  return [...event.differing, ...(event.rejected ?? []), ...(event.uncompared ?? [])];
}

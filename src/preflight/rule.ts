/** Defines a rule of the preflight, and builds its results. Pure. */

import { adviceKey, asAlternative, type Hint, remediesOf, withFlag } from '../core/advice.ts';
import type { Reason } from '../core/reasons.ts';
import { shortList } from '../core/short-list.ts';
import { joinText, type Text } from '../core/text.ts';
import type { DeniedCheck, PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { Facts } from './facts.ts';

export interface Rule {
  readonly name: string;
  /** What holds if the rule has no objection. Without it, the rule reports only objections. */
  readonly holds?: string;
  /** Code of the error after a refusal; default "unsafe". */
  readonly code?: 'auth';
  /** Reason of that error; default: the usual one of its code. */
  readonly reason?: Reason;
  /** Pure. Undefined if the rule does not concern the plan. */
  judge(facts: Facts): readonly PreflightResult[] | undefined;
}

/** Applies a judgement to each item; undefined if there is none. */
export function forEach<T>(
  items: readonly T[],
  judge: (item: T) => readonly PreflightResult[],
): PreflightResult[] | undefined {
  return items.length === 0 ? undefined : items.flatMap(judge);
}

function withOutcome(outcome: PreflightResult['outcome']): (message: Text, hint?: Hint) => PreflightResult {
  return (message, hint) => ({ outcome, message, ...(hint !== undefined && { remedies: remediesOf(hint) }) });
}

export const note = withOutcome('note');
export const warning = withOutcome('warning');
export const refused = withOutcome('refused');

/** A note in which terminals may leave out some of the nodes. Not for a risk to data. */
export function noteAbout(names: readonly string[], text: (list: Text) => Text): PreflightResult {
  const [message, summary] = [text(joinText(names.map(mention), ', ')), text(shortList(names.map(mention)))];
  return { ...note(message), ...(adviceKey(summary) !== adviceKey(message) && { summary }) };
}

export function unknown(fact: string, message: Text): PreflightResult {
  return { outcome: 'unknown', message, fact };
}

/** People get one warning for all of these. */
export function unchecked(message: Text, denied: DeniedCheck): PreflightResult {
  return { outcome: 'unknown', message, denied };
}

/** A risk that the operator has accepted is only a warning, and needs no remedy. */
export function refusedUnless(isAccepted: boolean | undefined, message: Text, remedy: Hint): PreflightResult {
  return isAccepted === true ? warning(message) : refused(message, remedy);
}

/** Gives the error after this refusal another reason than that of its rule. */
export function withReason(objection: PreflightResult, reason: Reason): PreflightResult {
  return { ...objection, reason };
}

/** The remedy for a risk that only an atomic migration has. `flag` accepts that risk. */
export function migrateOr(flag: string): Hint {
  return [
    withFlag('Use --engine migrate.', '--engine migrate'),
    asAlternative(withFlag(`To proceed anyway, add ${flag}.`, flag)),
  ];
}

/** Defines a rule of the preflight, and the objections that it can make. Pure. */

import type { Advising, Hint } from '../core/hint.ts';
import { advisedFlags, asAlternative, partsOf, withFlag } from '../core/hint.ts';
import type { Reason } from '../core/reasons.ts';
import { shortList } from '../core/short-list.ts';
import type { DeniedCheck, RuleResult } from '../plan/reports.ts';
import type { Facts } from './facts.ts';

export interface Objection extends Omit<RuleResult, 'rule'>, Advising {
  /** For the error after a refusal, in the place of the rule's reason and of the remedy as one step. */
  readonly error?: { readonly reason?: Reason; readonly hint?: Hint };
  /** Marks a note that most moves have. Terminals show these short sentences together. */
  readonly brief?: string;
}

export type Judgement = Objection & Pick<RuleResult, 'rule'>;

export interface Rule {
  readonly name: string;
  /** What holds if the rule has no objection. Without it, the rule reports only objections. */
  readonly holds?: string;
  /** Code of the error after a refusal; default "unsafe". */
  readonly code?: 'auth';
  /** Reason of that error; default: the usual one of its code. */
  readonly reason?: Reason;
  /** Pure. Undefined if the rule does not concern the plan. */
  judge(facts: Facts): readonly Objection[] | undefined;
}

/** Applies a judgement to each item; undefined if there is none. */
export function forEach<T>(
  items: readonly T[],
  judge: (item: T) => readonly Objection[],
): Objection[] | undefined {
  return items.length === 0 ? undefined : items.flatMap(judge);
}

function withOutcome(outcome: Objection['outcome']): (message: string, remedy?: Hint) => Objection {
  return (message, remedy) => {
    if (remedy === undefined) return { outcome, message };
    if (typeof remedy === 'string') return { outcome, message, remedy };
    const parts = partsOf(remedy);
    return {
      outcome,
      message,
      remedy: parts.map(({ text }) => text).join(' '),
      error: { hint: parts },
      [advisedFlags]: parts.flatMap(({ flags }) => flags ?? []),
    };
  };
}

export const note = withOutcome('note');
export const warning = withOutcome('warning');
export const refused = withOutcome('refused');

/** A note in which terminals may leave out some of the nodes. Not for a risk to data. */
export function noteAbout(names: readonly string[], text: (list: string) => string): Objection {
  const [message, summary] = [text(names.join(', ')), text(shortList(names))];
  return { ...note(message), ...(summary !== message && { summary }) };
}

export function unknown(fact: string, message: string): Objection {
  return { outcome: 'unknown', message, fact };
}

/** People get one warning for all of these. */
export function unchecked(message: string, denied: DeniedCheck): Objection {
  return { outcome: 'unknown', message, denied };
}

/** A risk that the operator has accepted is only a warning, and needs no remedy. */
export function refusedUnless(isAccepted: boolean | undefined, message: string, remedy: Hint): Objection {
  return isAccepted === true ? warning(message) : refused(message, remedy);
}

/** Gives the error after this refusal another reason than that of its rule. */
export function withReason(objection: Objection, reason: Reason): Objection {
  return { ...objection, error: { ...objection.error, reason } };
}

/** The remedy for a risk that only an atomic migration has. `flag` accepts that risk. */
export function migrateOr(flag: string): Hint {
  return [
    withFlag('Use --engine migrate.', '--engine migrate'),
    asAlternative(withFlag(`To proceed anyway, add ${flag}.`, flag)),
  ];
}

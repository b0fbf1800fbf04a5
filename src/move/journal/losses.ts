/** Defines a loss or doubt as a run has reported it, so that a retry of its request can say it again. */

import * as v from 'valibot';
import { type Remedy, remediesOf } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { Text } from '../../core/text.ts';
import type { LossReport } from '../../losses/evidence/records.ts';
import {
  messageSchema,
  remedySchema,
  storedRemedy,
  storedText,
} from '../../losses/evidence/stored-advice.ts';
import type { Plan } from '../../plan/plan.ts';

export interface ReportedLoss {
  /** False if its run had only doubts. */
  readonly isLost: boolean;
  readonly message: Text;
  readonly parts: readonly Remedy[];
}

export interface LossListener {
  /** Gets what the run of a plan reports at its end. `completed`: that plan, if all its steps are done. */
  readonly onLosses?: (losses: readonly ReportedLoss[], completed: Plan | undefined) => void;
}

/** What a run that ends with `failure` reports in `errors`, after the `earlier` loss reports. Empty if it has found nothing new. */
export function reportedLosses(
  earlier: readonly LossReport[],
  errors: readonly TribError[],
  failure: unknown,
): ReportedLoss[] {
  if (errors.length === 0) return [];
  const isLost = failure instanceof TribError && failure.reason === 'keys-lost';
  return [
    ...earlier.map(lossOfReport),
    ...errors.map(({ text, remedies }) => ({ isLost, message: text, parts: remedies })),
  ];
}

export function lossOfReport({ is, message, hint }: LossReport): ReportedLoss {
  return { isLost: is === 'lost', message, parts: remediesOf(hint) };
}

/** Returns a loss as a saved plan keeps it. */
export function storedLoss({ isLost, message, parts }: ReportedLoss): object {
  return { isLost, message: storedText(message), parts: parts.map(storedRemedy) };
}

export function lossSchema(): v.GenericSchema<unknown, ReportedLoss> {
  return v.object({ isLost: v.boolean(), message: messageSchema(), parts: v.array(remedySchema()) });
}

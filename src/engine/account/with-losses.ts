/** Joins the error that has stopped a plan with the losses and doubts of its account. Pure. */

import { adviceKey, type Remedy } from '../../core/advice.ts';
import { isCausedBy, TribError } from '../../core/errors.ts';
import { joinText } from '../../core/text.ts';
import { KeysDropped, KeysEvicted } from '../../guards/stops.ts';
import { KeysDiffer } from '../../transfer/keys-differ.ts';

export interface Harm {
  /** The losses and doubts that fail the plan. */
  readonly errors: readonly TribError[];
  /** Also set for a doubt that alone is only a warning. */
  readonly reason: 'keys-lost' | 'keys-in-doubt' | undefined;
}

/** The error with which a plan ends: the one that stopped it, if any, followed by the losses. Their reason wins. */
export function withLosses(failure: unknown, { errors, reason }: Harm): unknown {
  if (errors.length === 0) {
    // A repair goes on after keys that differ, and knows them by the class of the error.
    if (reason === undefined || !(failure instanceof TribError) || failure instanceof KeysDiffer)
      return failure;
    return new TribError(failure.code, failure.text, { ...failure.asCause, reason });
  }
  // A guard that stopped the plan has reported the same loss, with an older count.
  const isRepeated = [KeysDropped, KeysEvicted].some(
    (kind) => isCausedBy(failure, [kind]) && errors.some((loss) => isCausedBy(loss, [kind])),
  );
  const stops = failure instanceof TribError ? [failure] : [];
  const message = joinText([...(isRepeated ? [] : stops), ...errors].map(({ text }) => text));
  const all = [...stops, ...errors];
  const node = all.find((one) => one.node !== undefined)?.node;
  return new TribError('failed', message, { hint: joinHints(all), reason, node, cause: failure });
}

/** Leaves out a hint that has no new part. */
function joinHints(errors: readonly TribError[]): Remedy[] {
  const joined: Remedy[] = [];
  for (const { remedies } of errors) {
    const known = new Set(joined.map(adviceKey));
    if (!remedies.every((remedy) => known.has(adviceKey(remedy)))) joined.push(...remedies);
  }
  return joined;
}

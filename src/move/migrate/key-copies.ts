/** Builds the commands that read copies of keys for the journal, and interprets their replies. Pure. */

import type { Command, Reply } from '../../client/command.ts';
import { keyQuestion } from '../../survey/key-samples.ts';
import { transferToleranceMs } from '../../transfer/copy-difference.ts';
import { copyOf, type KeyCopy } from '../journal/batch-records.ts';

/** `usesScript`: see `keyQuestion`. */
export function copyQuestions(keys: readonly Buffer[], withValues: boolean, usesScript = false): Command[] {
  const questions = keys.map((key) => keyQuestion('PTTL', key, usesScript));
  return withValues ? questions.concat(keys.map((key) => keyQuestion('DUMP', key, usesScript))) : questions;
}

/** Reads the replies to `copyQuestions`. `earlier`: the copies of the same `keys`, if their values were not asked again. */
export function copiesIn(
  keys: readonly Buffer[],
  replies: readonly Reply[],
  nowMs: number,
  earlier?: readonly KeyCopy[],
): KeyCopy[] {
  const known = earlier && new Map(earlier.map(({ name, copy }) => [name, copy.payload]));
  const copies: KeyCopy[] = [];
  for (let index = 0; index < keys.length; index++) {
    const name = keys[index] as Buffer;
    const ttl = replies[index];
    const payload = known === undefined ? replies[keys.length + index] : known.get(name);
    if (typeof ttl === 'number' && ttl !== -2 && payload instanceof Uint8Array)
      copies.push(copyOf(name, payload, ttl < 0 ? 0 : nowMs + ttl));
  }
  return copies;
}

/** True if two readings of the same list of keys have equal values and nearly equal expiries. */
export function areAlike(copies: readonly KeyCopy[], others: readonly KeyCopy[]): boolean {
  const isAlike = ({ name, copy }: KeyCopy, index: number): boolean => {
    const other = others[index] as KeyCopy;
    return (
      name === other.name &&
      copy.payload.equals(other.copy.payload) &&
      Math.abs(copy.expireAtMs - other.copy.expireAtMs) <= transferToleranceMs
    );
  };
  return copies.length === others.length && copies.every(isAlike);
}

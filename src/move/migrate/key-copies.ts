/** Builds the commands that read copies of keys for the journal, and interprets their replies. Pure. */

import type { Command, Reply } from '../../client/command.ts';
import { keyQuestion } from '../../survey/key-samples.ts';
import { transferToleranceMs } from '../../transfer/copy-difference.ts';
import type { KeyCopy } from '../journal/batches.ts';

/** `usesScript`: see `keyQuestion`. */
export function copyQuestions(keys: readonly Buffer[], withValues: boolean, usesScript = false): Command[] {
  const commands = withValues ? (['PTTL', 'DUMP'] as const) : (['PTTL'] as const);
  return commands.flatMap((command) => keys.map((key) => keyQuestion(command, key, usesScript)));
}

/** Reads the replies to `copyQuestions`. `earlier`: the copies whose values were not asked again. */
export function copiesIn(
  keys: readonly Buffer[],
  replies: readonly Reply[],
  nowMs: number,
  earlier?: readonly KeyCopy[],
): KeyCopy[] {
  const known = new Map(earlier?.map(([key, payload]) => [key, payload]));
  const copies: KeyCopy[] = [];
  for (const [index, key] of keys.entries()) {
    const [name, ttl, dump] = [key.toString('base64'), replies[index], replies[keys.length + index]];
    const payload = Buffer.isBuffer(dump) ? dump.toString('base64') : known.get(name);
    if (typeof ttl === 'number' && ttl !== -2 && payload !== undefined)
      copies.push([name, payload, ttl < 0 ? 0 : nowMs + ttl]);
  }
  return copies;
}

export function areAlike(copies: readonly KeyCopy[], others: readonly KeyCopy[]): boolean {
  const isAlike = ([, payload, expireAtMs]: KeyCopy, index: number): boolean =>
    payload === others[index]?.[1] && Math.abs(expireAtMs - others[index][2]) <= transferToleranceMs;
  return copies.length === others.length && copies.every(isAlike);
}

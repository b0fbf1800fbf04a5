/**
 * Represents keys that cannot be moved because they differ or are too large, and builds the errors about large ones.
 * Callers give the hint, since the remedy depends on the step.
 */

import type { Hint } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { keysOfSlots, type SlotKeys } from '../../transfer/keys-differ.ts';

/** "differs": source and target have them with different values or times to live. */
export type WhyStuck = 'differs' | 'too large' | 'skipped';

export interface StuckKey {
  readonly key: Buffer;
  readonly database: number;
  readonly why: WhyStuck;
}

/** Thrown for a slot that cannot be drained until the operator handles these keys. */
export class StuckSlot extends Error {
  override readonly name = 'StuckSlot';
  readonly slot: number;
  readonly keys: readonly StuckKey[];

  constructor(slot: number, keys: StuckSlot['keys']) {
    super(`slot ${slot} cannot be drained`);
    this.slot = slot;
    this.keys = keys;
  }
}

/** Keys that stay for the given reason, by slot and database. */
export function stuckBecause(stuck: readonly StuckSlot[], why: WhyStuck): SlotKeys[] {
  return stuck.flatMap(({ slot, keys }) => {
    const found = keys.filter((key) => key.why === why);
    const byDatabase = groupBy(found, ({ database }) => database);
    return Array.from(byDatabase, ([database, own]) => ({ slot, database, keys: own.map(({ key }) => key) }));
  });
}

/** Keys were left where they are because of their size; all others have moved. */
export class KeysStay extends TribError {
  constructor(heading: Text, stuck: readonly SlotKeys[], hint: Hint) {
    super('unsafe', joinText([heading, ...keyLines(keysOfSlots(stuck))]), {
      reason: 'service-at-risk',
      hint,
    });
  }
}

/** Remedies for hints. */
export const raiseTimeout = 'Increase the node timeout temporarily with trib set-timeout';
export const allowMore = '--big-keys alone or a longer --max-pause';

export function keysTooLarge(source: Address, stuck: readonly SlotKeys[], hint: Hint): TribError {
  const heading = say`*** Found key(s) so large that moving them would block ${mention(source)} long enough to cause a failover:`;
  return new KeysStay(heading, stuck, hint);
}

export function keysSkipped(stuck: readonly SlotKeys[], hint: Text): TribError {
  return new KeysStay('*** Skipped key(s) too large for the allowed pause:', stuck, hint);
}

/**
 * Reports keys for which two nodes have different values, so that nothing was overwritten, and formats lists of keys
 * for messages.
 */

import { distinctAdvice, type Hint } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { escapeKey } from '../core/escape.ts';
import { keyLines } from '../core/key-lines.ts';
import { joinText, type Text, verbatim } from '../core/text.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';

/** Keys of a slot in one database. */
export interface SlotKeys {
  readonly slot: number;
  readonly database: number;
  readonly keys: readonly Buffer[];
}

/** Keys that exist on two nodes with different values or times to live. */
export interface DifferingKeys extends SlotKeys {
  /** The node that serves clients comes first. */
  readonly nodes: readonly [Address, Address];
}

export class KeysDiffer extends TribError {
  readonly found: readonly DifferingKeys[];
  /** False if the copies on the target may be the ones to keep. */
  readonly mayReplace: boolean;

  constructor(message: Text, found: readonly DifferingKeys[], hint: Hint, mayReplace = true) {
    super('unsafe', message, { reason: 'keys-differ', hint });
    this.found = found;
    this.mayReplace = mayReplace;
  }

  /** Combines the errors of several steps. */
  static together(errors: readonly KeysDiffer[]): KeysDiffer {
    return new KeysDiffer(
      joinText(errors.map(({ text }) => text)),
      errors.flatMap(({ found }) => found),
      distinctAdvice(errors.map(({ remedies }) => remedies)).flat(),
      errors.every(({ mayReplace }) => mayReplace),
    );
  }
}

/** Uses redis-cli's text. The keys exist on `source` and, with other values, on `target`. */
export function differOnTwoNodes(
  source: Address,
  target: Address,
  found: readonly DifferingKeys[],
  hint: Text,
  mayReplace = true,
): KeysDiffer {
  const names = keysOfSlots(found);
  return new KeysDiffer(
    joinText([
      `*** Found ${names.length} key(s) in both source node and target node having different values.`,
      verbatim(`Source node: ${formatAddress(source)}`, `Target node: ${formatAddress(target)}`, 'Keys(s):'),
      ...keyLines(names),
    ]),
    found,
    hint,
    mayReplace,
  );
}

/** The name of each key with its slot, and with its database unless that is 0. */
export function keysOfSlots(slots: readonly SlotKeys[]): string[] {
  return slots.flatMap(({ slot, database, keys }) => {
    const place = database === 0 ? `slot ${slot}` : `slot ${slot}, database ${database}`;
    return keys.map((key) => `${escapeKey(key)} (${place})`);
  });
}

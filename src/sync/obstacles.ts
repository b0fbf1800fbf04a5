/** Remembers the keys and function libraries that the target cannot hold, until they change. Pure. */

import { type Remedy, withFlag } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { keyLines } from '../core/key-lines.ts';
import { detail, joinText, type Text } from '../core/text.ts';
import { idOfKey, nameOfKey } from '../transfer/live/scope.ts';
import type { KeyName } from '../transfer/write/entries.ts';

/** The checkpoint lists them, so the sync stops if there are more. */
const maxKeys = 1000;

export class Obstacles {
  readonly #keys = new Map<string, KeyName & { readonly reason: string }>();
  readonly #reasons = new Set<string>();
  readonly #warn: (message: string) => void;
  /** A sentence each. */
  ofFunctions: readonly Text[] = [];

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  get keys(): KeyName[] {
    return Array.from(this.#keys.values(), ({ db, key }) => ({ db, key }));
  }

  /** `reason` is a sentence without its full stop. Throws like `refuse` if there are too many. */
  add({ db, key }: KeyName, reason: string): void {
    this.#keys.set(idOfKey({ db, key }), { db, key, reason });
    if (!this.#reasons.has(reason))
      this.#warn(`The key ${nameOfKey({ db, key })} was not copied. ${reason}.`);
    this.#reasons.add(reason);
    if (this.#keys.size > maxKeys) this.refuse();
  }

  has(name: KeyName): boolean {
    return this.#keys.has(idOfKey(name));
  }

  remove(name: KeyName): void {
    if (this.#keys.size > 0) this.#keys.delete(idOfKey(name));
  }

  /** Throws a TribError ("unsafe") that names them, if there are any. */
  refuse(): void {
    const keys = [...this.#keys.values()];
    const lines = [...this.ofFunctions];
    const hints: (string | Remedy)[] =
      lines.length > 0 ? [withFlag('To leave functions out, add --no-functions.', '--no-functions')] : [];
    if (keys.length > 0) {
      const count = keys.length > maxKeys ? `more than ${maxKeys} keys` : counted(keys.length, 'key');
      lines.push(`The target cannot hold ${count} of the source.`);
      hints.push(
        'Change or delete these keys on the source, or change the target, then run the command again.',
      );
    }
    for (const reason of new Set(keys.map((key) => key.reason)))
      lines.push(
        detail(`${reason}:`),
        ...keyLines(keys.filter((key) => key.reason === reason).map(nameOfKey)),
      );
    if (lines.length > 0)
      throw new TribError('unsafe', joinText(lines), { reason: 'incompatible', hint: hints });
  }
}

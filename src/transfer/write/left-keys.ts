/** Counts the keys that a restore or import leaves out for one reason, and keeps the first names. Pure. */

import { TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import type { Text } from '../../core/text.ts';

/** Every key of a large cluster can conflict, and so many names fit neither into a Map nor into JSON. */
const maxCharacters = 100_000_000;
/** What JSON puts around a name. */
const charactersAround = 10;

export class LeftKeys {
  /** The reply of the server, if any, for each name. */
  readonly #replies = new Map<string, string | undefined>();
  /** The keys beyond `names`. Among these, one that is added twice counts twice. */
  unnamed = 0;
  #characters = 0;

  get count(): number {
    return this.#replies.size + this.unnamed;
  }

  get names(): string[] {
    return [...this.#replies.keys()];
  }

  has(name: string): boolean {
    return this.#replies.has(name);
  }

  /** Ignores a name that it has: SCAN may list a key twice, and so may the files of a restore. */
  add(name: string, reply?: string): void {
    if (this.has(name)) return;
    this.#characters += name.length + charactersAround;
    if (this.#characters <= maxCharacters) this.#replies.set(name, reply);
    else this.unnamed++;
  }

  /** Lists the keys for a message, under a heading that ends with `text`. */
  lines(text: string): Text[] {
    if (this.count === 0) return [];
    const names = Array.from(this.#replies, ([name, reply]) => (reply ? `${name}: ${reply}` : name));
    return [`*** ${this.count} key(s) ${text}`, ...keyLines(names, this.count)];
  }
}

/** A restore has gone through all its files, and has left some keys out. */
export class NotRestored extends TribError {}

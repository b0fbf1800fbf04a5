/** Holds keys as they are written in a command, so that each is encoded once for all commands about it. Pure. */

import { type Command, encodeCommands, type Reply } from './command.ts';

const asking = '*1\r\n$6\r\nASKING\r\n';
const emptyWord = '$0\r\n\r\n';
const [DOLLAR, ZERO] = [36, 48];

export class KeyList {
  /** The names in latin1. */
  readonly names: readonly string[];
  readonly #words: readonly string[];

  private constructor(names: readonly string[], words: readonly string[]) {
    this.names = names;
    this.#words = words;
  }

  static of(keys: readonly Buffer[]): KeyList {
    const names = keys.map((key) => key.latin1Slice());
    return new KeyList(
      names,
      names.map((name) => `$${name.length}\r\n${name}\r\n`),
    );
  }

  /** Takes the raw reply to a command that lists keys. Any other reply has none. */
  static in(reply: Reply | undefined): KeyList {
    const text = Buffer.isBuffer(reply) ? reply.latin1Slice() : '';
    const [names, words]: [string[], string[]] = [[], []];
    for (let start = text.indexOf('\n') + 1; text.charCodeAt(start) === DOLLAR;) {
      let at = start + 1;
      let length = 0;
      for (let code = text.charCodeAt(at); code >= ZERO; code = text.charCodeAt(++at))
        length = length * 10 + code - ZERO;
      const end = at + length + 4;
      names.push(text.slice(at + 2, end - 2));
      words.push(text.slice(start, end));
      start = end;
    }
    return new KeyList(names, words);
  }

  get length(): number {
    return this.names.length;
  }

  /** The names as strings of RESP, in latin1. */
  get encoded(): string {
    return this.#words.join('');
  }

  slice(from: number, to: number): KeyList {
    if (from === 0 && to >= this.length) return this;
    return new KeyList(this.names.slice(from, to), this.#words.slice(from, to));
  }

  toBuffers(): Buffer[] {
    return this.names.map((name) => Buffer.from(name, 'latin1'));
  }

  /**
   * Returns one command that stands for `question` about each key, which takes the place of its last empty argument. The
   * list must not be empty. `imports`: ASKING precedes each question.
   */
  ask(question: Command, imports = false): Command {
    const pattern = encodeCommands([question]).latin1Slice();
    const at = pattern.lastIndexOf(emptyWord);
    const [head, tail] = [
      (imports ? asking : '') + pattern.slice(0, at),
      pattern.slice(at + emptyWord.length),
    ];
    const encoded = head + this.#words.join(tail + head) + tail;
    return Object.assign([...question], { encoded, rawReplies: (imports ? 2 : 1) * this.length });
  }

  /** Returns the command with the keys as its last arguments. */
  after(command: Command): Command {
    const text = encodeCommands([command]).latin1Slice();
    const encoded = `*${command.length + this.length}${text.slice(text.indexOf('\r'))}${this.encoded}`;
    return Object.assign([...command], { encoded, packedKeys: this.length });
  }
}

/** Returns the same command with a raw reply, for `KeyList.in`. */
export function withRawReply(command: Command): Command {
  return Object.assign([...command], { rawReplies: 1 });
}

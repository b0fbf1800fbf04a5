/** Random commands for vector sets, valid and invalid, have the same replies as in Redis 8. */
import { expect, it } from 'vitest';
import { type Random, seededRandom } from '../../../../src/core/random.ts';
import { type Parsed, parseReply } from '../../../helpers/clients/parse-reply.ts';
import { type Command, usePair } from '../../../helpers/compat/compat.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';

const ROUNDS = 30;
const COMMANDS_EACH = 150;

const numbers = ['0', '1', '-2', '3.5', '0.25', '1e2', '-7', '0x10', 'x', ''];
const attributes = ['{"n":1}', '{"n":2,"s":"a b"}', '{"l":[1,"x"]}', 'no json', ''];
const filters = [
  '.n == 1',
  '.n > 1 or .s',
  '"x" in .l',
  'not .n',
  '.n ==',
  '.s == "a b" and .n * 2 >= 4',
  '(1',
];

class Commands {
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  #one<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }

  #often(percent: number): boolean {
    return this.#random.below(100) < percent;
  }

  #key(): string {
    return this.#one(['f', 'f', 'f', 'q', 'q', 'b', 'none', 'text']);
  }

  #element(): string {
    return this.#one([...'abcdefghij', '']);
  }

  #vector(): string[] {
    const count = this.#often(95) ? 3 : this.#random.below(5);
    // Mostly valid.
    const values = Array.from({ length: 3 }, () =>
      this.#one(this.#often(97) ? numbers.slice(0, 8) : numbers),
    );
    return [this.#one(['VALUES', 'values']), String(count), ...values];
  }

  #addition(): string[] {
    const key = this.#key();
    const quantization = { q: 'Q8', b: 'BIN' }[key] ?? 'NOQUANT';
    const options = [quantization];
    while (this.#often(30))
      options.push(
        ...this.#one([
          ['SETATTR', this.#one(attributes)],
          ['EF', this.#one(['1', '50', '0', 'x'])],
          ['M', this.#one(['16', '16', '16', '8', '1'])],
          // Not CAS: Redis 8.0 then forgets to count the attribute, and may not save it.
          [this.#one(['NOQUANT', 'BIN', 'SETATTR', 'FOO'])],
        ]),
      );
    return ['VADD', key, ...this.#vector(), this.#element(), ...options];
  }

  #search(): string[] {
    const options: string[] = [];
    while (this.#often(60))
      options.push(
        ...this.#one([
          ['WITHSCORES'],
          ['withattribs'],
          ['COUNT', this.#one(['1', '3', '20', '0'])],
          ['EF', this.#one(['1', '5', '500', '-1'])],
          ['EPSILON', this.#one(['0.1', '0.5', '1.5', '0', 'x'])],
          ['FILTER', this.#one(filters)],
          ['FILTER-EF', this.#one(['5', '100', '0'])],
          [this.#one(['NOTHREAD', 'COUNT', 'FOO'])],
        ]),
      );
    const query = this.#often(50) ? ['ELE', this.#element()] : this.#vector();
    // Without it, the order of elements with the same score depends on the random layers.
    return ['VSIM', this.#key(), ...query, 'TRUTH', ...options];
  }

  next(): Command {
    if (this.#often(35)) return this.#addition();
    if (this.#often(50)) return this.#search();
    const command = this.#one([
      'VREM',
      'VREM',
      'VSETATTR',
      'VGETATTR',
      'VEMB',
      'VEMB',
      'VISMEMBER',
      'VCARD',
      'VDIM',
    ]);
    const words = [command, this.#key()];
    if (command !== 'VCARD' && command !== 'VDIM') words.push(this.#element());
    if (command === 'VSETATTR') words.push(this.#one(attributes));
    if (command === 'VEMB' && this.#often(50)) words.push('RAW');
    return this.#often(3) ? words.slice(0, -1) : words;
  }
}

/** Errors stay as they are. Scores become numbers, because Redis sometimes prints one digit more than necessary. */
function comparable(reply: string): unknown {
  return reply.startsWith('-') ? reply : withNumbers(parseReply(reply));
}

function withNumbers(reply: Parsed): unknown {
  if (Array.isArray(reply)) return reply.map(withNumbers);
  return typeof reply === 'string' && /^-?\d+\.\d{12,}(?:e-\d+)?$/.test(reply) ? Number(reply) : reply;
}

describeOn(['redis-8'], (server) => {
  const pair = usePair({ server });

  it('random commands', async () => {
    for (let round = 1; round <= ROUNDS; round++) {
      await pair().reset();
      const source = new Commands(seededRandom(round));
      const commands = Array.from({ length: COMMANDS_EACH }, () => source.next());
      const all: Command[] = ['SET text 1', ...commands, 'DEBUG DIGEST', 'DEBUG RELOAD', 'DEBUG DIGEST'];
      const { redis, node } = await pair().run(all);
      const lines = (replies: string[]): string[] =>
        replies.map((reply, at) => `${round}: ${all[at]} -> ${JSON.stringify(comparable(reply))}`);
      expect(lines(node)).toEqual(lines(redis));
    }
  });
});

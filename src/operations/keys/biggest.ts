/** Keeps the largest keys of a scan, and describes them. */
import type { BigKey } from '../../plan/key-reports.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { lengthCommands } from '../../survey/key-location.ts';
import type { Answer, DataSet } from '../../transfer/live/data-set.ts';
import { accepted } from '../../transfer/live/read-keys.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { listedKey } from './names.ts';

type Sized = KeyName & { readonly bytes: number };

export class Biggest {
  readonly #count: number;
  #keys = new Map<string, Sized>();
  #leastBytes = -1;

  constructor(count: number) {
    this.#count = count;
  }

  add(key: Sized): void {
    if (key.bytes <= this.#leastBytes) return;
    this.#keys.set(idOfKey(key), key);
    if (this.#keys.size < 2 * this.#count) return;
    const largest = this.#largest();
    this.#keys = new Map(largest.map((each) => [idOfKey(each), each]));
    this.#leastBytes = largest.at(-1)?.bytes ?? -1;
  }

  /** Leaves out the keys that have gone since. Throws a TribError. */
  async describe(data: DataSet): Promise<BigKey[]> {
    const largest = this.#largest();
    const answers = await data.askEach(largest, ['TYPE'], ['PTTL']);
    const present = largest.flatMap((name, index) => {
      const answer = answers[index] as Answer;
      const [type, ttl = -2] = accepted(answer, 'TYPE', 'PTTL');
      const ttlMs = ttl === -1 ? null : Number(ttl);
      return ttl === -2
        ? []
        : { ...name, type: String(type), ttlMs, master: formatAddress(answer.moment.address) };
    });
    const lengths = await data.ask(present, (key, { type }) => {
      const command = lengthCommands[type];
      return command === undefined ? [] : [[command, key]];
    });
    return present.map(({ db, key, ...facts }, index) => {
      const length = lengths[index]?.replies[0];
      return {
        ...listedKey({ db, key }),
        ...facts,
        length: typeof length === 'number' ? length : null,
        slot: keySlot(key),
      };
    });
  }

  #largest(): Sized[] {
    return [...this.#keys.values()].sort((a, b) => b.bytes - a.bytes).slice(0, this.#count);
  }
}

/** Keeps the largest keys of a scan, and describes them. */
import type { Context } from '../../context/context.ts';
import { counted } from '../../core/counted.ts';
import { note } from '../../events/events.ts';
import type { BigKey } from '../../plan/key-reports.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { lengthCommands, maxSamples } from '../../survey/key-location.ts';
import type { Answer, DataSet } from '../../transfer/live/data-set.ts';
import { accepted } from '../../transfer/live/read-keys.ts';
import { retryOn } from '../../transfer/live/retry-unavailable.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { listedKey } from './names.ts';

type Sized = KeyName & { readonly bytes: number };

/** More collections are measured again than are shown, since the scan estimates each from five elements. */
const extraCandidates = 1000;
/** Limits the work of one request, so that the throttle can rest between them. */
const bytesAtOnce = 4_000_000;

/** Keeps the `count` largest of the keys that it is given. */
class Ranking {
  readonly #count: number;
  #keys = new Map<string, Sized>();
  #leastBytes = -1;
  added = 0;

  constructor(count: number) {
    this.#count = count;
  }

  add(key: Sized): void {
    this.added++;
    if (key.bytes <= this.#leastBytes) return;
    this.#keys.set(idOfKey(key), key);
    if (this.#keys.size < 2 * this.#count) return;
    const largest = this.largest();
    this.#keys = new Map(largest.map((each) => [idOfKey(each), each]));
    this.#leastBytes = largest.at(-1)?.bytes ?? -1;
  }

  largest(): Sized[] {
    return [...this.#keys.values()].sort((a, b) => b.bytes - a.bytes).slice(0, this.#count);
  }
}

export class Biggest {
  readonly #measured: Ranking;
  readonly #estimated: Ranking;

  constructor(count: number) {
    this.#measured = new Ranking(count);
    this.#estimated = new Ranking(count + extraCandidates);
  }

  add(key: Sized, type: string): void {
    (type === 'string' ? this.#measured : this.#estimated).add(key);
  }

  /** Leaves out the keys that have gone since, and says what rests on estimates. Throws a TribError. */
  async report(data: DataSet, context: Context): Promise<BigKey[]> {
    const candidates = this.#estimated.largest();
    const others = this.#estimated.added - candidates.length;
    while (candidates.length > 0) {
      const batch = candidates.splice(0, Math.ceil(bytesAtOnce / (candidates[0] as Sized).bytes));
      await retryOn([data], context, () => this.#measure(batch, data));
    }
    const keys = await retryOn([data], context, () => this.#describe(data));
    if (keys.some(({ type, length }) => type !== 'string' && (length === null || length > maxSamples)))
      context.emit(note(`Sizes are estimates for keys with over ${maxSamples} elements or no length.`));
    if (others > 0)
      context.emit(
        note(`Only estimated, from five elements each: ${counted(others, 'smaller collection')}.`),
      );
    return keys;
  }

  async #measure(names: readonly KeyName[], data: DataSet): Promise<void> {
    const answers = await data.ask(names, (key) => [['MEMORY', 'USAGE', key, 'SAMPLES', maxSamples]]);
    for (const [index, name] of names.entries()) {
      const [bytes] = accepted(answers[index] as Answer, 'MEMORY USAGE');
      if (typeof bytes === 'number') this.#measured.add({ ...name, bytes });
    }
  }

  async #describe(data: DataSet): Promise<BigKey[]> {
    const largest = this.#measured.largest();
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
}

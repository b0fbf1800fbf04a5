/** Counts what a sync would destroy on its target, and names examples. Pure. */

import { type Hint, orWithFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, type Text } from '../../core/text.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';

const maxExamples = 10;

/** What a sync would do, and what will happen to the keys once that is accepted. */
const texts = {
  delete: [(keys: string) => `delete ${keys}`, 'deleted'],
  overwrite: [(keys: string) => `overwrite ${keys}`, 'overwritten'],
  return: [(keys: string) => `bring back ${keys} that the target lacks`, 'brought back'],
  unknown: [
    (keys: string) => `overwrite ${keys} whose size keeps trib from checking for changes`,
    'overwritten unchecked',
  ],
} as const;

export type Loss = keyof typeof texts;

export const othersWrote = 'Another client has written to the target.';

export class OthersWrote extends TribError {
  constructor(message: Text, hint: Hint, unchanged = false) {
    super('unsafe', message, { reason: 'data-at-risk', hint, unchanged });
  }
}

export class Losses {
  readonly #found = new Map<Loss, { count: number; readonly examples: string[] }>();

  #isProven = false;
  /** The databases of all keys that are counted here. */
  readonly databases = new Set<number>();

  /** `isProven`: another client has certainly written the key. */
  add(loss: Loss, name: KeyName, isProven: boolean): void {
    this.#isProven ||= isProven;
    this.databases.add(name.db);
    const found = this.#found.getOrInsertComputed(loss, () => ({ count: 0, examples: [] }));
    const example = found.count < maxExamples ? nameOfKey(name) : undefined;
    // A key may be compared twice.
    if (example !== undefined && found.examples.includes(example)) return;
    found.count++;
    if (example !== undefined) found.examples.push(example);
  }

  isExample(name: KeyName): boolean {
    return [...this.#found.values()].some(({ examples }) => examples.includes(nameOfKey(name)));
  }

  get isEmpty(): boolean {
    return this.#found.size === 0;
  }

  /** Why keys are not taken for copies, if the ledger was asked about them. */
  get cause(): string {
    if (this.#isProven) return othersWrote;
    const why = this.#found.has('return') ? ' After its restart, a lost key looks like a deleted one.' : '';
    return `trib cannot show that nobody else has written to the target.${why}`;
  }

  refusal(heading: Text, hint: Hint, { unchanged = false } = {}): TribError {
    const lines = this.#lines((loss, keys) => `The sync would ${texts[loss][0](keys)}:`);
    return new OthersWrote(joinText([heading, ...lines]), hint, unchanged);
  }

  get warning(): Text {
    return joinText(this.#lines((loss, keys) => `On the target, ${keys} will be ${texts[loss][1]}:`));
  }

  #lines(heading: (loss: Loss, keys: string) => string): Text[] {
    return (Object.keys(texts) as Loss[]).flatMap((loss) => {
      const { count = 0, examples = [] } = this.#found.get(loss) ?? {};
      return count === 0 ? [] : [heading(loss, counted(count, 'key')), ...keyLines(examples, count)];
    });
  }
}

export const replaceAdvice =
  'If applications use the target, do not sync again. To give up what they wrote, add --replace-target.';
export const replaceHint = orWithFlag(replaceAdvice, '--replace-target');

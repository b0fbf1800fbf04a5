/** Collects the pairs of files that cannot be restored together, and builds the error that names them. Pure. */

import { basename } from 'node:path';
import type { TribError } from '../core/errors.ts';
import { joinText } from '../core/text.ts';
import { mixedFiles } from './coverage.ts';
import { withRestAsList } from './many-files.ts';
import type { Origin } from './validate.ts';

interface Dated extends Origin {
  readonly file: string;
}

export class Clashes {
  /** The evidence for each pair, stored under each of its two paths. */
  readonly #pairs = new Map<string, Map<string, string>>();

  has(file: string, other: string): boolean {
    return this.#pairs.get(file)?.has(other) === true;
  }

  /** Records a clash, or replaces its evidence. `evidence` completes a sentence that begins with "A and B". */
  add(file: string, other: string, evidence: string): void {
    this.#pairs.getOrInsert(file, new Map()).set(other, evidence);
    this.#pairs.getOrInsert(other, new Map()).set(file, evidence);
  }

  /**
   * Throws a TribError ("unsafe") if any files clash. It names each older file once, together with the newest
   * file that it clashes with.
   */
  refuse(files: readonly Dated[]): void {
    const byAge = files.toSorted(compareAge);
    const sentences = byAge.flatMap((older, at) => {
      const newer = byAge.slice(at + 1).findLast(({ file }) => this.has(older.file, file));
      return newer === undefined ? [] : [this.#describe(older, newer)];
    });
    if (sentences.length > 0) throw refusal(sentences.sort());
  }

  #describe(one: Dated, other: Dated): string {
    const names = [one, other].map(({ file }) => basename(file));
    const order = compareAge(one, other);
    const isDated = one.savedAtMs !== undefined && other.savedAtMs !== undefined;
    const tie = isDated ? 'they were saved in the same second' : 'they do not show which is newer';
    const age = order === 0 ? tie : `${names[order < 0 ? 1 : 0]} is newer`;
    return `${names.toSorted().join(' and ')} ${this.#pairs.get(one.file)?.get(other.file)}; ${age}.`;
  }
}

/** Prefers the replication offset, because a lagging replica can save older data at a later time. 0 if unknown. */
function compareAge(a: Origin, b: Origin): number {
  const isOneStream = a.replicationId !== undefined && a.replicationId === b.replicationId;
  const between = (one = Number.NaN, other = Number.NaN): number => one - other;
  return (
    (isOneStream && between(a.replicationOffset, b.replicationOffset)) ||
    between(a.savedAtMs, b.savedAtMs) ||
    0
  );
}

function refusal(sentences: readonly string[]): TribError {
  const pairs = sentences.length === 1 ? 'Two files do' : `${sentences.length} pairs of files do`;
  const heading = `${pairs} not belong together, so trib cannot tell which data you mean.`;
  return mixedFiles(joinText([heading, ...withRestAsList(sentences)]));
}

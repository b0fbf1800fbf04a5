/**
 * Keeps the progress of a sync in a file, so that the same command continues after a crash. The file also records
 * that the keys on the target are copies, which the sync may overwrite and delete.
 */

import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { expectSystemError } from '../../core/expected-errors.ts';
import { makeFolder } from '../../core/make-folder.ts';
import { systemRandom } from '../../core/random.ts';
import { integer, tryParseJson } from '../../core/schema.ts';
import { savedSelection, savedSelectionFields } from '../../core/selection.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import type { Position } from '../../transfer/live/shard.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import type { Ends } from './ends.ts';
import type { WriteCount } from './other-writers.ts';
import { type SavedUsage, schemaOfUsage } from './usage.ts';

const CHECKPOINT_VERSION = 1;

export interface FeedState {
  /** The writes up to here are on the target, or in the slots and keys that are left. `db` is selected there. */
  readonly copied: Position & { readonly db: number };
  /** The target has no value that is newer. */
  readonly read: Position;
  readonly slots: readonly SlotRange[];
  readonly keys: number;
}

/** A master of the target when it had all that was copied. */
export interface TargetMark extends Position {
  readonly runId: string;
  readonly slots: readonly SlotRange[];
}

export interface Progress {
  readonly feeds: readonly FeedState[];
  readonly marks: readonly TargetMark[];
  readonly usage?: SavedUsage | undefined;
  readonly left: {
    readonly copy: readonly SlotRange[];
    readonly sweep: readonly SlotRange[];
    readonly keys: readonly KeyName[];
  };
  readonly cutover?: 'begun' | 'done' | undefined;
  /** At the end of the run: of the target, or after a cutover of the source. */
  readonly writes?: readonly WriteCount[] | undefined;
}

function schemaOfFile() {
  const slots = v.array(v.object({ first: integer(0, SLOT_COUNT - 1), last: integer(0, SLOT_COUNT - 1) }));
  const position = { id: v.string(), offset: integer() };
  const copied = v.object({ ...position, db: integer(-1) });
  return v.object({
    version: v.literal(CHECKPOINT_VERSION),
    source: v.array(v.string()),
    target: v.array(v.string()),
    ...savedSelectionFields(),
    feeds: v.array(v.object({ copied, read: v.object(position), slots, keys: integer() })),
    marks: v.array(v.object({ ...position, runId: v.string(), slots })),
    usage: v.optional(schemaOfUsage()),
    left: v.object({
      copy: slots,
      sweep: slots,
      keys: v.array(v.object({ db: integer(), key: v.string() })),
    }),
    writes: v.optional(v.array(v.object({ master: v.string(), calls: integer() }))),
    cutover: v.optional(v.picklist(['begun', 'done'])),
  });
}

export class Checkpoint {
  readonly dir: string | undefined;
  readonly #ends: Ends;
  readonly #name: string;
  #text = '';
  /** What an earlier run for the same source, target and keys has saved. */
  readonly found: Progress | undefined;

  /** Without `dir`, nothing is kept. */
  constructor(dir: string | undefined, ends: Ends) {
    const { source, target, scope } = ends;
    this.dir = dir;
    this.#ends = ends;
    const own = readAll(dir).find(
      (saved) =>
        scope.isSameAs(saved) &&
        // Earlier versions named a single server by its address, so only its stream identifies it.
        [...saved.source, ...saved.feeds.map(({ copied }) => copied.id)].some((name) =>
          source.layout.names.includes(name),
        ) &&
        saved.target.some((name) => target.layout.names.includes(name)),
    );
    this.found = own;
    this.#name = own?.name ?? `${systemRandom.hex(16)}.json`;
  }

  /** Throws the system's error. */
  save(progress: Progress): void {
    if (this.dir === undefined) return;
    const { source, target, scope } = this.#ends;
    const text = JSON.stringify({
      ...{ version: CHECKPOINT_VERSION, source: source.layout.names, target: target.layout.names },
      ...{ ...savedSelection(scope.selection), ...progress },
    });
    if (text === this.#text) return;
    if (this.#text === '') makeFolder(this.dir);
    const file = join(this.dir, this.#name);
    try {
      // Waiting for the disk many times a second would cost more than the full copy after a power cut.
      writeFileSync(`${file}.part`, text, { mode: 0o600, flush: progress.cutover === 'done' });
      renameSync(`${file}.part`, file);
      this.#text = text;
    } catch (error) {
      // An outdated file could let a later run overwrite a target that is in use by then.
      this.#text = '';
      rmSync(file, { force: true });
      throw error;
    }
  }
}

function readAll(dir: string | undefined) {
  if (dir === undefined) return [];
  const schema = schemaOfFile();
  try {
    return readdirSync(dir)
      .filter((name) => name.endsWith('.json'))
      .flatMap((name) => {
        const saved = tryParseJson(readFileSync(join(dir, name), 'utf8'), schema);
        return saved === undefined ? [] : [{ ...saved, name }];
      });
  } catch (error) {
    expectSystemError(error);
    return [];
  }
}

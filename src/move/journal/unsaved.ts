/**
 * Remembers the masters that have keys of a stopped plan in none of their files, one file for each. Unlike a journal, it has no
 * names of keys, and lets no run change any.
 */
import { mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { tryParseJson } from '../../core/schema.ts';
import {
  inventorySchema,
  type LossReport,
  lossReportSchema,
  type MasterInventory,
  storedLossReport,
} from '../../losses/evidence/records.ts';
import { fieldSchemas } from '../../plan/field-schemas.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';

/** How long a record is kept. By then, a server with the default save points has saved many times. */
const keptForMs = 24 * 3600 * 1000;

export interface Unsaved {
  readonly atMs: number;
  readonly inventory: MasterInventory;
  /** The nodes whose files may be the only ones with these keys. */
  readonly giverIds: readonly string[];
  /** True if the master has received the keys in a move, so that the next run must have it save. */
  readonly mustSave: boolean;
  /** The slots of the plan that has stopped. trib 0.5 did not write them. */
  readonly planned?: readonly SlotRange[] | undefined;
  /** The last slots that it has received, with their number of keys. An older snapshot lacks these. */
  readonly latest?: { readonly slots: readonly SlotRange[]; readonly keys: number } | undefined;
  /** What a restart has cost, as the operator was told. */
  readonly reported: readonly LossReport[];
}

/**
 * Stores the records, whose files call an inventory "holding". Ignores file errors, so without a writable folder nothing is
 * remembered.
 */
export class UnsavedFolder {
  readonly #dir: string;

  constructor(journalDir: string) {
    this.#dir = join(journalDir, 'unsaved');
  }

  /** Returns the current records, and deletes the expired ones. */
  read(nowMs: number): Unsaved[] {
    const { texts, count, flag, slots } = fieldSchemas();
    const schema = v.object({
      ...{ atMs: count, holding: inventorySchema(), giverIds: texts },
      ...{ mustSave: flag, reported: v.array(lossReportSchema()) },
      planned: v.optional(slots),
      latest: v.optional(v.object({ slots, keys: count })),
    });
    const stored = (unlessSystemError(() => readdirSync(this.#dir)) ?? []).flatMap(
      (name) =>
        tryParseJson(unlessSystemError(() => readFileSync(join(this.#dir, name), 'utf8')) ?? '', schema) ??
        [],
    );
    const all = stored.map(({ holding, ...others }) => ({ ...others, inventory: holding }));
    const old = all.filter(({ atMs }) => nowMs - atMs > keptForMs);
    this.remove(old.map(({ inventory }) => inventory));
    return all.filter((one) => !old.includes(one));
  }

  write({ inventory, reported, ...others }: Unsaved): void {
    const stored = { ...others, reported: reported.map(storedLossReport), holding: inventory };
    unlessSystemError(() => {
      mkdirSync(this.#dir, { recursive: true, mode: 0o700 });
      writeFileSync(this.pathOf(inventory), JSON.stringify(stored), {
        mode: 0o600,
      });
    });
  }

  remove(masters: readonly { readonly id: string }[]): void {
    for (const master of masters) unlessSystemError(() => rmSync(this.pathOf(master), { force: true }));
    // Remove the folder too, if it is empty.
    if (masters.length > 0) unlessSystemError(() => rmdirSync(this.#dir));
  }

  pathOf({ id }: { readonly id: string }): string {
    return join(this.#dir, `${encodeURIComponent(id)}.json`);
  }
}

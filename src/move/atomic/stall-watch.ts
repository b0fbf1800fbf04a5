/**
 * Notices that an atomic migration has stopped advancing, as when the fork of its source is frozen. Redis
 * then waits for ever. It looks at both ends, and counts the progress of a save that the migration has to
 * wait for.
 */

import { ifFailed } from '../../client/command.ts';
import type { Context } from '../../context/context.ts';
import { sumOf } from '../../core/collections.ts';
import { stallLimit } from '../../data-wait/wait.ts';
import { parseClients } from '../../protocol/text/client-list.ts';
import { allowanceIn } from '../../protocol/text/data-work.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { SlotMigration } from '../../protocol/text/slot-migrations.ts';
import type { TaskEnds } from './tasks.ts';

/**
 * CLIENT LIST takes its time on a target with many clients, and most migrations end before the first look.
 */
const lookEveryMs = 5000;
const sourceFields = ['current_save_keys_processed', 'rdb_bgsave_in_progress', 'aof_rewrite_in_progress'];
const targetFields = [
  'total_net_cluster_slot_import_bytes',
  'total_net_repl_input_bytes',
  'mem_cluster_slot_migration_input_buffer',
];

export class StallWatch {
  readonly #ends: TaskEnds;
  readonly #context: Context;
  #lookedMs: number;
  #advancedMs: number;
  #counters = '';

  /** The time runs from now. */
  constructor(ends: TaskEnds, context: Context) {
    this.#ends = ends;
    this.#context = context;
    this.#lookedMs = context.clock.monotonicMs();
    this.#advancedMs = this.#lookedMs;
  }

  /** For how long nothing has advanced, once that is too long. Looks at the ends if that is due. */
  async stalledMs(migration: SlotMigration): Promise<number | undefined> {
    const { clock } = this.#context;
    if (clock.monotonicMs() - this.#lookedMs < lookEveryMs) return undefined;
    const seen = await this.#look().catch(ifFailed(undefined));
    this.#lookedMs = clock.monotonicMs();
    // An end that does not answer has failed or is busy, which others judge.
    if (seen === undefined) return undefined;
    const counters = countersOf(migration, seen);
    if (counters !== this.#counters) [this.#counters, this.#advancedMs] = [counters, this.#lookedMs];
    const stalledMs = this.#lookedMs - this.#advancedMs;
    // A save has no counter while it writes a large key, or syncs its file.
    return stalledMs >= stallLimit(this.#context).timeoutMs + allowanceIn(seen.source)
      ? stalledMs
      : undefined;
  }

  async #look(): Promise<Seen> {
    const { pool } = this.#context;
    const [ofSource, ofTarget] = [
      pool.at(this.#ends.source, 'progress'),
      pool.at(this.#ends.target, 'progress'),
    ];
    const options = { timeoutMs: 2000, waitMs: 0 };
    const [source, target, [clients]] = await Promise.all([
      ofSource.info('default', options),
      ofTarget.info('default', options),
      ofTarget.pipeline([['CLIENT', 'LIST']], options),
    ]);
    return { source, target, clients: String(clients) };
  }
}

interface Seen {
  readonly source: InfoFields;
  readonly target: InfoFields;
  /** CLIENT LIST of the target, or its error. */
  readonly clients: string;
}

/** A text that changes whenever the migration advances. */
function countersOf({ state }: SlotMigration, { source, target, clients }: Seen): string {
  // INFO of Redis also counts the writes that arrive beside a frozen snapshot. The connection of the snapshot
  // does not.
  const imports = parseClients(clients).flatMap(({ importedBytes }) => importedBytes ?? []);
  const received = imports.length > 0 ? [sumOf(imports)] : targetFields.map((name) => target.get(name));
  return [state, ...sourceFields.map((name) => source.get(name)), ...received].join();
}

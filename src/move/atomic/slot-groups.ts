/** Divides the slots of a move among its atomic migrations. */

import type { NodeClient } from '../../client/node-client.ts';
import { averageKeyBytes, memoryOf } from '../../cluster/settings/memory.ts';
import { sumOf } from '../../core/collections.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import type { Ends } from '../ends.ts';
import { blocksToDelete, DeletionTime } from './deletion-time.ts';
import type { AtomicDialect } from './dialects.ts';

/**
 * Data per migration. During a migration the source buffers new writes up to its client-output-buffer-limit, and a
 * cancelled migration starts again from the beginning.
 */
const bytesAtOnce = 2 ** 30;
/**
 * trib can only throttle between migrations, so those of a busy master are short. But each begins with a fork, which takes
 * longer the more data the source has.
 */
const leastBytesAtOnce = 2 ** 24;
const mostMigrationsOfData = 128;
/** A last migration may exceed its aim by this share. */
const joinedShare = 0.25;

/** Where many ranges overflow a buffer of the source. The limit depends on the allocator: 8 with jemalloc. */
const safeRanges = 4;

export class SlotGroups {
  readonly #source: NodeClient;
  /** By slot. */
  readonly #keys: ReadonlyMap<number, number>;
  readonly #bytesOfKey: number;
  readonly #busyBytes: number;
  readonly #maxRanges: number;
  /** Undefined if the servers delete in the background. */
  readonly #deletion: DeletionTime | undefined;

  private constructor(
    { source, sourceInfo }: Ends,
    keys: ReadonlyMap<number, number>,
    deletion?: DeletionTime,
  ) {
    this.#source = source;
    this.#keys = keys;
    this.#deletion = deletion;
    this.#bytesOfKey = averageKeyBytes(sourceInfo);
    this.#busyBytes = Math.max(leastBytesAtOnce, memoryOf(sourceInfo).dataBytes / mostMigrationsOfData);
    this.#maxRanges = serverHasBug(sourceInfo, 'overflows-slot-ranges')
      ? safeRanges
      : Number.POSITIVE_INFINITY;
  }

  /** Throws a TribError. */
  static async of(
    dialect: AtomicDialect,
    ends: Ends,
    keys: ReadonlyMap<number, number>,
  ): Promise<SlotGroups> {
    if (!blocksToDelete(dialect.brand)) return new SlotGroups(ends, keys);
    const nodeTimeoutMs = await askNodeTimeoutMs(ends.source);
    const deletion = new DeletionTime(sumOf(keys.values()), averageKeyBytes(ends.sourceInfo), nodeTimeoutMs);
    return new SlotGroups(ends, keys, deletion);
  }

  /** The first slots for one migration, at least one. `share`: the part of the masters' time that trib may take. */
  next(slots: Iterable<number>, share: number): number[] {
    const maxBytes = Math.min(bytesAtOnce, this.#busyBytes / (1 - share));
    const maxKeys = Math.min(
      maxBytes / this.#bytesOfKey,
      this.#deletion?.maxKeys ?? Number.POSITIVE_INFINITY,
    );
    const all = [...slots];
    const slotGroup = this.#first(all, maxKeys);
    // Each migration has fixed costs, so a small rest joins the one before it.
    const withRest = this.#first(all, maxKeys * (1 + joinedShare));
    return withRest.length === all.length ? withRest : slotGroup;
  }
  /** The part of a migration's time that is work, from 0 to 1: a small one mostly waits for timers of the servers. */
  weightOf(slotGroup: readonly number[]): number {
    return Math.min(1, (this.#keysIn(slotGroup) * this.#bytesOfKey) / leastBytesAtOnce);
  }

  /** Records for how long the end of a migration has blocked its source. Throws a TribError. */
  async learn(slotGroup: readonly number[], blockedMs: number, hasClients: boolean): Promise<void> {
    if (this.#deletion === undefined) return;
    this.#deletion.learn(this.#keysIn(slotGroup), blockedMs, await askForkMs(this.#source), hasClients);
  }

  #first(slots: readonly number[], maxKeys: number): number[] {
    const slotGroup: number[] = [];
    let keys = 0;
    let ranges = 0;
    for (const slot of slots) {
      keys += this.#keys.get(slot) ?? 0;
      if (slotGroup.at(-1) !== slot - 1) ranges++;
      if (slotGroup.length > 0 && (keys > maxKeys || ranges > this.#maxRanges)) break;
      slotGroup.push(slot);
    }
    return slotGroup;
  }

  #keysIn(slotGroup: readonly number[]): number {
    return sumOf(slotGroup, (slot) => this.#keys.get(slot) ?? 0);
  }
}

/** Returns for how long its latest fork has blocked a server. Throws a TribError. */
export async function askForkMs(client: NodeClient): Promise<number> {
  return (infoNumber(await client.info('stats'), 'latest_fork_usec') ?? 0) / 1000;
}

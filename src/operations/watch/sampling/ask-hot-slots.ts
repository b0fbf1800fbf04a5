/**
 * Finds the slots with the highest load. SlotReading the counters of all slots takes a master about 2 ms, so this happens
 * every five minutes; in between, only the hottest slots are read.
 */

import { ifFailed } from '../../../client/command.ts';
import type { ClientPool } from '../../../client/pool.ts';
import { type ClusterNode, slotHolders, slotOwners, type Topology } from '../../../cluster/model/topology.ts';
import type { SlotCounters } from '../../../protocol/text/slot-stats.ts';
import { growth, readCounters } from '../../../survey/slot-load.ts';
import type { HotSlot } from './sample.ts';

const allEveryMs = 300_000;
/** The second reading follows sooner, since there is nothing to show before it. */
const secondAfterMs = 5000;
const hottestEveryMs = 5000;
const maxFollowed = 10;

interface SlotReading {
  readonly atMs: number;
  readonly counters: SlotCounters;
}

export class HotSlotReader {
  readonly #pool: ClientPool;
  /** The last reading of each slot. */
  readonly #readings = new Map<number, SlotReading>();
  #readingsOfAll = 0;
  #nextAllMs = 0;
  #nextMs = 0;
  #hottest: readonly HotSlot[] | undefined;
  /** The hottest slots of the last complete reading. */
  #followed: readonly number[] = [];

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  /** Hottest first; undefined before the second reading, and if no master counts the load of its slots. */
  get hottest(): readonly HotSlot[] | undefined {
    return this.#hottest;
  }

  async ask(topology: Topology): Promise<void> {
    const nowMs = this.#pool.clock.monotonicMs();
    if (nowMs >= this.#nextAllMs) {
      this.#nextAllMs = nowMs + (this.#readingsOfAll === 0 ? secondAfterMs : allEveryMs);
      this.#nextMs = nowMs + hottestEveryMs;
      const loads = await Promise.all(slotHolders(topology).map((node) => this.#read(node, node.slots)));
      const isFirst = this.#readingsOfAll++ === 0;
      if (this.#readings.size === 0) this.#nextAllMs = nowMs + allEveryMs;
      else if (!isFirst) {
        this.#hottest = hottestOf(loads.flat());
        this.#followed = this.#hottest.map(({ slot }) => slot);
      }
      return;
    }
    if (this.#hottest === undefined || nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + hottestEveryMs;
    const owners = slotOwners(topology);
    const loads = await Promise.all(
      this.#followed.map(async (slot) => {
        const owner = owners[slot];
        return owner === undefined ? [] : this.#read(owner, [{ first: slot, last: slot }]);
      }),
    );
    this.#hottest = hottestOf(loads.flat());
  }

  /** Load since the last reading; empty if the master does not answer or has no counters. */
  async #read(node: ClusterNode, ranges: ClusterNode['slots']): Promise<HotSlot[]> {
    if (node.view === undefined) return [];
    const counters = await readCounters(this.#pool.at(node), ranges).catch(ifFailed(undefined));
    if (counters === undefined || 'why' in counters) return [];
    const atMs = this.#pool.clock.monotonicMs();
    return [...counters].map(([slot, now]) => {
      const before = this.#readings.get(slot);
      this.#readings.set(slot, { atMs, counters: now });
      const seconds = before === undefined ? 0 : (atMs - before.atMs) / 1000;
      if (before === undefined || seconds <= 0) return { slot, cpu: 0, network: 0 };
      return {
        slot,
        cpu: growth(before.counters.cpuUsec, now.cpuUsec) / seconds,
        network: growth(before.counters.networkBytes, now.networkBytes) / seconds,
      };
    });
  }
}

function hottestOf(slots: readonly HotSlot[]): HotSlot[] {
  return slots
    .filter(({ cpu }) => cpu > 0)
    .sort((a, b) => b.cpu - a.cpu || a.slot - b.slot)
    .slice(0, maxFollowed);
}

/**
 * Computes the state of the cluster, ok or fail, from slot coverage and reachable masters.
 * Source: Redis 7.0 cluster.c clusterUpdateState.
 */
import { nodeFlag } from '../../../protocol/bus/wire.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import type { BusCore } from './bus-core.ts';

const MAX_REJOIN_DELAY_MS = 5000;
const MIN_REJOIN_DELAY_MS = 500;
const WRITABLE_DELAY_MS = 2000;

export class Health {
  readonly #core: BusCore;
  /** A master that restarts waits, so that other nodes can report newer owners first. */
  readonly #rejoins: boolean;
  #firstUpdateMs = 0;
  #minorityMs = Number.NEGATIVE_INFINITY;

  /** `rejoins`: this node was in a cluster with slots before. */
  constructor(core: BusCore, rejoins: boolean) {
    this.#core = core;
    this.#rejoins = rejoins;
  }

  update(): void {
    const { state, settings, nowMs } = this.#core;
    const { myself } = state;
    this.#core.stateUpdateDue = false;
    if (this.#firstUpdateMs === 0) this.#firstUpdateMs = nowMs;
    const sinceFirstMs = nowMs - this.#firstUpdateMs;
    // Count first: the quorum depends on it.
    const reachable = this.#countMasters();
    if (this.#rejoins && myself.isMaster && !state.ok && sinceFirstMs < WRITABLE_DELAY_MS) return;

    let ok = !settings.requireFullCoverage || this.#allSlotsCovered();
    if (reachable < state.quorum) {
      ok = false;
      // Redis also treats a cluster without slots as a minority, which delays new clusters. Without slots there is
      // no newer configuration to miss.
      if (state.size > 0) this.#minorityMs = nowMs;
    }
    if (ok === state.ok) return;
    const rejoinDelayMs = Math.max(
      Math.min(settings.nodeTimeoutMs, MAX_REJOIN_DELAY_MS),
      MIN_REJOIN_DELAY_MS,
    );
    if (ok && myself.isMaster && nowMs - this.#minorityMs < rejoinDelayMs) return;
    this.#core.log('warning', `Cluster state changed: ${ok ? 'ok' : 'fail'}`);
    state.ok = ok;
  }

  #allSlotsCovered(): boolean {
    let covered = 0;
    for (const node of this.#core.state.nodes) if (!node.failed) covered += node.slots.size;
    return covered === SLOT_COUNT;
  }

  /** Updates the cluster size. Returns the number of reachable masters with slots. */
  #countMasters(): number {
    const { state } = this.#core;
    let reachable = 0;
    state.size = 0;
    for (const node of state.nodes) {
      if (!node.isMaster || node.slots.size === 0) continue;
      state.size++;
      if (!node.has(nodeFlag.fail | nodeFlag.pfail)) reachable++;
    }
    return reachable;
  }
}

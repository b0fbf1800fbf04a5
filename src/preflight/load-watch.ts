/** Measures how busy the masters of a plan are, while the rest of the preflight goes on. Only reads. */

import type { Context } from '../context/context.ts';
import { delay } from '../core/clock.ts';
import type { Plan } from '../plan/plan.ts';
import { defaultMaxLoadPercent } from '../plan/plan.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import { infoNumber } from '../protocol/text/info.ts';
import type { Traffic } from '../throttle/client-load.ts';
import { Throttle } from '../throttle/throttle.ts';
import type { Route, Server } from './facts.ts';
import { isWritten, serversOf } from './facts.ts';

const measureMs = 100;
const fewestOpsPerSecond = 500;

/** The preflight reads keys with these commands meanwhile, which must not count as the load of clients. */
const ownCommands = ['DUMP', 'SCAN', 'TYPE', 'XINFO'];

export function maxLoadOf({ options }: Plan): number {
  return (options.maxLoadPercent ?? defaultMaxLoadPercent) / 100;
}

interface Load {
  readonly share: number;
  readonly traffic: Traffic;
}

export class LoadWatch {
  readonly #context: Context;
  /** By node ID. */
  readonly #loads = new Map<string, Promise<Load>>();

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Starts one measurement for each master that seems busy. The rate that the master reports is not enough,
   * because it includes the commands of an earlier trib.
   */
  begin(plan: Plan, routes: readonly Route[]): void {
    if (maxLoadOf(plan) >= 1) return;
    for (const server of serversOf(routes.filter(isWritten))) {
      const seemsBusy = (infoNumber(server.info, 'instantaneous_ops_per_sec') ?? 0) >= fewestOpsPerSecond;
      if (server.id !== '' && seemsBusy)
        void this.#loads.getOrInsertComputed(server.id, () => this.#measure(server, plan));
    }
  }

  /** The share of its time that trib will take, from 0 to 1. */
  async shareOn({ id }: Server): Promise<number> {
    return (await this.#loads.get(id))?.share ?? 1;
  }

  async trafficOn({ id, info }: Server): Promise<Traffic> {
    const isUsed = (infoNumber(info, 'instantaneous_ops_per_sec') ?? 0) >= fewestOpsPerSecond / 10;
    return (await this.#loads.get(id))?.traffic ?? (isUsed ? 'single keys' : 'none');
  }

  /**
   * Measures the share of time that trib will take on a master. It uses a separate throttle, because that of
   * the plan starts later.
   */
  async #measure(server: Server, plan: Plan): Promise<Load> {
    const { pool, clock } = this.#context;
    const usesSpareTime = plan.options.maxLoadPercent === undefined && countMovedSlots(plan) > 0;
    const throttle = new Throttle(
      clock,
      () => maxLoadOf(plan),
      () => usesSpareTime,
    );
    const master = pool.at(server);
    throttle.noteOwn(master, ownCommands);
    await throttle.lookAt([master]);
    await delay(clock, measureMs);
    await throttle.lookAt([master]);
    return { share: throttle.shareOn([master]), traffic: throttle.trafficOn([master]) };
  }
}

/**
 * Counts the cycles of the event loop and the time it is busy, for INFO. All nodes in one process share the loop.
 * Source: Redis server.c beforeSleep, durationAddSample.
 */
import { performance } from 'node:perf_hooks';

function cyclesSinceStart(): number {
  return performance.nodeTiming.uvMetricsInfo.loopCount;
}

function busyMicrosecondsSinceStart(): number {
  return Math.trunc(performance.eventLoopUtilization().active * 1000);
}

export class EventLoopMeter {
  #firstCycle = 0;
  #busyBefore = 0;

  constructor() {
    this.reset();
  }

  get cycles(): number {
    return cyclesSinceStart() - this.#firstCycle;
  }

  get busyMicroseconds(): number {
    return busyMicrosecondsSinceStart() - this.#busyBefore;
  }

  reset(): void {
    this.#firstCycle = cyclesSinceStart();
    this.#busyBefore = busyMicrosecondsSinceStart();
  }
}

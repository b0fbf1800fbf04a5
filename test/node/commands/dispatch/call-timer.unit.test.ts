import { beforeEach, describe, expect, it } from 'vitest';
import type { Clock } from '../../../../src/core/clock.ts';
import { CallTimer } from '../../../../src/node/commands/dispatch/call-timer.ts';
import type { CommandStats } from '../../../../src/node/commands/table/table.ts';

describe('CallTimer', () => {
  let monotonicMs: number;
  let clockReads: number;
  let timer: CallTimer;
  const newStats = (): CommandStats => ({
    calls: 0,
    microseconds: 0,
    rejectedCalls: 0,
    failedCalls: 0,
    latency: undefined,
  });

  beforeEach(() => {
    monotonicMs = 1000;
    clockReads = 0;
    const clock: Pick<Clock, 'nowMs' | 'monotonicMs'> = {
      nowMs: () => 1_700_000_000_000 + monotonicMs,
      monotonicMs: () => {
        clockReads++;
        return monotonicMs;
      },
    };
    timer = new CallTimer({ ...clock, after: () => ({ cancel() {} }), every: () => ({ cancel() {} }) });
    timer.begin();
    clockReads = 0;
  });

  it('divides the time of consecutive brief commands evenly and reads the clock once', () => {
    const [get, set] = [newStats(), newStats()];
    for (const stats of [get, get, set, get]) timer.brief(stats);
    monotonicMs += 0.008;
    timer.settle();
    timer.settle();
    expect(clockReads).toBe(1);
    expect([get.calls, set.calls]).toEqual([3, 1]);
    expect(get.microseconds).toBeCloseTo(6);
    expect(set.microseconds).toBeCloseTo(2);
    expect(get.latency?.count).toBe(3);
    expect(set.latency?.percentile(50)).toBeCloseTo(2, 1);
  });

  it('measures other commands one by one, each from the end of the previous one', () => {
    const get = newStats();
    timer.brief(get);
    monotonicMs += 0.004;
    timer.settle();
    const startedMs = timer.markMs;
    monotonicMs += 5;
    expect(timer.since(startedMs)).toBeCloseTo(5000);
    expect(get.microseconds).toBeCloseTo(4);
    expect(timer.unixMs()).toBe(Math.floor(1_700_000_000_000 + monotonicMs));
  });

  it('records no distribution without latency-tracking', () => {
    const stats = newStats();
    timer.tracksLatency = false;
    timer.record(stats, 5);
    expect(stats).toMatchObject({ calls: 1, microseconds: 5, latency: undefined });
  });
});

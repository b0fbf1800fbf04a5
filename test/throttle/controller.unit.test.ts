import { describe, expect, it } from 'vitest';
import {
  type Control,
  decide,
  shareOf,
  startControl,
  weightOf,
  withClientLoad,
  withOwnTime,
  withoutDebt,
} from '../../src/throttle/controller.ts';

const limits = { maxLoad: 0.2, longestRestMs: 2000 };
const tickMs = 0.25;
const busy = withClientLoad(startControl(0), 0, 1);

interface Scene {
  readonly maxLoad?: number;
  readonly untilMs?: number;
  /** How long each batch occupies the master. */
  readonly batchMs?: (index: number) => number;
  readonly roundTripMs?: number;
  /** The load of others, from the share that trib took in the last 100 ms. */
  readonly clientLoad: (nowMs: number, taken: number) => number;
}

/** Plays three lanes on one master. Returns the periods in which the master worked for trib. */
function play({ maxLoad = 0.2, untilMs = 5000, batchMs = () => 3, roundTripMs = 0, clientLoad }: Scene) {
  const periods: [number, number][] = [];
  const shareIn = (fromMs: number, toMs: number): number =>
    periods.reduce(
      (sum, [start, end]) => sum + Math.max(0, Math.min(end, toMs) - Math.max(start, fromMs)),
      0,
    ) /
    (toMs - fromMs);
  let control: Control = startControl(0);
  let [ownMs, answered, wakeMs] = [0, 0, 0];
  for (let nowMs = 0; nowMs < untilMs; nowMs += tickMs) {
    for (let next = periods[answered]; next && next[1] + roundTripMs <= nowMs; next = periods[++answered])
      ownMs += next[1] - next[0];
    if (nowMs % 100 === 0)
      control = withClientLoad(control, nowMs, clientLoad(nowMs, shareIn(nowMs - 100, nowMs)));
    while (periods.length - answered < 3 && nowMs >= wakeMs) {
      const decision = decide(control, nowMs, ownMs, { ...limits, maxLoad });
      control = decision.control;
      wakeMs = nowMs + Math.min(100, Math.ceil(decision.restMs));
      const startMs = Math.max(nowMs, periods.at(-1)?.[1] ?? 0);
      if (decision.restMs === 0) periods.push([startMs, startMs + batchMs(periods.length)]);
    }
  }
  return { periods, shareIn };
}

describe('The share of a master', () => {
  it.each([
    [0, 1],
    [49, 1],
    [250, 0.8],
    [1000, 0.6],
    [4000, 0.2],
    [100_000, 0.2],
  ])('whose clients send %i simple commands a second is %f', (commands, share) => {
    expect(shareOf(withClientLoad(startControl(0), 0, commands / 100_000), 0.2)).toBeCloseTo(share);
  });

  it('stays low through a short gap in the load', () => {
    expect(shareOf(withClientLoad(busy, 400, 0), 0.2)).toBe(0.2);
    expect(shareOf(withClientLoad(busy, 900, 0), 0.2)).toBe(1);
  });

  it('is low only if slow commands take much of its time', () => {
    const shares = [0.1, 0.5].map((slow) => shareOf(withClientLoad(startControl(0), 0, 0, slow), 0.2));
    expect(shares).toEqual([1, 0.2]);
  });

  it('is low during a burst, and whole between two', () => {
    const { shareIn } = play({ clientLoad: (nowMs) => (nowMs % 500 === 0 ? 1 : 0) });
    expect(shareIn(2020, 2100)).toBeLessThan(0.3);
    expect(shareIn(2130, 2500)).toBe(1);
  });
});

describe('The part of its waits that trib pays for', () => {
  it('is all, unless the statistics show that they are mostly for other clients', () => {
    const weights = [busy, withOwnTime(busy, 10, 6), withOwnTime(busy, 100, 1)].map(weightOf);
    expect(weights).toEqual([1, 1, 0.02]);
  });
});

describe('The controller', () => {
  it('never lets an idle master wait', () => {
    expect(play({ clientLoad: () => 0 }).shareIn(0, 5000)).toBe(1);
  });

  it('never lets a busy master wait with a limit of 100 %', () => {
    expect(play({ maxLoad: 1, clientLoad: () => 1 }).shareIn(0, 5000)).toBe(1);
  });

  it.each([0.01, 0.05, 0.2, 0.5, 0.9])('takes %f of a busy master', (maxLoad) => {
    const taken = play({ maxLoad, untilMs: 20_000, clientLoad: () => 1 }).shareIn(2000, 20_000);
    expect(taken / maxLoad).toBeCloseTo(1, 1);
  });

  it('rests after each batch, so that clients never wait for two', () => {
    const periods = play({ clientLoad: () => 1 }).periods.filter(([start]) => start > 200);
    const gaps = periods.slice(1).map(([start], index) => start - (periods[index]?.[1] ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThan(3);
  });

  it('keeps the share if some batches take a hundred times as long', () => {
    const batchMs = (index: number): number => (index % 50 === 49 ? 300 : 3);
    expect(play({ batchMs, untilMs: 45_000, clientLoad: () => 1 }).shareIn(0, 45_000)).toBeCloseTo(0.2, 1);
  });

  it('gets its share of a distant master', () => {
    expect(play({ roundTripMs: 30, clientLoad: () => 1 }).shareIn(1000, 5000)).toBeCloseTo(0.2, 1);
  });

  it('follows a load that starts and ends within a second', () => {
    const { shareIn } = play({ clientLoad: (nowMs) => (nowMs > 1000 && nowMs < 3000 ? 1 : 0) });
    expect([shareIn(0, 1000), shareIn(3700, 5000)]).toEqual([1, 1]);
    expect(shareIn(1200, 3000)).toBeCloseTo(0.2, 1);
  });

  it('finds a single client that it starves', () => {
    // It sends 10,000 commands a second when it can, and one for each batch otherwise.
    const clientLoad = (_: number, taken: number): number => (10_000 * (1 - taken) + 100 * taken) / 100_000;
    const { shareIn } = play({ clientLoad: (nowMs, taken) => (nowMs > 1000 ? clientLoad(nowMs, taken) : 0) });
    expect(shareIn(2000, 5000)).toBeLessThan(0.25);
  });

  it('goes on after the longest rest, however long a request has hung', () => {
    const resting = decide(busy, 60_000, 60_000, limits);
    expect(resting.restMs).toBe(2000);
    expect(decide(resting.control, 62_000, 61_000, limits).restMs).toBe(0);
  });

  it('does not save up time while nothing is sent', () => {
    const first = decide(busy, 60_000, 0, limits);
    expect(first.restMs).toBe(0);
    expect(decide(first.control, 60_010, 10, limits).restMs).toBeGreaterThan(30);
  });

  it('does not rest for work that is forgiven', () => {
    expect(decide(withoutDebt(busy, 500), 1000, 500, limits).restMs).toBe(0);
  });
});

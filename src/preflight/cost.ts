/** Estimates before the approval how much data a plan carries, and how long that takes beside the clients of its masters. */

import { memoryOf } from '../cluster/settings/memory.ts';
import type { Context } from '../context/context.ts';
import { note, type TribEvent } from '../context/events.ts';
import { delay } from '../core/clock.ts';
import { minBy, sumOf } from '../core/collections.ts';
import { roughly } from '../core/duration.ts';
import { defaultMaxLoadPercent } from '../plan/plan.ts';
import type { Cost } from '../plan/reports.ts';
import { countMovedSlots } from '../plan/slots-of-plan.ts';
import type { Way } from '../plan/steps/step-kind.ts';
import { infoNumber } from '../protocol/text/info.ts';
import { Throttle } from '../throttle/throttle.ts';
import { type Facts, type Flow, isWritten, type Server, serversOf } from './facts.ts';

/** Small keys that a master handles in a millisecond of its time, roughly. */
const keysPerMs: Readonly<Record<Way, number>> = {
  migrate: 60,
  import: 60,
  atomic: 120,
  restore: 120,
  sync: 120,
  replicate: 400,
  'take-over': 400,
  promote: Number.POSITIVE_INFINITY,
};
/** About a gigabit a second. */
const bytesPerMs = 100_000;
/** A shorter delay is not worth a note. */
const noticeableMs = 5000;
const measureMs = 100;
const fewestOpsPerSecond = 500;

interface Estimate {
  /** Undefined unless keys go from one node of the cluster to another. */
  readonly cost: Cost | undefined;
  /** Name the busy master that delays the plan most. */
  readonly notes: readonly TribEvent[];
}

export async function estimateCost(facts: Facts, context: Context): Promise<Estimate> {
  const slowest = await findSlowest(facts, context);
  const cost = costOf(facts, slowest?.durationMs ?? 0);
  if (slowest === undefined) return { cost, notes: [] };
  const [percent, time] = [Math.round(slowest.share * 100), roughly(cost?.durationMs ?? slowest.durationMs)];
  const message = `${slowest.name} is busy, so trib will take only ${percent}% of its time. Expect about ${time}, or more with distant nodes or an overloaded host. A higher --max-load is faster.`;
  return { cost, notes: [note(message)] };
}

/** That of the moves; for a plan without any, that of its copies to replicas. */
function costOf({ plan, flows }: Facts, throttledMs: number): Cost | undefined {
  const moves = flows.filter(({ way }) => way === 'migrate' || way === 'atomic');
  const carried = moves.length > 0 ? moves : flows.filter(isCopy);
  if (carried.length === 0) return undefined;
  const limitedMs =
    (1000 * sumOf(moves, ({ keys }) => keys)) / (plan.options.keysPerSecond ?? Number.POSITIVE_INFINITY);
  // Masters work beside each other, so the one with the most work decides.
  const works = serversOf(carried).map((server) => workMsOn(server, carried));
  return {
    of: moves.length > 0 ? 'move' : 'copy',
    keys: sumOf(carried, ({ keys }) => keys),
    bytes: Math.round(sumOf(carried, bytesOf)),
    durationMs: Math.round(Math.max(throttledMs, limitedMs, ...works)),
  };
}

function isCopy({ way }: Flow): boolean {
  return way === 'replicate' || way === 'take-over';
}

/** The `bytes` of a copy are only the growth of its target. */
function bytesOf(flow: Flow): number {
  if (flow.keys === 0) return 0;
  return isCopy(flow) && flow.source !== undefined ? memoryOf(flow.source.info).dataBytes : (flow.bytes ?? 0);
}

function workMsOn(server: Server, flows: readonly Flow[]): number {
  return sumOf(
    flows.filter(({ source, target }) => source === server || target === server),
    (flow) => Math.max(flow.keys / keysPerMs[flow.way], bytesOf(flow) / bytesPerMs),
  );
}

/** Measures the load on the masters that seem busy. Undefined if none delays the plan noticeably. */
async function findSlowest({ plan, flows }: Facts, { pool, clock }: Context) {
  const maxLoad = (plan.options.maxLoadPercent ?? defaultMaxLoadPercent) / 100;
  const written = flows.filter(isWritten);
  const isNoticeable = (server: Server, share: number): boolean =>
    workMsOn(server, written) * (1 / share - 1) >= noticeableMs;
  const suspects = serversOf(written).filter(
    (server) =>
      server.id !== '' &&
      isNoticeable(server, maxLoad) &&
      (infoNumber(server.info, 'instantaneous_ops_per_sec') ?? 0) >= fewestOpsPerSecond,
  );
  if (suspects.length === 0) return undefined;
  // That rate includes the commands of an earlier trib, so measure. The plan's own throttle starts later.
  const throttle = new Throttle(
    clock,
    () => maxLoad,
    () => plan.options.maxLoadPercent === undefined && countMovedSlots(plan) > 0,
  );
  const masters = suspects.map((server) => pool.at(server));
  await throttle.lookAt(masters);
  await delay(clock, measureMs);
  await throttle.lookAt(masters);
  const slowed = suspects.flatMap((server) => {
    const share = throttle.shareOn([pool.at(server)]);
    return isNoticeable(server, share)
      ? { name: server.name, share, durationMs: workMsOn(server, written) / share }
      : [];
  });
  return minBy(slowed, ({ durationMs }) => -durationMs);
}

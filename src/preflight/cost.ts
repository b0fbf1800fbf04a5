/** Estimates before the approval how much data a plan carries, and how long that takes beside the clients of its masters. */

import { countSlots } from '../cluster/model/topology.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import type { Context } from '../context/context.ts';
import { minBy, sumOf } from '../core/collections.ts';
import { roughly } from '../core/duration.ts';
import { say } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import { harmlessSlots } from '../move/migrate/open-limits.ts';
import type { Cost } from '../plan/reports.ts';
import type { Way } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { measurePingMs, usualPingMs } from '../survey/speed.ts';
import type { Traffic } from '../throttle/client-load.ts';
import { type Facts, type Flow, isWritten, type Server, serversOf } from './facts.ts';
import { type LoadWatch, maxLoadOf } from './load-watch.ts';

/** The time for a small key, counted in pipelined PING commands of the same server. */
const pingsForKey: Readonly<Record<Way, number>> = {
  migrate: 40,
  import: 40,
  atomic: 16,
  restore: 20,
  sync: 20,
  replicate: 6,
  'take-over': 6,
  promote: 0,
};
/** With MIGRATE, each slot is opened and closed, and one with keys needs a request of its own. */
const [pingsForSlot, pingsForRequest] = [100, 2000];
/** On idle masters, requests overlap and have several slots. */
const idleShare = 0.4;
/** Rounds count only where they are small, which is beside commands with several keys. */
const roundTrips = { ofMove: 100, ofRequest: 2, ofRound: 6 };
/** The time to start, check and finish a plan. */
const fixedMs = 500;
/** One MIGRATE has about this many keys. */
const keysInBatch = 200;
/** About a gigabit a second. */
const bytesPerMs = 100_000;
/** A shorter delay is not worth a note. */
const noticeableMs = 5000;
/** A quicker plan is not worth the requests of a measurement. */
const shortestMeasuredMs = 500;

interface Estimate {
  /** Undefined unless keys go from one node of the cluster to another. */
  readonly cost: Cost | undefined;
  /** Name the busy master that delays the plan most. */
  readonly notes: readonly TribEvent[];
}

/** What decides how quickly a server moves keys. */
interface Pace {
  readonly pingMs: number;
  readonly roundTripMs: number;
  readonly traffic: Traffic;
}

const unknownPace: Pace = { pingMs: usualPingMs, roundTripMs: 0, traffic: 'none' };

/** How long the flows keep a server busy. */
type WorkMs = (server: Server, flows: readonly Flow[]) => number;

export async function estimateCost(facts: Facts, loads: LoadWatch, context: Context): Promise<Estimate> {
  const paces = new Map<Server, Pace>();
  // The servers are measured in turn, because they may share a machine.
  for (const server of serversOf(facts.flows).filter(({ id }) => id !== '')) {
    const client = context.pool.at(server);
    const traffic = await loads.trafficOn(server);
    const usual = { pingMs: usualPingMs, roundTripMs: client.occupancy.roundTripMs, traffic };
    const isLong = workMsOn(server, facts.flows, usual) > shortestMeasuredMs;
    paces.set(server, isLong ? { ...usual, pingMs: await measurePingMs(client, context.clock) } : usual);
  }
  const workMs: WorkMs = (server, flows) => workMsOn(server, flows, paces.get(server) ?? unknownPace);
  const slowest = await findSlowest(facts, loads, workMs);
  const cost = costOf(facts, slowest?.durationMs ?? 0, workMs);
  if (slowest === undefined) return { cost, notes: [] };
  // The plan of a move has its time already.
  const time =
    cost === undefined
      ? ` Expect about ${roughly(slowest.durationMs)}, or more with distant nodes or an overloaded host.`
      : '';
  const message = say`${mention(slowest.name)} is busy, so trib will take only ${Math.round(slowest.share * 100)}% of its time.${time} A higher --max-load is faster.`;
  return { cost, notes: [note(message)] };
}

/** That of the moves; for a plan without any, that of its copies to replicas. */
function costOf({ plan, flows }: Facts, throttledMs: number, workMs: WorkMs): Cost | undefined {
  const moves = flows.filter(({ way }) => way === 'migrate' || way === 'atomic');
  const carried = moves.length > 0 ? moves : flows.filter(isCopy);
  if (carried.length === 0) return undefined;
  const limitedMs =
    (1000 * sumOf(moves, ({ keys }) => keys)) / (plan.options.keysPerSecond ?? Number.POSITIVE_INFINITY);
  // Masters work beside each other, so the one with the most work decides.
  const works = serversOf(carried).map((server) => workMs(server, carried));
  return {
    of: moves.length > 0 ? 'move' : 'copy',
    keys: sumOf(carried, ({ keys }) => keys),
    bytes: Math.round(sumOf(carried, bytesOf)),
    durationMs: Math.round(Math.max(limitedMs, fixedMs + Math.max(throttledMs, ...works))),
    ...(limitedMs > 2 * (fixedMs + Math.max(throttledMs, ...works)) && { isPaced: true }),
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

function workMsOn(server: Server, flows: readonly Flow[], pace: Pace): number {
  return sumOf(
    flows.filter(({ source, target }) => source === server || target === server),
    (flow) =>
      flow.keys * pingsForKey[flow.way] * pace.pingMs + bytesOf(flow) / bytesPerMs + slotsMs(flow, pace),
  );
}

function slotsMs({ step, way, keys, keysBySlot }: Flow, { pingMs, roundTripMs, traffic }: Pace): number {
  if (step.kind !== 'move-slots' || way !== 'migrate') return 0;
  const slots = countSlots(step.slots);
  const full = keysBySlot?.size ?? Math.min(keys, slots);
  const requests = (full + keys / keysInBatch) * (traffic === 'none' ? idleShare : 1);
  const rounds = traffic === 'several keys' ? slots / harmlessSlots(slots) : 0;
  const ownMs = (slots * pingsForSlot + (requests + rounds) * pingsForRequest) * pingMs;
  return (
    ownMs + (roundTrips.ofMove + requests * roundTrips.ofRequest + rounds * roundTrips.ofRound) * roundTripMs
  );
}

/** Undefined if no master is so busy that it delays the plan noticeably. */
async function findSlowest({ plan, flows }: Facts, loads: LoadWatch, workMs: WorkMs) {
  const written = flows.filter(isWritten);
  const isNoticeable = (server: Server, share: number): boolean =>
    workMs(server, written) * (1 / share - 1) >= noticeableMs;
  const suspects = serversOf(written).filter((server) => isNoticeable(server, maxLoadOf(plan)));
  const slowed = suspects.map(async (server) => {
    const share = await loads.shareOn(server);
    return isNoticeable(server, share)
      ? { name: server.name, share, durationMs: workMs(server, written) / share }
      : [];
  });
  return minBy((await Promise.all(slowed)).flat(), ({ durationMs }) => -durationMs);
}

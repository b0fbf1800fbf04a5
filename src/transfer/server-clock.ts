/** Reads the clock by which a server lets keys expire. The clock of this machine may differ from it by any amount. */
import { type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { type InfoFields, infoNumber } from '../protocol/text/info.ts';
import type { ClockOffset } from './clock-warnings.ts';

export interface ServerClock {
  /** Unix ms, never ahead of the server. An unknown clock counts from 0, so that no key has expired by it. */
  readonly nowMs: () => number;
  /** Set if the server does not report its time: the error for a caller that cannot do without it. */
  readonly unknown?: TribError;
}

/** `info`: the server section of INFO, just received. It has the time since Redis 6.2. Throws a TribError. */
export async function clockOf(client: NodeClient, info: InfoFields, clock: Clock): Promise<ServerClock> {
  const runningFrom = (startMs: number): ServerClock => {
    const readMs = clock.monotonicMs();
    return { nowMs: () => Math.floor(startMs + clock.monotonicMs() - readMs) };
  };
  const microseconds = infoNumber(info, 'server_time_usec');
  if (microseconds !== undefined) return runningFrom(microseconds / 1000);
  const [time] = await client.pipeline([['TIME']], { repeatable: true });
  if (!(time instanceof ReplyError)) return runningFrom(millisecondsOf(time));
  const { code, message } = refusal(client.address, ['TIME'], time);
  const hint = 'Before Redis 6.2, trib needs TIME to tell when a key expires. Allow that command (+time).';
  return { ...runningFrom(0), unknown: new TribError(code, message, { hint }) };
}

/** How far the clock is surely ahead of ours. `startMs`: our time before it was asked for. Undefined if it is unknown. */
export function aheadOf({ nowMs, unknown }: ServerClock, startMs: number, clock: Clock): number | undefined {
  if (unknown !== undefined) return undefined;
  const serverMs = nowMs();
  return Math.trunc(serverMs - Math.min(Math.max(serverMs, startMs), clock.nowMs()));
}

/** The clock of each server. Throws a TribError. */
export function clocksOf(
  clients: readonly NodeClient[],
  clock: Clock,
): Promise<(ServerClock & ClockOffset)[]> {
  const startMs = clock.nowMs();
  return Promise.all(
    clients.map(async (client) => {
      const found = await clockOf(client, await client.info('server'), clock);
      return { ...found, address: client.address, aheadMs: aheadOf(found, startMs, clock) };
    }),
  );
}

/** The clock that is furthest behind: a key that has expired by it has expired on every server. Throws a TribError. */
export async function earliestClock(clients: readonly NodeClient[], clock: Clock): Promise<ServerClock> {
  return earliestOf(await clocksOf(clients, clock));
}

export function earliestOf(clocks: readonly ServerClock[]): ServerClock {
  return clocks.reduce((earliest, other) => (other.nowMs() < earliest.nowMs() ? other : earliest));
}

/** The clock that is furthest ahead: a key that is alive by it is alive on every server. */
export function latestOf(clocks: readonly ServerClock[]): ServerClock {
  return clocks.reduce((latest, other) => (other.nowMs() > latest.nowMs() ? other : latest));
}

/** Converts the reply to TIME. */
export function millisecondsOf(time: Reply | undefined): number {
  const [seconds, microseconds] = Array.isArray(time) ? time : [];
  return Number(String(seconds)) * 1000 + Math.floor(Number(String(microseconds)) / 1000);
}

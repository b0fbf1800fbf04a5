/** Computes from INFO commandstats how much of a master's time other clients have used. Pure. */
import type { InfoFields } from '../../protocol/text/info.ts';

/**
 * What trib sends for any job, what MIGRATE sends to its target, and the commands of replicas and of monitoring. The
 * commands inside a transaction are counted by their own names.
 */
const notOfApplications: ReadonlySet<string> = new Set(
  [
    'acl asking auth client cluster command config dbsize debug dump exec function hello info latency memory migrate',
    'multi pexpiretime psync pttl pubsub randomkey replconf restore restore-asking select slowlog sync time',
    'unlink unwatch watch',
  ].flatMap((line) => line.split(' ')),
);

/** Reading a request and writing its reply is not in the statistics, and takes longer than a simple command. */
const requestMs = 0.01;
/** Less is no load: a probe, or the question of `trib pace`. */
const least = { requests: 5, ms: 2 };

/**
 * Milliseconds between two replies to INFO commandstats. Refused commands count, since a redirected client waits too.
 * `own`: further commands that trib sends to this master, in lower case.
 */
export function othersMs(
  before: InfoFields,
  after: InfoFields,
  own: { has(command: string): boolean },
): number {
  let [requests, executedMs] = [0, 0];
  for (const [field, text] of after) {
    const earlier = before.get(field);
    if (text === earlier) continue;
    const [, command = 'info'] = /^cmdstat_([^|]+)/.exec(field) ?? [];
    if (notOfApplications.has(command) || own.has(command)) continue;
    const [now, former] = [countersIn(text), countersIn(earlier)];
    // CONFIG RESETSTAT or a restart sets the counters back.
    const base = now.requests < former.requests ? countersIn('') : former;
    requests += now.requests - base.requests;
    executedMs += now.executedMs - base.executedMs;
  }
  return requests < least.requests && executedMs < least.ms ? 0 : requests * requestMs + executedMs;
}

function countersIn(statistics = ''): { readonly requests: number; readonly executedMs: number } {
  const counter = (pattern: RegExp): number => Number(pattern.exec(statistics)?.[1] ?? 0);
  return {
    requests: counter(/^calls=(\d+)/) + counter(/,rejected_calls=(\d+)/),
    executedMs: counter(/,usec=(\d+)/) / 1000,
  };
}

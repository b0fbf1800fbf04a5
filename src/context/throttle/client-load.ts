/** Computes from INFO commandstats how much of a master's time trib and other clients have used. Pure. */
import { type CommandStats, commandStats, type InfoFields } from '../../protocol/text/info.ts';

/**
 * What trib sends for any job, what MIGRATE sends to its target, and the commands of replicas and of monitoring. The
 * commands inside a transaction are counted by their own names.
 */
const notOfApplications: ReadonlySet<string> = new Set(
  [
    'acl asking auth client cluster command config dbsize debug exec function hello info latency memory migrate multi',
    'psync pubsub randomkey replconf restore restore-asking select slowlog sync time',
  ].flatMap((line) => line.split(' ')),
);

/** Reading a request and writing its reply is not in the statistics, and takes longer than a simple command. */
const requestMs = 0.01;
/** Less is no load: a probe, or the question of `trib pace`. */
const least = { requests: 5, ms: 2 };

export interface Usage {
  readonly othersMs: number;
  /** Includes replication and monitoring. */
  readonly ownMs: number;
}

/**
 * Between two replies to INFO commandstats. Refused commands count, since a redirected client waits too. `own`: further
 * commands that trib sends to this master, in lower case.
 */
export function usageBetween(
  before: InfoFields,
  after: InfoFields,
  own: { has(command: string): boolean },
): Usage {
  const [ours, others] = [countersOf(undefined), countersOf(undefined)];
  const earlier = commandStats(before);
  for (const [name, stats] of commandStats(after)) {
    const [command = ''] = name.split('|');
    const [now, former] = [countersOf(stats), countersOf(earlier.get(name))];
    // CONFIG RESETSTAT or a restart sets the counters back.
    const base = now.requests < former.requests ? countersOf(undefined) : former;
    const sum = notOfApplications.has(command) || own.has(command) ? ours : others;
    sum.requests += now.requests - base.requests;
    sum.executedMs += now.executedMs - base.executedMs;
  }
  const isLoad = others.requests >= least.requests || others.executedMs >= least.ms;
  return { othersMs: isLoad ? msOf(others) : 0, ownMs: msOf(ours) };
}

interface Counters {
  requests: number;
  executedMs: number;
}

function msOf({ requests, executedMs }: Counters): number {
  return requests * requestMs + executedMs;
}

function countersOf(stats: CommandStats | undefined): Counters {
  const { calls = 0, rejected = 0, usec = 0 } = stats ?? {};
  return { requests: calls + rejected, executedMs: usec / 1000 };
}

/** Bounds, by the statistics of a server, how many of its keys can have gone for a legitimate reason. */
import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { commandStats, type InfoFields, infoNumber } from '../../protocol/text/info.ts';

export interface Removals {
  /** Keys that have expired or were evicted, and one for each call of a command that can remove a key. */
  readonly counted: number;
  /** False if one of these commands can remove several keys, or if the statistics have a gap. */
  readonly isBound: boolean;
}

export const unknownRemovals: Removals = { counted: 0, isBound: false };

/** Commands of trib, of replicas and of monitoring, and writes that only add. */
const keepKeys = new Set(
  [
    'acl asking auth client cluster command config dbsize exec function hello info memory migrate multi ping psync',
    'pttl publish pubsub randomkey replconf restore restore-asking scan select subscribe wait exists get',
    'append decr decrby hincrby hmset hset hsetnx incr incrby lpush mset msetnx pfadd psetex rpush sadd set setbit',
    'setex setnx xadd zadd zincrby',
  ].flatMap((line) => line.split(' ')),
);
/** The commands of modules have a dot in their names. */
const removeSeveral = /^(?:del|unlink|flushall|flushdb|sflush|swapdb|trimslots|debug|.*\..*)$/;
const counters = ['expired_keys', 'expired_subkeys', 'expired_fields', 'evicted_keys'];

/** Between two replies to INFO with its statistics of commands. */
export async function askRemovals(
  client: NodeClient,
  before: InfoFields,
  after: InfoFields,
): Promise<Removals> {
  const names = [...callsBetween(before, after).keys()].filter((name) => !keepKeys.has(name));
  const reply =
    names.length === 0
      ? []
      : await client.call(['COMMAND', 'INFO', ...names], { repeatable: true }).catch(ifFailed([]));
  // The commands inside a script or a transaction are counted by their own names.
  const reading = names.filter((name, index) => {
    const description = Array.isArray(reply) ? reply[index] : undefined;
    const flags = Array.isArray(description) ? description[2] : undefined;
    return Array.isArray(flags) && name !== 'debug' && !flags.map(String).includes('write');
  });
  return removalsBetween(before, after, reading);
}

/** `reading`: further commands that remove no key. Pure. */
export function removalsBetween(before: InfoFields, after: InfoFields, reading: readonly string[]): Removals {
  if (!areContinuous(before, after)) return unknownRemovals;
  const removing = [...callsBetween(before, after)].filter(
    ([name]) => !keepKeys.has(name) && !reading.includes(name),
  );
  const grown = counters.map((name) => (infoNumber(after, name) ?? 0) - (infoNumber(before, name) ?? 0));
  // Before Redis 7.2, a call is counted when its client blocks, which may be long before it takes the last element.
  const blockedIn = (info: InfoFields): number => infoNumber(info, 'blocked_clients') ?? 0;
  const woken = Math.max(0, blockedIn(before) - blockedIn(after));
  return {
    counted: [...grown, woken, ...removing.map(([, calls]) => calls)].reduce((sum, keys) => sum + keys, 0),
    isBound: !removing.some(([name]) => removeSeveral.test(name)),
  };
}

/** False after a restart or CONFIG RESETSTAT, and if a reply lacks the statistics. */
export function areContinuous(before: InfoFields, after: InfoFields): boolean {
  const calls = callsBetween(before, after);
  const resetsIn = (info: InfoFields): number => commandStats(info).get('config|resetstat')?.calls ?? 0;
  return (
    before.get('run_id') === after.get('run_id') &&
    (calls.get('info') ?? 0) > 0 &&
    // CONFIG RESETSTAT counts its own call after it has cleared the statistics.
    resetsIn(after) === resetsIn(before) &&
    [...calls.values()].every((count) => count > 0)
  );
}

/** By command, without those that were not called. */
export function callsBetween(before: InfoFields, after: InfoFields): Map<string, number> {
  const calls = new Map<string, number>();
  const [former, now] = [commandStats(before), commandStats(after)];
  for (const fullName of new Set([...former.keys(), ...now.keys()])) {
    const [name = ''] = fullName.split('|');
    const count = (now.get(fullName)?.calls ?? 0) - (former.get(fullName)?.calls ?? 0);
    if (count !== 0) calls.set(name, (calls.get(name) ?? 0) + count);
  }
  return calls;
}

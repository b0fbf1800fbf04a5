/** Bounds, by the statistics of a server, how many of its keys can have gone for a legitimate reason. */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { sumOf } from '../core/collections.ts';
import { isSameRun } from '../protocol/text/history.ts';
import { commandStats, type InfoFields, infoNumber, parseInfo } from '../protocol/text/info.ts';

export interface Removals {
  /** Keys that have expired or were evicted, and one for each call of a command that can remove a key. */
  readonly counted: number;
  /** False if one of these commands can remove several keys, or if the statistics have a gap. */
  readonly isBound: boolean;
}

export const unknownRemovals: Removals = { counted: 0, isBound: false };

const wordsOf = (...lines: string[]): string[] => lines.join(' ').split(' ');
/** Commands of trib, of replicas and of monitoring. */
const harmless = wordsOf(
  'acl asking auth client cluster command config dbsize exec function hello info memory migrate multi ping psync',
  'pttl publish pubsub randomkey replconf restore restore-asking scan select subscribe wait exists get',
);
/** Further reads of trib. A user who may not run COMMAND must not take them for writes. */
const ownReads = wordsOf('dump object type');
/** These, and writes that only add. */
const keepKeys = new Set([
  ...harmless,
  ...ownReads,
  ...wordsOf(
    'append decr decrby hincrby hmset hset hsetnx incr incrby lpush mset msetnx pfadd psetex rpush sadd set setbit',
    'setex setnx xadd zadd zincrby',
  ),
]);
/** The commands of modules have a dot in their names. */
const removeSeveral = /^(?:del|unlink|flushall|flushdb|sflush|swapdb|trimslots|debug|.*\..*)$/;
const onlyRemove = wordsOf('del unlink getdel flushall flushdb expire pexpire expireat pexpireat');
const setExpiry = wordsOf('expire pexpire expireat pexpireat set setex psetex getex msetex rename copy');
/** An atomic migration rebuilds expiries and streams on its target with these writes. */
const ofImport = wordsOf('pexpireat hpexpireat hsetex xsetid xclaim');
const counters = ['expired_keys', 'expired_subkeys', 'expired_fields', 'evicted_keys'];

/** INFO with the statistics of commands. Undefined if the node does not answer in time. */
export function askInfo(client: NodeClient, timeoutMs = 5000): Promise<InfoFields | undefined> {
  return client
    .callAllOrFail(fullInfo, { repeatable: true, timeoutMs })
    .then((replies) => parseInfo(replies.join('\n')), ifFailed(undefined));
}

export const fullInfo = [['INFO'], ['INFO', 'commandstats']];

/** Between two replies to INFO with its statistics of commands. */
export async function askRemovals(
  client: NodeClient,
  before: InfoFields,
  after: InfoFields,
): Promise<Removals> {
  const names = [...callsBetween(before, after).keys()].filter((name) => !keepKeys.has(name));
  return removalsBetween(before, after, await askReading(client, names));
}

/** Those of the commands that change no key. */
async function askReading(client: NodeClient, names: readonly string[]): Promise<string[]> {
  const reply =
    names.length === 0
      ? []
      : await client.call(['COMMAND', 'INFO', ...names], { repeatable: true }).catch(ifFailed([]));
  // The commands inside a script or a transaction are counted by their own names.
  return names.filter((name, index) => {
    const description = Array.isArray(reply) ? reply[index] : undefined;
    const flags = Array.isArray(description) ? description[2] : undefined;
    return Array.isArray(flags) && name !== 'debug' && !flags.map(String).includes('write');
  });
}

/** The calls with which a server has sent or received keys. While they stay the same, no tool has moved any. Pure. */
export function transfersOf(info: InfoFields): Record<'sent' | 'failed' | 'received' | 'atomic', number> {
  const calls = [...commandStats(info)];
  const count = (pattern: RegExp): number =>
    sumOf(calls, ([name, stats]) => (pattern.test(name) ? stats.calls : 0));
  return {
    sent: count(/^(?:migrate|cluster\|migrateslots)$/),
    failed: commandStats(info).get('migrate')?.failed ?? 0,
    received: count(/^(?:restore|restore-asking|cluster\|syncslots)$/),
    // Redis counts the same commands on both ends of an atomic migration.
    atomic: count(/^cluster\|syncslots$/),
  };
}

export type Counters = Readonly<Record<string, number>>;

/** What `askWrites` needs of an earlier INFO. Includes redirected requests, which another master has executed. Pure. */
export function countersOf(info: InfoFields): Counters {
  const all = Object.fromEntries(counters.map((name) => [name, infoNumber(info, name) ?? 0]));
  all['expired_keys'] = (all['expired_keys'] ?? 0) + (infoNumber(info, 'rdb_last_load_keys_expired') ?? 0);
  for (const [fullName, { calls, rejected }] of commandStats(info)) {
    const [name = ''] = fullName.split('|');
    if (!harmless.includes(name)) all[name] = (all[name] ?? 0) + calls + rejected;
  }
  return all;
}

/**
 * Whether any request since `before` was a write, and whether a key can have been created or removed. After CONFIG RESETSTAT,
 * or without statistics, anything can have happened. `ignored`: commands that do not count.
 */
export async function askWrites(
  client: NodeClient,
  before: Counters,
  info: InfoFields,
  ignored: readonly string[] = [],
): Promise<Record<'hasWrites' | 'mayHaveCreated' | 'mayHaveRemoved', boolean>> {
  const now = countersOf(info);
  const growthOf = (name: string): number => (now[name] ?? 0) - (before[name] ?? 0);
  const changed = Object.keys({ ...before, ...now }).filter((name) => growthOf(name) !== 0);
  if (commandStats(info).size === 0 || changed.some((name) => growthOf(name) < 0))
    return { hasWrites: true, mayHaveCreated: true, mayHaveRemoved: true };
  const commands = changed.filter((name) => !counters.includes(name) && !ignored.includes(name));
  const reading = [...ownReads, ...(await askReading(client, commands))];
  const writes = commands.filter((name) => !reading.includes(name));
  return {
    hasWrites: writes.length > 0,
    mayHaveCreated: writes.some((name) => !onlyRemove.includes(name)),
    mayHaveRemoved:
      writes.some((name) => !keepKeys.has(name)) || changed.some((name) => counters.includes(name)),
  };
}

/** `reading`: further commands that remove no key. Pure. */
export function removalsBetween(before: InfoFields, after: InfoFields, reading: readonly string[]): Removals {
  if (!areContinuous(before, after)) return unknownRemovals;
  const removing = [...callsBetween(before, after)].filter(
    ([name]) => !keepKeys.has(name) && !reading.includes(name),
  );
  // Before Redis 7.2, a call is counted when its client blocks, which may be long before it takes the last element.
  const blockedIn = (info: InfoFields): number => infoNumber(info, 'blocked_clients') ?? 0;
  const woken = Math.max(0, blockedIn(before) - blockedIn(after));
  return {
    counted: expiriesBetween(before, after) + woken + sumOf(removing, ([, calls]) => calls),
    isBound: !removing.some(([name]) => removeSeveral.test(name)),
  };
}

/** The keys and hash fields that have expired or were evicted. Pure. */
export function expiriesBetween(before: InfoFields, after: InfoFields): number {
  return sumOf(counters, (name) => (infoNumber(after, name) ?? 0) - (infoNumber(before, name) ?? 0));
}

/** False if the statistics show that no client has given a key an expiry. Pure. */
export function mayHaveSetExpiry(before: InfoFields, after: InfoFields): boolean {
  const names = [...callsBetween(before, after).keys()];
  return !areContinuous(before, after) || names.some((name) => setExpiry.includes(name));
}

/** The calls that `removalsBetween` counts, although an atomic migration may have made them. Pure. */
export function importCallsBetween(before: InfoFields, after: InfoFields): number {
  const calls = callsBetween(before, after);
  return sumOf(ofImport, (name) => calls.get(name) ?? 0);
}

/** False after a restart or CONFIG RESETSTAT, and if a reply lacks the statistics. */
export function areContinuous(before: InfoFields, after: InfoFields): boolean {
  const calls = callsBetween(before, after);
  const resetsIn = (info: InfoFields): number => commandStats(info).get('config|resetstat')?.calls ?? 0;
  return (
    isSameRun(before, after) &&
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

/** Decides from the statistics of a server whether any of its keys can have gone for a legitimate reason. Pure. */
import type { InfoFields } from '../../protocol/text/info.ts';

/** Commands of trib, of replicas and of monitoring, and common ones that read or add. Any other may delete a key. */
const harmless = new Set(
  [
    'acl asking auth client cluster command config dbsize exec function hello info memory migrate multi ping psync',
    'publish pubsub randomkey replconf restore restore-asking scan select subscribe wait',
    'exists get hget hgetall hset incr lpush mget mset rpush sadd ttl type xadd zadd',
  ].flatMap((line) => line.split(' ')),
);
const counters = ['run_id', 'expired_keys', 'expired_subkeys', 'expired_fields', 'evicted_keys'];

/** True if no key was deleted, has expired or was evicted between the two replies to INFO. */
export function wasQuiet(before: InfoFields, after: InfoFields): boolean {
  if (callsOf('cmdstat_info', after) <= callsOf('cmdstat_info', before)) return false;
  if (counters.some((name) => before.get(name) !== after.get(name))) return false;
  return [...before.keys(), ...after.keys()].every((name) => {
    const [, command] = /^cmdstat_([^|]+)/.exec(name) ?? [];
    return command === undefined || harmless.has(command) || callsOf(name, before) === callsOf(name, after);
  });
}

export function callsOf(name: string, info: InfoFields): number {
  return Number(/^calls=(\d+)/.exec(info.get(name) ?? '')?.[1] ?? 0);
}

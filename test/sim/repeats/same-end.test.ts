/** A sample of the search `repeats`. */
import { expect, it } from 'vitest';
import { caseNamed, tryCase } from './same-end.ts';

it.each([
  'create --reset, bus, nothing, redis-7.0, 1',
  'create --reset of a used cluster, SIGKILL, a change, valkey-8.1, 25',
  'create --reset then --if-not-exists, SIGINT, nothing, redis-6.0, 19',
  'create then --if-not-exists, buses, nothing, redis-7.0, 1',
  'apply to empty nodes, SIGKILL, nothing, valkey-8.1, 4',
  'reshard --slots, full, a change, redis-7.0, 1',
  'reshard --range, SIGKILL, a second kill, valkey-8.1, 60',
  'rebalance --by keys, SIGKILL, nothing, redis-7.0, 39',
  'rebalance --weight 0, SIGKILL, a change, redis-7.0, 22',
  'drain, SIGKILL, a second kill, redis-7.0, 30',
  'del-node --drain, link, nothing, redis-7.0, 1',
  'del-node --drain of the only master, SIGINT, nothing, redis-7.0, 26',
  'del-node --with-replicas, SIGINT, a change, valkey-9.1, 5',
  'add-node --replica, link, a change, valkey-9.1, 1',
  'scale --add, bus, nothing, redis-7.0, 1',
  'replace-node of a master, SIGKILL, a change, redis-7.0, 8',
  'replace-node of a master, SIGKILL, nothing, valkey-8.1, 2',
  'replace-node of a replica, SIGKILL, a change, valkey-9.1, 11',
  'replace-node of an empty master, SIGKILL, nothing, valkey-8.1, 7',
  'replicate, link, a second kill, valkey-9.1, 1',
  'failover --away-from, SIGKILL, nothing, valkey-8.1, 1',
  'apply with a new shard, buses, nothing, redis-7.0, 1',
  'apply with a new shard, SIGKILL, nothing, redis-7.0, 79',
  'apply with new roles, link, nothing, valkey-9.1, 1',
])('A repeated line ends as if it had not been stopped: %s', async (name) => {
  expect(await tryCase(caseNamed(name))).toEqual([]);
});

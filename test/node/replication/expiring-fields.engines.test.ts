/** Replicas of a bundled node stay equal while hash fields expire between the writes of clients. */
import { expect, it } from 'vitest';
import { type Random, seededRandom } from '../../../src/core/random.ts';
import { readData } from '../../helpers/data/readable-data.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until, untilGone } from '../../helpers/servers/servers.ts';
import { startForTest } from '../../helpers/servers/standalone.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

/**
 * Any write, mostly of hash fields that expire within 3 ms. A replica of Redis 8 deletes a field as soon as it receives
 * a time that has passed, even if a later command of its master keeps the field: `keeps` is false for it.
 */
function anyWrite(random: Random, keeps: boolean): (string | number)[] {
  const one = <T>(choices: readonly T[]): T => choices[random.below(choices.length)] as T;
  const key = (): string => `h${random.below(5)}`;
  const field = (): string => one(['a', 'b', 'c']);
  const ms = (): number => 1 + random.below(3);
  const number = random.below(100);
  const keeping: readonly (() => (string | number)[])[] = [
    () => ['HGETEX', key(), 'PERSIST', 'FIELDS', 1, field()],
    () => ['HPERSIST', key(), 'FIELDS', 1, field()],
  ];
  return one<() => (string | number)[]>([
    ...(keeps ? keeping : []),
    () => ['HSETEX', key(), 'PX', ms(), 'FIELDS', 2, 'a', number, 'b', number],
    () => ['HSETEX', key(), 'PX', ms(), 'FIELDS', 1, field(), number],
    () => ['HPEXPIRE', key(), ms(), one(['NX', 'XX', 'GT', 'LT']), 'FIELDS', 2, field(), field()],
    () => ['HSETEX', key(), 'KEEPTTL', 'FIELDS', 2, 'b', number, 'c', number],
    () => ['HSETEX', key(), one(['FNX', 'FXX']), 'FIELDS', 1, field(), number],
    () => ['HSETNX', key(), field(), number],
    () => ['HINCRBY', key(), field(), 1],
    () => ['HINCRBYFLOAT', key(), field(), '0.5'],
    () => ['HSET', key(), field(), number],
    () => ['HDEL', key(), field(), field()],
    () => ['HGETDEL', key(), 'FIELDS', 1, field()],
    () => ['HGETEX', key(), 'PX', ms(), 'FIELDS', 2, field(), field()],
    () => ['COPY', key(), key(), 'REPLACE'],
    () => ['RENAME', key(), key()],
    () => ['SORT', 'list', 'BY', 'nosort', 'GET', '*->a', 'STORE', 'sorted'],
    () => ['DEBUG', 'SET-ACTIVE-EXPIRE', random.below(2)],
  ])();
}

describeOn(['bundled', 'redis-8', 'valkey-9'], (engine) => {
  it('a replica has the same fields at the end', async () => {
    const master = await startForTest('bundled', '--hz', '100');
    const replica = await startForTest(engine, '--replicaof', `127.0.0.1 ${master.port}`);
    await replica.untilInfo('master_link_status', 'up');
    await master.client.text('RPUSH', 'list', 'h0', 'h1', 'h2', 'h3', 'h4');
    const random = seededRandom(1);
    for (let batch = 0; batch < 400; batch++)
      await master.client.pipeline(Array.from({ length: 10 }, () => anyWrite(random, engine !== 'redis-8')));
    await master.client.text('DEBUG', 'SET-ACTIVE-EXPIRE', 1);
    await untilGone(() => master.info('db0'), 'keys_with_volatile_items');
    await master.client.text('SET', 'last', 'x');
    await until(async () => (await replica.client.text('GET', 'last')) === 'x', 'the last write');
    expect(Number(await master.info('expired_fields'))).toBeGreaterThan(0);
    expect(await readData([replica.port])).toEqual(await readData([master.port]));
  });
});

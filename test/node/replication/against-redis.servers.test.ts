/** Replication between bundled nodes and redis-server, in both directions, while clients write. */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { type Random, seededRandom } from '../../../src/core/random.ts';
import type { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { stringWrite as anyWrite, binary, startTraffic } from '../../helpers/clients/write-traffic.ts';
import { describeOnEach, pairsWithBundled } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import {
  contentsOf,
  differences,
  replicate,
  type Standalone,
  startUndelayed,
} from '../../helpers/servers/standalone.ts';

const seed = 20261217;

async function fill(client: RawConnection, random: Random, count: number): Promise<void> {
  for (let at = 0; at < count; at += 500)
    await client.pipeline(
      Array.from({ length: 500 }, (_, i) => [
        'SET',
        `filled:${at + i}`,
        i % 3 === 0 ? 'compressible '.repeat(random.below(60)) : binary(random, random.below(200)),
        ...(i % 2 === 0 ? ['PX', 100_000 + random.below(1_000_000)] : []),
      ]),
    );
}

const linkUp = (replica: Standalone) => replica.untilInfo('master_link_status', 'up');

/** Waits until both have the same offset, then compares their data. */
async function expectSame(master: Standalone, replica: Standalone): Promise<void> {
  await until(async () => {
    const [written, applied] = [
      await master.info('master_repl_offset'),
      await replica.info('slave_repl_offset'),
    ];
    return written !== '0' && written === applied;
  }, 'equal offsets');
  const [, applied, own] =
    /slave_repl_offset:(\d+)[\s\S]*master_repl_offset:(\d+)/.exec(await replica.client.text('INFO')) ?? [];
  expect(own).toBe(applied);
  expect(await replica.info('master_replid')).toBe(await master.info('master_replid'));
  for (const db of [0, 1, 2, 3]) {
    const [expected, found] = [await contentsOf(master.client, db), await contentsOf(replica.client, db)];
    expect(differences(expected, found)).toEqual([]);
  }
}

describeOnEach(pairsWithBundled, '%s as master, %s as replica', (masterEngine, replicaEngine) => {
  it(`syncs while clients write (seed ${seed})`, async () => {
    const random = seededRandom(seed);
    const master = await startUndelayed(masterEngine);
    const replica = await startUndelayed(replicaEngine);
    await fill(master.client, random, 20_000);
    await replica.client.text('SET', 'from before', 'must go');
    const stop = startTraffic(master.client, random);
    expect(await replica.client.text('REPLICAOF', '127.0.0.1', master.port)).toBe('OK');
    await linkUp(replica);
    await sleep(300);
    expect(await stop()).toBeGreaterThan(0);
    await expectSame(master, replica);
    expect(await replica.client.call('GET', 'from before')).toBeNull();
    await expect(replica.client.text('SET', 'a', 'b')).rejects.toThrow(
      "READONLY You can't write against a read only replica.",
    );
    expect(await master.info('slave0')).toMatch(
      new RegExp(`^ip=127.0.0.1,port=${replica.port},state=online,offset=\\d+,lag=[01]$`),
    );
  });

  it('resumes with a partial sync after a lost link', async () => {
    const random = seededRandom(seed);
    const master = await startUndelayed(masterEngine);
    const replica = await startUndelayed(replicaEngine);
    await replicate(replica, master);
    const stop = startTraffic(master.client, random);
    for (let round = 0; round < 3; round++) {
      await sleep(60);
      expect(await master.client.call('CLIENT', 'KILL', 'TYPE', 'replica')).toBe(1);
      await master.untilInfo('connected_slaves', '1');
    }
    await stop();
    await linkUp(replica);
    await expectSame(master, replica);
    expect(Number(await master.info('sync_partial_ok'))).toBe(3);
    expect(Number(await master.info('sync_full'))).toBe(1);
  });

  it('WAIT counts acknowledgements', async () => {
    const master = await startUndelayed(masterEngine);
    const replica = await startUndelayed(replicaEngine);
    await replicate(replica, master);
    for (let i = 0; i < 5; i++) {
      await master.client.text('INCR', 'n');
      expect(await master.client.call('WAIT', 1, 5000)).toBe(1);
      expect(await replica.client.text('GET', 'n')).toBe(String(i + 1));
    }
    await master.client.text('INCR', 'n');
    expect(await master.client.call('WAIT', 2, 100)).toBe(1);
    expect(await replica.client.call('WAIT', 1, 100)).toBeInstanceOf(Error);
  });

  it('swaps roles with a partial sync', async () => {
    const random = seededRandom(seed + 1);
    // Nothing may be added to the stream between the comparison of the offsets and the swap.
    const quiet = ['--repl-ping-replica-period', '1000'];
    const master = await startUndelayed(masterEngine, ...quiet);
    const replica = await startUndelayed(replicaEngine, ...quiet);
    await master.client.text('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await fill(master.client, random, 1000);
    await replicate(replica, master);
    await master.client.pipeline(Array.from({ length: 50 }, () => anyWrite(random)).flat());
    await replica.untilInfo('slave_repl_offset', String(await master.info('master_repl_offset')));
    const id = await master.info('master_replid');
    expect(await replica.client.text('REPLICAOF', 'NO', 'ONE')).toBe('OK');
    expect(await replica.info('master_replid2')).toBe(id);
    await replicate(master, replica);
    await replica.client.pipeline(Array.from({ length: 50 }, () => anyWrite(random)).flat());
    await expectSame(replica, master);
    expect(await replica.info('sync_partial_ok')).toBe('1');
    expect(await replica.info('sync_full')).toBe('0');
  });

  it('supports masterauth and does not log the password', async () => {
    const master = await startUndelayed(masterEngine, '--requirepass', 'se cret');
    await master.client.text('AUTH', 'se cret');
    const replica = await startUndelayed(replicaEngine, '--masterauth', 'se cret');
    await master.client.text('SET', 'a', '1');
    await replicate(replica, master);
    expect(await replica.client.text('GET', 'a')).toBe('1');
    expect(replica.log.concat(master.log).join('\n')).not.toContain('cret');
  });

  it('supports masteruser with minimal permissions', async () => {
    const master = await startUndelayed(masterEngine);
    await master.client.text('ACL', 'SETUSER', 'follower', 'on', '>pass', '+psync', '+replconf', '+ping');
    await master.client.text('ACL', 'SETUSER', 'default', 'resetpass', '>other');
    const replica = await startUndelayed(replicaEngine, '--masteruser', 'follower', '--masterauth', 'pass');
    await replicate(replica, master);
    await master.client.text('SET', 'a', '1');
    await master.client.call('WAIT', 1, 5000);
    expect(await replica.client.text('GET', 'a')).toBe('1');
    expect(await master.client.text('CLIENT', 'LIST', 'TYPE', 'replica')).toContain(' user=follower ');
    // ACL rules do not apply to the stream.
    await replica.client.text('ACL', 'SETUSER', 'default', '-set', '-incr');
    await master.client.text('INCR', 'a');
    await master.client.call('WAIT', 1, 5000);
    expect(await replica.client.text('GET', 'a')).toBe('2');
    expect(await replica.client.text('CLIENT', 'LIST', 'TYPE', 'master')).toContain(' user=(superuser) ');
  });

  it('the replica keeps an expired key until the master sends DEL', async () => {
    const master = await startUndelayed(masterEngine);
    const replica = await startUndelayed(replicaEngine);
    await replicate(replica, master);
    await master.client.text('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await master.client.text('SET', 'short', 'v', 'PX', 30);
    await master.client.call('WAIT', 1, 5000);
    await sleep(60);
    expect(await replica.client.call('GET', 'short')).toBeNull();
    expect(await replica.client.call('DBSIZE')).toBe(1);
    expect(await master.client.call('GET', 'short')).toBeNull();
    await until(async () => (await replica.client.call('DBSIZE')) === 0, 'the DEL');
  });
});

describeOnEach(
  [
    ['redis-server', 'bundled', 'redis-server'],
    ['bundled', 'bundled', 'bundled'],
  ] as const,
  'a chain of %s, %s and %s',
  (first, second, third) => {
    it('forwards the stream, and survives a promotion of the middle node', async () => {
      const random = seededRandom(seed + 2);
      const [top, middle, bottom] = [
        await startUndelayed(first),
        await startUndelayed(second),
        await startUndelayed(third),
      ];
      await fill(top.client, random, 1000);
      await replicate(middle, top);
      const stop = startTraffic(top.client, random);
      await replicate(bottom, middle);
      await sleep(100);
      expect(await middle.client.text('CLIENT', 'LIST', 'TYPE', 'master')).toContain(
        ` addr=127.0.0.1:${top.port} `,
      );
      expect(await middle.client.call('CLIENT', 'KILL', 'TYPE', 'master')).toBe(1);
      await top.client.call('CLIENT', 'KILL', 'TYPE', 'replica');
      await sleep(100);
      await stop();
      await linkUp(middle);
      await linkUp(bottom);
      await expectSame(top, middle);
      await expectSame(top, bottom);
      expect(await middle.info('sync_full')).toBe('1');

      await middle.client.text('REPLICAOF', 'NO', 'ONE');
      await middle.client.pipeline(Array.from({ length: 20 }, () => anyWrite(random)).flat());
      await linkUp(bottom);
      await expectSame(middle, bottom);
      expect(await middle.info('sync_full')).toBe('1');
    });
  },
);

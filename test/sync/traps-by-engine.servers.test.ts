/** The ways in which tools that replay a replication stream lose data or stop. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { hasTurn, inTier, runsSlowTests } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromCluster, fromServer, handOver, moveSlots, sideBySide } from './scene.ts';

const pairs: readonly Engines[] = [
  ['bundled', 'bundled'],
  ['redis-8.8', 'valkey-9'],
  ['valkey-9', 'redis-8.8'],
];
const random = seededRandom(1);

for (const engines of inTier(pairs)) {
  describe(`a sync from ${engines.join(' to ')}`, sideBySide(engines), () => {
    if (engines[0] === 'bundled') simulated();
    // For what depends on trib alone, one direction between real servers is enough.
    const runs = (turn: number) => hasTurn(engines[0], turn, ['redis-8.8', 'valkey-9']);

    it('continues after a broken link without a full copy', async () => {
      await using scene = await fromServer(engines);
      await scene.fill(200);
      await scene.follow();
      const [killed] = await scene.source.client.pipeline([
        ['CLIENT', 'KILL', 'TYPE', 'replica'],
        ['SET', 'key:1', 'second'],
      ]);
      expect(killed).toBe(1);
      expect(await scene.differences()).toEqual([]);
      expect(scene.written).toBe(201);
    });

    if (runs(1))
      it('deletes in a second full copy what was deleted meanwhile', async () => {
        await using scene = await fromServer(engines, ['--repl-backlog-size', '16kb']);
        await scene.fill(1100);
        await scene.sync();
        await scene.from.call('DEL', 'key:1000', 'key:1001');
        await scene.fill(500, 'x'.repeat(1000));
        expect(await scene.sync()).toMatchObject({ written: 1098, deleted: 2 });
        expect(scene.notes.join()).toContain('repl-backlog-size');
        expect(await scene.differences()).toEqual([]);
      });

    for (const side of ['source', 'target'] as const) {
      it(`follows a failover of the ${side} without a full copy`, async () => {
        await using scene = await fromCluster(
          engines,
          { replicas: side === 'source' ? 1 : 0 },
          { replicas: side === 'target' ? 1 : 0 },
        );
        await scene.fill(200);
        await scene.follow();
        await handOver(scene[side], scene[side].masterOf('key:1'));
        await scene.fill(20, 'second');
        expect(await scene.differences()).toEqual([]);
        expect(scene.notes.join()).not.toContain('again');
      });
    }

    if (runsSlowTests(engines[0]))
      it('keeps counters and lists right while the source is resharded', async () => {
        await using scene = await fromCluster(engines, { replicas: 1 });
        const [first, second] = scene.source.masters as [TestNode, TestNode];
        await scene.fill(500);
        await scene.follow();
        let isMoving = true;
        const moving = moveSlots(first, second, 300, 'migrate')
          .then(() => moveSlots(first, second, 3000, 'atomic'))
          .finally(() => {
            isMoving = false;
          });
        for (let index = 0; isMoving; index++) {
          await scene.from.send('', [['INCR', `counter:${index % 99}`]]);
          await scene.from.send('', [['RPUSH', `list:${index % 99}`, index]]);
        }
        await moving;
        expect(await scene.differences()).toEqual([]);
      });

    it('copies the effects of commands across slots', async () => {
      await using scene = await fromServer(engines);
      await scene.follow();
      const lines = [
        'MSET a 1 b 2 c 3',
        'RENAME a d',
        'COPY b e',
        'SADD f 3 1',
        'SORT f STORE g',
        'ZUNIONSTORE h 1 f',
        'DEL b c',
      ];
      for (const line of lines) await scene.from.call(...line.split(' '));
      expect(await scene.differences()).toEqual([]);
      expect(await scene.to.call('LLEN', 'g')).toBe(2);
    });

    it('copies transactions and scripts that span slots', async () => {
      await using scene = await fromServer(engines);
      await scene.follow();
      await scene.from.send('', [['MULTI'], ['DECRBY', 'a', 5], ['INCRBY', 'b', 5], ['EXEC']]);
      await scene.from.call('EVAL', "redis.call('INCR', 'b') redis.call('INCR', 'c')", 0);
      expect(await scene.differences()).toEqual([]);
      expect(String(await scene.to.call('GET', 'b'))).toBe('6');
    });

    if (runs(0))
      it('brings back a key that expired on the target before its renewal arrived', async () => {
        await using scene = await fromServer(engines);
        await scene.fill(1);
        await scene.from.call('SET', 'session', 'x', 'PX', 1000);
        await scene.sync();
        await scene.from.call('SET', 'session', 'x', 'EX', 2000);
        await until(async () => (await scene.to.call('EXISTS', 'session')) === 0, 'the expiry');
        // Without this, the counts of the target would spare the comparison.
        await scene.to.call('DEL', 'no such key');
        expect(await scene.sync()).toMatchObject({ isContinued: true });
        expect(await scene.differences()).toEqual([]);
      });

    if (runs(1))
      it('leaves keys alone that expire on the source after the cutover, even if it runs again', async () => {
        await using scene = await fromServer(engines);
        await scene.from.call('SET', 'session', 'x', 'PX', 700);
        await scene.sync({ until: 'cutover' });
        await scene.to.call('SET', 'session', 'renewed');
        await until(async () => (await scene.from.call('DBSIZE')) === 0, 'the expiry');
        expect(await scene.sync({ until: 'cutover', replaceTarget: true })).toMatchObject({
          cutover: { stoppedMs: null },
        });
        await expect(scene.sync({ until: 'stopped' })).rejects.toThrow(
          'The cutover to this target is complete',
        );
        expect(String(await scene.to.call('GET', 'session'))).toBe('renewed');
      });

    if (runsSlowTests(engines[0]))
      it('copies collections that exceed one RESTORE in parts, and names such a string', async () => {
        await using scene = await fromServer(engines, ['--rdbcompression', 'no'], {
          config: { 'proto-max-bulk-len': '1mb' },
        });
        const words = Array.from({ length: 1200 }, () => random.hex(20).repeat(50));
        await scene.from.call('RPUSH', 'list', ...words);
        await scene.from.call('EXPIRE', 'list', 5000);
        await scene.from.call('SADD', 'set', ...words);
        await scene.from.call('HSET', 'hash', ...words, 'brief', 'x');
        await scene.from.call('HEXPIRE', 'hash', 5000, 'FIELDS', 1, 'brief');
        await scene.from.call('ZADD', 'zset', ...words.flatMap((word, index) => [index / 3, word]));
        await scene.from.call('SET', 'text', words.join());
        await expect(scene.sync()).rejects.toThrow(/cannot hold 1 key .*proto-max-bulk-len.*- text$/s);
        await scene.from.call('DEL', 'text');
        await scene.sync();
        expect(await scene.differences()).toEqual([]);
      });

    it('recovers when the output buffer of the source overflows', async () => {
      await using scene = await fromServer(engines, ['--repl-backlog-size', '16kb']);
      await scene.fill(50);
      await scene.follow();
      await scene.from.call('CONFIG', 'SET', 'client-output-buffer-limit', 'replica 64kb 0 0');
      const burst =
        "for i = 1, 300 do redis.call('SET', 'key:0', string.rep('x', 50000) .. i) end redis.call('DEL', 'key:1')";
      await scene.from.call('EVAL', burst, 0);
      expect(await scene.differences()).toEqual([]);
      expect(Number(await scene.source.info('client_output_buffer_limit_disconnections'))).toBeGreaterThan(0);
    });

    it('takes FLUSHALL for the keys of one shard', async () => {
      await using scene = await fromCluster(engines, { masters: 2 });
      await scene.fill(200);
      await scene.follow();
      await scene.source.masterOf('key:1').call('FLUSHALL');
      await scene.from.call('SET', 'key:1', 'second');
      expect(await scene.differences()).toEqual([]);
      expect(scene.written).toBe(201);
    });

    for (const [turn, denial] of [
      ['--user', 'default', 'on', 'nopass', '~*', '+@all', '-@admin', '-memory'],
      ['--rename-command', 'PSYNC', 'other'],
    ].entries()) {
      if (!runs(turn)) continue;

      it(`advises what can help if ${denial[0]} denies PSYNC`, async () => {
        await using scene = await fromServer(engines, denial);
        const hint = expect.stringMatching(
          denial[0] === '--user' ? /^Add .* \+psync/ : /^Stop the applications/,
        );
        await expect(scene.sync({ until: 'stopped' })).rejects.toMatchObject({ hint });
      });

      it(`copies once with SCAN, and refuses to follow, if ${denial[0]} denies PSYNC`, async () => {
        await using scene = await fromServer(engines, denial);
        await scene.fill(200);
        for (const end of ['stopped', 'cutover'] as const)
          await expect(scene.sync({ until: end })).rejects.toThrow('which denies PSYNC');
        await scene.sync();
        expect(scene.notes.join()).toContain('Writers must be stopped');
        await scene.from.call('FLUSHALL');
        await scene.fill(50, 'second');
        expect(await scene.sync()).toMatchObject({ written: 50, deleted: 150 });
        expect(await scene.differences()).toEqual([]);
      });
    }
  });
}

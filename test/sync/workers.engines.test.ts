/** Workers that are blocked on the target take a job as soon as the sync writes it, and not every server reports that. */
import { expect, it, vi } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import { SourceLock } from '../../src/sync/lock.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { byDefault, describeOn, runsSlowTests } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { fromServer, infoOf } from './scene.ts';

const backlog = Array.from({ length: 5000 }, (_, index) => `job number ${index}`);

describeOn([...new Set(['bundled', ...byDefault('redis-server')] as const)], (engine) => {
  const test = engine === 'bundled' ? it : it.concurrent;

  async function start(config: Record<string, string> = {}) {
    const scene = await fromServer([engine, engine], [], { masters: 1, config });
    const master = scene.target.masters[0] as TestNode;
    const run = (line: string) => scene.from.send('', [line.split(' ')]);
    /** Each command gets a client, which disconnects after its reply. */
    const block = async (...lines: string[]): Promise<void> => {
      const expected = Number(await infoOf(master, 'blocked_clients')) + lines.length;
      for (const line of lines) {
        const worker = await RawConnection.open(master.port);
        const close = (): void => worker.close();
        worker.call(...line.split(' ')).then(close, close);
      }
      await until(async () => Number(await infoOf(master, 'blocked_clients')) === expected, 'the workers');
    };
    /** The round that has written the job still counts for the lag. */
    const stops = () => scene.caughtUp().then(() => scene.caughtUp());
    return Object.assign(scene, { master, run, block, stops });
  }

  test('warns of workers, names what they take, and refuses until that is given up', async () => {
    await using scene = await start();
    for (const line of ['RPUSH list a b', 'RPUSH last a', 'ZADD zset 1 a 2 b']) await scene.run(line);
    await scene.block('BLPOP list 0', 'BRPOPLPUSH last {last}:active 0', 'BZPOPMIN zset 0');
    const seen: string[] = [];
    const syncing = scene.sync({}, (event) => {
      if (event.type === 'note' && scene.written === 0) seen.push(rendered(event.message));
    });
    await expect(syncing).rejects.toThrow(/has taken jobs from 3 keys/);
    expect(seen.join()).toMatch(/3 blocked clients \(BLPOP from .*, BRPOPLPUSH from .*, BZPOPMIN from /);
    await expect(scene.sync()).rejects.toThrow(/overwrite 2 keys.*bring back 1 key/s);
    await scene.sync({ replaceTarget: true });
    expect(await scene.differences()).toEqual([]);
  });

  if (runsSlowTests(engine))
    test('stops when a worker takes from a large queue whose writes are repeated', async () => {
      await using scene = await start();
      await scene.run('XGROUP CREATE stream workers $ MKSTREAM');
      await scene.follow();
      await scene.from.call('RPUSH', 'list', ...backlog);
      await scene.caughtUp();
      await scene.run('LTRIM list 1 0');
      await scene.caughtUp();
      await scene.block('BLPOP list 0');
      await scene.run('RPUSH list a b');
      await expect(scene.stops()).rejects.toThrow(/has taken jobs from 1 key .*\n {4}- list$/);

      await scene.from.call('XADD', 'stream', '*', ...backlog);
      await scene.run('XGROUP SETID stream workers $');
      await scene.follow({ replaceTarget: true });
      await scene.run('XADD stream * a 1');
      await scene.run('XGROUP SETID stream workers $');
      await scene.caughtUp();
      await scene.block('XREADGROUP GROUP workers one BLOCK 0 STREAMS stream >');
      await scene.run('XADD stream * a 2');
      await expect(scene.stops()).rejects.toThrow(/has taken jobs from 1 key .*\n {4}- stream$/);
    });

  if (runsSlowTests(engine))
    test('stops when a worker takes from a queue that is copied in parts', async () => {
      await using scene = await start({ 'proto-max-bulk-len': '1mb' });
      await scene.run('CONFIG SET rdbcompression no');
      await scene.from.call('RPUSH', 'list', ...backlog.map((job) => job.padEnd(300)));
      await scene.block('BLPOP list 0');
      await expect(scene.sync()).rejects.toThrow(/^Another client has written.*- list$/s);
    });

  // Redis 6.0 cannot cut over.
  if (engine !== 'redis-6')
    it('cuts over beside other blocked clients, but not if one takes a last job, also without CLIENT', async () => {
      await using scene = await start();
      const subcommands = engine === 'redis-6.2' ? [] : ['-client|tracking', '-client|list'];
      await scene.master.call('ACL', 'SETUSER', 'default', ...subcommands);
      for (const line of ['RPUSH list a', 'XGROUP CREATE stream workers $ MKSTREAM']) await scene.run(line);
      await scene.sync();
      await scene.block('XREADGROUP GROUP workers one BLOCK 0 STREAMS stream >');
      await scene.block('BLPOP other 0', 'XREAD BLOCK 0 STREAMS events $');
      const { pause } = SourceLock.prototype;
      using _ = vi.spyOn(SourceLock.prototype, 'pause').mockImplementationOnce(async function (
        this: SourceLock,
        timeoutMs,
      ) {
        await scene.run('XADD stream * a 1');
        return pause.call(this, timeoutMs);
      });
      await expect(scene.sync({ until: 'cutover' })).rejects.toThrow(/has taken jobs .*\n {4}- stream$/);
      for (const line of ['RPUSH list b', 'ZADD zset 1 a', 'XADD events * a 1']) await scene.run(line);
      expect(await scene.sync({ until: 'cutover', replaceTarget: true })).toHaveProperty('cutover.stoppedMs');
      expect(await scene.differences()).toEqual([]);
    });
});

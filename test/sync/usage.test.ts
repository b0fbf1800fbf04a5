/** What a sync says about writes that a cluster would refuse. */
import { Queue, Worker } from 'bullmq';
import { describe, expect, it } from 'vitest';
import type { SyncOptions } from '../../src/operations/sync/run.ts';
import type { SourceUsage } from '../../src/plan/reports.ts';
import { trib } from '../helpers/programs/run.ts';
import { needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Engines, fromServer } from './scene.ts';

type Scene = Awaited<ReturnType<typeof fromServer>>;
const bundled: Engines = ['bundled', 'bundled'];

async function run({ from }: Scene, lines: string): Promise<void> {
  for (const line of lines.split('; ')) await from.call(...line.split(' '));
}

async function usageOf(scene: Scene, options: Partial<SyncOptions> = {}): Promise<SourceUsage | undefined> {
  let usage: SourceUsage | undefined;
  await scene.sync(options, (event) => {
    if (event.type === 'usage-seen') usage = event;
  });
  return usage;
}

const warningsOf = ({ notes }: Scene): string[] => notes.filter((note) => note.includes('CROSSSLOT'));

for (const source of ['bundled', 'redis-6.2', 'redis-7.2', 'redis-8.8', 'valkey-9'] as const) {
  describe(`the writes of ${source}`, needs(source), () => {
    it('are reported only if they use keys of several slots', async () => {
      await using scene = await fromServer([source, 'bundled']);
      const options = { match: '[^o]*' };
      await scene.sync(options);
      await run(scene, 'MSET {a}1 x {a}2 y other:1 z; ZADD {a}z 1 m; ZUNIONSTORE {a}u 1 {a}z WEIGHTS 2');
      await run(scene, 'RPUSH {a}l 2 1; SORT {a}l LIMIT 0 1 STORE {a}s; COPY {a}1 {a}3');
      await scene.from.call('EVAL', "redis.call('incr', '{b}1') redis.call('incr', '{b}2')", 0);
      await scene.from.call('EVAL', "for i = 1, 2 do redis.call('set', i, 'x', 'px', 20) end", 0);
      const first = await usageOf(scene, options);
      expect(first?.crossSlot).toEqual([{ command: 'MULTI', count: 1, keys: ['1', '2'] }]);
      // The SCAN deletes both, which servers send as one transaction.
      await run(scene, 'SET x 1 PX 1; SET y 1 PX 1');
      await scene.from.call('EVAL', "for i = 1, 300000 do end redis.call('scan', 0, 'count', 99)", 0);
      await run(scene, 'MSET a 1 b 2; MSET c 1 d 2; ZUNIONSTORE u 1 {a}z; COPY a e; SORT {a}l STORE s');
      expect((await usageOf(scene, options))?.crossSlot).toEqual([
        { command: 'MSET', count: 2, keys: ['a', 'b'] },
        { command: 'MULTI', count: 1, keys: ['1', '2'] },
        { command: 'ZUNIONSTORE', count: 1, keys: ['u', '{a}z'] },
        { command: 'COPY', count: 1, keys: ['a', 'e'] },
        { command: 'SORT', count: 1, keys: ['{a}l', 's'] },
      ]);
    });
  });
}

it('warns of BullMQ without hash tags, once while it follows and again at the cutover', async () => {
  await using scene = await fromServer(bundled);
  const work = async (prefix: string): Promise<void> => {
    const options = { connection: { host: '127.0.0.1', port: scene.source.port }, prefix };
    const queue = new Queue('mail', options);
    const worker = new Worker('mail', async () => 'sent', options);
    for (const name of ['a', 'b', 'c']) await queue.add(name, {});
    await until(async () => (await queue.getCompletedCount()) === 3, 'the jobs');
    await Promise.all([worker.close(), queue.close()]);
    await scene.caughtUp();
  };
  await scene.follow();
  await work('{bull}');
  expect(warningsOf(scene)).toEqual([]);
  await work('bull');
  expect(warningsOf(scene)).toEqual([expect.stringMatching(/1 transaction or script \(such as bull:mail:/)]);
  await scene.stopFollowing();

  const { code, stdout } = await trib([
    'sync',
    ...scene.words,
    '--cutover',
    '--yes',
    '--json',
    '--state-dir',
    scene.dir,
  ]);
  const { usage, notes } = JSON.parse(stdout);
  expect({ code, usage }).toMatchObject({ code: 0, usage: { crossSlot: [{ command: 'MULTI' }] } });
  expect(usage.crossSlot[0].count).toBeGreaterThan(5);
  expect(JSON.stringify(notes)).toMatch(/During earlier runs.*CROSSSLOT.*During this sync.*CROSSSLOT/);
});

it('watches in a dry run, and says what it saw', async () => {
  await using scene = await fromServer(bundled);
  const watch = async (lines: string, options: Partial<SyncOptions> = {}): Promise<string> => {
    scene.notes.length = 0;
    await scene.sync({ dryRun: true, watchMs: 300, ...options }, async (event) => {
      if (event.type === 'note' && event.message.startsWith('Watching')) await run(scene, lines);
    });
    return scene.notes.join('\n');
  };
  expect(await watch('GET a', { watchMs: 1 })).toContain('There was no write');
  expect(await watch('SET a 1')).toContain('1 write, and none that a cluster would refuse');
  expect(await watch('MSET a 1 b 2; MOVE a 3')).toMatch(
    /1 MSET command \(such as a with b\).*1 write to database 3 \(such as a\)/s,
  );
  expect(await watch('SET a 1', { onlyDb0: true })).toContain('could not check 1 write');
});

/** What a sync says about writes that a cluster would refuse. */
// BullMQ requires ioredis at its first use, which fails inside a simulation unless it is loaded already.
import 'ioredis';
import { Queue, Worker } from 'bullmq';
import { expect, it } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import type { SyncOptions } from '../../src/operations/sync/run.ts';
import { trib } from '../helpers/programs/run.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromServer } from './scene.ts';

type Scene = Awaited<ReturnType<typeof fromServer>>;
const bundled: Engines = ['bundled', 'bundled'];

const warningsOf = ({ notes }: Scene): string[] => notes.filter((note) => note.includes('CROSSSLOT'));

simulated();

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
      if (event.type === 'note' && rendered(event.message).startsWith('Watching'))
        await scene.from.run(lines);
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

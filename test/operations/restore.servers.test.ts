import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectDone, signalled, trib, wordsToContinue } from '../helpers/programs/run.ts';
import { describeOnRedis7, runsSlowTests, type TestEngine } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';
import { dir, first, keysThere, live, saveTo, useSetUp } from './restore.shared.ts';

describeOnRedis7('trib restore', (redis7) => {
  useSetUp(redis7);
  const someThere = async (): Promise<boolean> => (await keysThere()) > 1000;

  it('follows slots that move during the restore', async () => {
    const many = join(dir, 'many');
    mkdirSync(many);
    await makeDump(redis7.engine, join(many, 'dump.rdb'), 30_000, 100);
    const words = ['reshard', first, '--from', 'all', '--to', live.idOf(4), '--slots', '2000', '--yes'];
    const [moved, restored] = await Promise.all([
      trib(words),
      trib(['restore', many, first, '--yes', '--json']),
    ]);
    expect([moved.code, moved.stderr]).toEqual([0, '']);
    expect([restored.code, JSON.parse(restored.stdout).keys.written]).toEqual([0, 30_000]);
    expect(await keysThere()).toBe(30_000);
    expect((await trib(['check', first])).code).toBe(0);
  });

  if (runsSlowTests(redis7.engine))
    it('SIGINT finishes the keys in progress and prints the command to continue', async () => {
      await makeDump(redis7.engine, join(dir, 'dump.rdb'), 150_000, 50);
      const ended = await signalled(['restore', dir, first, '--yes'], 'SIGINT', someThere);
      expect([ended.code, await keysThere()]).toEqual([130, expect.toSatisfy((count) => count < 150_000)]);
      const words = wordsToContinue(ended);
      expect([words[0], (await trib(words)).code]).toEqual(['resume', 0]);
      expect(await keysThere()).toBe(150_000);
    });

  if (runsSlowTests(redis7.engine))
    it('trib resume continues after kill -9', async () => {
      await makeDump(redis7.engine, join(dir, 'dump.rdb'), 150_000, 50);
      await signalled(['restore', dir, first, '--yes'], 'SIGKILL', someThere);
      expect(await keysThere()).toBeLessThan(150_000);
      const resumed = await expectDone('resume', first, '--yes', '--json');
      const { keys } = JSON.parse(resumed);
      expect(keys.already).toBeGreaterThan(1000);
      expect(keys.already + keys.written).toBe(150_000);
      expect(await keysThere()).toBe(150_000);
    });
});

/** Creates an RDB file. */
async function makeDump(engine: TestEngine, file: string, keys: number, valueBytes: number): Promise<void> {
  await using node = await startStandalone(engine);
  await node.client.text('DEBUG', 'POPULATE', keys, 'key', valueBytes);
  await saveTo(node, file);
}

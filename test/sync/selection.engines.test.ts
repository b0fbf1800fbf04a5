import { expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';
import { simulated } from '../sim/world/vitest.ts';
import type { Words } from './client.ts';
import { fromServer } from './scene.ts';
import { inDatabase, keysOn } from './selection.shared.ts';

function sets(count: number, value: string): Words[] {
  return Array.from({ length: count }, (_, index) => ['SET', `key:${index}`, value]);
}

simulated();

describeOn(['bundled', 'valkey-9'], (engine) => {
  it('follows one database into database 0', async () => {
    await using scene = await fromServer([engine, engine]);
    const expectEqual = async (keys: number): Promise<void> => {
      await scene.caughtUp();
      expect(await scene.verify({ fromDb: 2 })).toMatchObject({ keys, differences: [] });
    };
    const large = ['RPUSH', 'list', ...Array.from({ length: 100 }, () => 'x'.repeat(1000))];
    await inDatabase(scene, 0, ...sets(5, 'zero'), ['SET', 'moved', 1], ['SET', 'copied', 1], large);
    await inDatabase(scene, 2, ...sets(1000, 'two'), large);
    await scene.follow({ fromDb: 2 });
    await inDatabase(scene, 0, ['RPUSH', 'list', 'zero'], ['DEL', 'key:1'], ['MOVE', 'moved', 2]);
    await inDatabase(scene, 0, ['COPY', 'copied', 'copy', 'DB', 2], ['FLUSHDB']);
    await inDatabase(scene, 2, ['RPUSH', 'list', 'two'], ['MOVE', 'key:2', 0]);
    await expectEqual(1002);
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('two');
    expect(await scene.to.call('LLEN', 'list')).toBe(101);

    await scene.stopFollowing();
    await inDatabase(scene, 2, ['DEL', 'key:3']);
    await scene.follow({ fromDb: 2 });
    await expectEqual(1001);
    await inDatabase(scene, 3, ...sets(900, 'three'), ['SWAPDB', 2, 3]);
    await expectEqual(900);
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('three');
  });

  it('imports one database into database 0, and refuses a read-only replica', async () => {
    await using scene = await fromServer([engine, engine]);
    const [target = '', , source = ''] = scene.words;
    const run = (from: string, ...words: string[]) => trib(['import', target, '--from', from, ...words]);
    await inDatabase(scene, 0, ['SET', 'zero', 1]);
    await inDatabase(scene, 2, ...sets(300, 'two'));
    expect(await run(source, '--from-db', '99')).toMatchObject({ code: 2 });
    const copied = await run(`redis://${source}/2`, '--copy', '--yes');
    expect(copied).toMatchObject({ code: 0, stdout: expect.stringContaining('[OK] 300 keys imported') });
    const moved = await run(source, '--from-db', '2', '--yes');
    expect(moved).toMatchObject({ code: 0, stdout: expect.stringContaining('300 already existed') });
    const empty = await run(source, '--from-db', '2', '--yes');
    expect(empty.stdout + empty.stderr).toContain('Database 2 of the source is empty; database 0 has 1 key.');
    expect(await keysOn(scene)).toHaveLength(300);

    const replica = await startStandalone(engine, ['--replicaof', ...source.split(':')]);
    const refused = await run(`127.0.0.1:${replica.port}`, '--copy', '--dry-run').finally(() =>
      replica.stop(),
    );
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(`--from ${source}`) });
  });
});

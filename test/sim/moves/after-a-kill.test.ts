/** trib is killed in a move, and the target restarts before the next command. */
import { expect, it } from 'vitest';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { whenSent } from './faults.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

simulated();

const world = (): World => currentWorld() as World;

async function killed(flags: string[], hasAof: boolean) {
  const started = await startWithoutCopies({ hasAof });
  await started.barReplica();
  await started.move(flags, 6, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(2000);
  const restart = async (): Promise<void> => {
    await started.target.crash().then(() => started.target.boot());
    await world().sleep(10_000);
  };
  return { ...started, restart };
}

it('The same command does not go on after a loss, and names resume', async () => {
  const { source, move, run, restart } = await killed([], false);
  await restart();
  const keys = await source.call('DBSIZE');
  expect(await move([])).toEqual({
    code: 5,
    text: expect.stringMatching(/lacks 60 moved keys.*trib resume/s),
  });
  expect(await source.call('DBSIZE')).toBe(keys);
  expect(await run('resume', '--yes')).toEqual({
    code: 1,
    text: expect.stringMatching(/\d+ keys were lost/),
  });
});

it('It does go on if the target has kept the keys', async () => {
  const { target, move, restart } = await killed([], true);
  await restart();
  expect([(await move([])).code, await target.call('DBSIZE')]).toEqual([0, 80]);
});

it('resume puts no key back if clients delete keys after its plan was shown', async () => {
  const { target, move, run, barReplica } = await start();
  await barReplica();
  let [batches, saving]: [number, unknown] = [0, undefined];
  const unwatch = world().network.watch((_, packet) => {
    if (packet.includes('\nMIGRATE\r') && ++batches === 4) saving = target.call('SAVE');
  });
  await move(['--durable'], 7, async (trib) => trib.kill('SIGKILL')).finally(unwatch);
  await saving;
  await target.crash().then(() => target.boot());
  await world().sleep(10_000);
  // Its claim follows the approval.
  const deleting = whenSent(target, /\nSUBSCRIBE\r/, () => target.call('FLUSHALL'));
  const { code, text } = await run('resume', '--yes');
  await deleting;
  expect([code, await target.call('DBSIZE')], text).toEqual([1, 20]);
  expect(text).toMatch(/1\. put back (\d+) keys.*absent keys were not put back/s);
});

it('resume puts back no scattered keys that clients have deleted before a clean restart', async () => {
  const { target, move, run, barReplica } = await start({ hasAof: true, range: '0' });
  await barReplica();
  await move(['--durable'], 2, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  const keys = (await target.call('CLUSTER', 'GETKEYSINSLOT', 0, 20)) as string[];
  await target.send(keys.flatMap((key, at) => (at % 3 === 0 ? [['ASKING'], ['DEL', key]] : [])));
  await target.crash().then(() => target.boot());
  await world().sleep(10_000);
  await target.call('SET', keyOf(6000, 0), 'new');
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('CLUSTER', 'COUNTKEYSINSLOT', 0)], text).toEqual([1, 13]);
});

it('Nor the whole last batch, if the snapshot of that restart has room for it', async () => {
  const { target, move, run, barReplica } = await start({ range: '0' });
  await barReplica();
  await move(['--durable'], 2, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  await target.call('SET', keyOf(6000, 0), 'stays');
  const keys = (await target.call('CLUSTER', 'GETKEYSINSLOT', 0, 20)) as string[];
  await target.send([['ASKING'], ['DEL', ...keys], ['SAVE']]);
  await target.crash().then(() => target.boot());
  await world().sleep(10_000);
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('DBSIZE')], text).toEqual([1, 1]);
});

it('resume leaves a setting restored if the moves between its two steps are done', async () => {
  const { source, third, run } = await start({ version: 'valkey-9.1' });
  const child = startTrib(world(), ['drain', third.address, source.address, '--yes']);
  await whenSent(source, /replica-migration\r\n\$3\r\nyes/, () => child.kill('SIGKILL'));
  await child.exited;
  await source.call('CONFIG', 'SET', 'cluster-allow-replica-migration', 'yes');
  expect([
    (await run('resume', '--yes')).code,
    await source.call('CONFIG', 'GET', 'cluster-allow-replica-migration'),
  ]).toEqual([0, ['cluster-allow-replica-migration', 'yes']]);
});

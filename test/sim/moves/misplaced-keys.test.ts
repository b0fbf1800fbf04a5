/** A master that gives away its last slot keeps the keys that it has of other slots. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import type { Settings } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

/** Adds a master with slots 1 and 2. `misplace` leaves it the only copy of a key of slot 0. */
async function startSmallMaster(version: Settings['version']) {
  const { cluster, source, target, run, runAt, disturb } = await start({ version, spares: 2 });
  const [small, replica] = cluster.all.slice(-2) as [Server, Server];
  await runAt(small, 'add-node', source.address);
  await runAt(replica, 'add-node', source.address, '--replica', '--master-id', small.address);
  await run('reshard', '--range=1-2', '--to', small.address, '--yes');
  return {
    small,
    replica,
    run,
    disturb,
    async misplace() {
      await small.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
      await source.call('MIGRATE', '127.0.0.1', small.port, keyOf(0, 0), 0, 5000);
      await small.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
    },
    empty: (...flags: string[]) => run('reshard', '--range=1-2', '--to', target.address, ...flags),
    async expectKept() {
      await (currentWorld() as World).sleep(1000);
      expect([small.role, await small.call('DBSIZE')]).toEqual(['master', 1]);
    },
  };
}

it.each([
  ['redis-7.0', 'migrate'],
  ['valkey-9.1', 'atomic'],
] as const)('On %s with --engine %s, it stays a master', async (version, engine) => {
  const { misplace, empty, expectKept } = await startSmallMaster(version);
  await misplace();
  const { code, text } = await empty('--engine', engine, '--yes');
  expect(code, text).toBe(0);
  await expectKept();
  expect(text).toContain('has 1 key of slots that it does not own. To keep them, it stays a master');
});

it('A plan that was saved earlier keeps them too', async () => {
  const { misplace, empty, expectKept } = await startSmallMaster('redis-7.0');
  const file = join(tempDir(), 'plan.json');
  const { text } = await empty('--dry-run', '--plan', file);
  expect(text).toContain('cluster-replica-no-failover');
  expect(text).not.toContain('stays a master');
  await misplace();
  expect(await startTrib(currentWorld() as World, ['apply', file, '--yes']).exited).toMatchObject({
    code: 0,
  });
  await expectKept();
});

it('If it cannot stay a master, the move needs --allow-data-loss', async () => {
  const { small, misplace, empty } = await startSmallMaster('redis-7.0');
  await small.call('ACL', 'SETUSER', 'default', '-config|set');
  await misplace();
  expect(await empty('--yes')).toEqual({
    code: 5,
    text: expect.stringContaining('--search-multiple-owners'),
  });
  expect(await empty('--yes', '--allow-data-loss')).toEqual({
    code: 0,
    text: expect.stringContaining('It deletes them'),
  });
});

it.each(['restart', 'failover'])('A drain keeps them through a %s of that master', async (event) => {
  const { small, replica, misplace, run, disturb } = await startSmallMaster('redis-7.0');
  await misplace();
  expect((await run('del-node', small.address, '--drain', '--dry-run')).text).toContain(
    'Unless you move them first',
  );
  await disturb(['drain', small.address], 1, () =>
    event === 'restart' ? small.shutDown().then(() => small.boot()) : replica.failover(),
  );
  await (currentWorld() as World).sleep(1000);
  const keeper = event === 'restart' ? small : replica;
  expect([keeper.role, await keeper.call('DBSIZE')]).toEqual(['master', 1]);
  if (event === 'failover')
    expect((await run('del-node', keeper.address, '--drain', '--dry-run')).text).toContain(
      'Unless you move them first',
    );
});

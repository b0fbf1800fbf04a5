/** A move begins while replicas still wait for their first copy, as right after create. */
import { expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { start } from './four-slots.ts';

simulated();

it('A replica that gets in sync while trib waits for another is no reason for a warning', async () => {
  const { cluster, source, target, third, move, runAt } = await start({ spares: 2 });
  const { spares } = cluster;
  for (const master of [source, target])
    await runAt(third, 'del-node', (cluster.replicasOf(master)[0] as Server).address, '--yes');
  await source.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 3);
  await target.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 7);
  for (const [index, master] of [source, target].entries()) {
    const flags = ['--replica', '--master-id', master.address, '--yes'];
    expect((await runAt(spares[index] as Server, 'add-node', third.address, ...flags)).code).toBe(0);
  }
  const { code, text } = await move(['--verbose']);
  expect([code, text]).toEqual([0, expect.stringContaining(`Waiting: a replica of ${target.address}`)]);
  expect(text).not.toContain('[WARNING]');
  expect(text.match(/may promote its replica/g)).toHaveLength(1);
});

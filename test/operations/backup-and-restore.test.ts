import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { backup } from '../../src/operations/backup/run.ts';
import { restore } from '../../src/operations/restore/run.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

let cluster: TestCluster;
let dir: string;
beforeAll(async () => {
  cluster = await startCluster({ config: { 'cluster-node-timeout': '15000' } });
  dir = tempDir();
});
afterAll(() => cluster?.stop());

it('a backup whose consumer stops early leaves an empty folder', async () => {
  const folder = join(dir, 'stopped');
  for await (const event of backup({ seeds: cluster.addresses, dir: folder }))
    if (event.type === 'file-started') break;
  expect(readdirSync(dir)).toEqual([]);
});

it('a restore compares keys that a half-moved slot already has on its target', async () => {
  const master = cluster.masterOf('{user}:1');
  for (const key of ['{user}:1', '{user}:2']) await master.call('SET', key, 'Ada');
  const folder = join(dir, 'complete');
  for await (const _ of backup({ seeds: cluster.addresses, dir: folder }));
  const target = cluster.masters.find((node) => node !== master) ?? master;
  const held = await cluster.openSlot('{user}:1', target, { moved: ['{user}:1'] });
  for await (const event of restore({ seeds: cluster.addresses, dir: folder }))
    if (event.type === 'keys-settled') expect(event).toMatchObject({ written: 0, already: 2, differing: [] });
  await held.finish();
});

import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn, inTier, needs } from '../../helpers/servers/engines.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { clusterData, digest, dir, expectDone, released, useSetUp } from './data.shared.ts';

const databaseThree = [
  '2 keys (list 1, string 1) functions released:03e7530e',
  'sha256 76e4e0679233f3c467204cb9b0f6e174a9e04945849cb47445318328966bfa17',
].join(' ');

useSetUp();

describe('files from version 0.1.0', () => {
  for (const engine of inTier(['bundled', 'redis-server']))
    it(`${engine} loads an RDB file with several databases`, needs(engine), async () => {
      cpSync(join(released, '0.1.0-7ac29d1/dump.rdb'), join(dir, 'dump.rdb'));
      await using server = await startStandalone(engine, ['--dir', dir]);
      expect(await digest(server.port)).toBe(clusterData);
      expect(await digest('--db', 3, server.port)).toBe(databaseThree);
    });

  describeOn(['bundled', 'redis-server'], (engine) => {
    it('restore loads a backup', async () => {
      await using live = await startCluster(3, { engine, nodeTimeoutMs: 15_000 });
      await expectDone(['restore', join(released, '0.1.0-7ac29d1/backup'), live.addresses[0] ?? '', '--yes']);
      expect(await digest(...live.ports)).toBe(clusterData);
    });
  });
});

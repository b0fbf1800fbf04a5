import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { fromServer } from '../../sync/scene.ts';
import { compileModule } from './compile.ts';

it('says that values whose DUMP depends on the server were not compared', needs('redis-8.8'), async () => {
  const module = [compileModule('tally'), 'pid', 'yes'];
  const target = { masters: 1, config: { 'enable-module-command': 'yes' } };
  await using scene = await fromServer(['redis-8.8', 'redis-8.8'], ['--loadmodule', ...module], target);
  expect((await trib(['sync', ...scene.words, '--dry-run'])).stdout).toContain('lacks the module tally');
  await scene.to.call('MODULE', 'LOAD', ...module);
  await scene.fill(2);
  await scene.sync();
  await scene.from.call('TALLY.BOTH', 'a', 1);
  await scene.sync();
  expect(await scene.to.call('TALLY.GET', '{a}:total')).toBe(1);

  expect(await scene.verify()).toMatchObject({ keys: 2, differences: [], uncompared: ['a', '{a}:total'] });
  const verified = await trib(['verify', ...scene.words]);
  expect(verified).toMatchObject({ code: 1, stdout: expect.stringContaining('Not compared: 2 keys') });

  await scene.from.call('SAVE');
  const [, dir] = (await scene.from.call('CONFIG', 'GET', 'dir')) as Buffer[];
  const restored = await trib(['restore', join(String(dir), 'dump.rdb'), scene.words[0] ?? '', '--yes']);
  expectFailure(restored, 5, '2 key(s) exist in the cluster and were not compared');
  expect(restored.stderr).not.toContain('another value');
});

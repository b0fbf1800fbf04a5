/** `trib up` and `trib down` on a folder that they have used before, or use at the same time. */
import { existsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { isRunning } from '../../../src/local/process.ts';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { nodes, succeed, upWords } from './again.shared.ts';
import { dir, useSetUp } from './folder.shared.ts';

useSetUp();

it('simultaneous runs start one cluster, and remove it', async () => {
  const words = upWords('--if-not-exists', '--replicas', '0', '--json');
  const [one, other] = await Promise.all([succeed(...words), succeed(...words)]);
  const first = JSON.parse(one);
  expect(JSON.parse(other)).toEqual({ ...first, changed: !first.changed });
  const started = nodes();
  expectFailure(await trib(upWords('--if-not-exists', '--replicas', '1')), 2, '--replicas differs');
  await Promise.all([1, 2].map(() => succeed('down', '--dir', dir, '--if-exists')));
  expect([existsSync(dir), started.map(isRunning)]).toEqual([false, [false, false, false]]);
});

import { rmSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startAlone } from '../../helpers/servers/clusters.ts';
import { allEngines, describeOn } from '../../helpers/servers/engines.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { writes } from './created-clusters.shared.ts';

simulated();

let live: LiveCluster | undefined;
let dir: string | undefined;
afterEach(async () => {
  await live?.stop();
  if (dir !== undefined) rmSync(dir, { recursive: true, force: true });
  [live, dir] = [undefined, undefined];
});

describeOn(allEngines, (engine) => {
  it('A cluster accepts writes when trib create returns, whatever the node timeout', async () => {
    live = await startAlone(6, { engine, nodeTimeoutMs: 15_000 });
    const made = await trib(['create', ...live.addresses, '--replicas', '1', '--yes']);
    expect([made.code, made.stderr]).toEqual([0, '']);
    expect(await writes(live)).toEqual(['OK', 'OK', 'OK']);
  });
});

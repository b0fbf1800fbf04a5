import { expect, it } from 'vitest';
import { expectDone } from '../../helpers/programs/run.ts';
import { startAlone } from '../../helpers/servers/clusters.ts';
import { allEngines, describeOn } from '../../helpers/servers/engines.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { writes } from './created-clusters.shared.ts';

simulated();

describeOn(allEngines, (engine) => {
  it('A cluster accepts writes when trib create returns, whatever the node timeout', async () => {
    await using live = await startAlone(6, { engine, nodeTimeoutMs: 15_000 });
    await expectDone('create', ...live.addresses, '--replicas', '1', '--yes');
    expect(await writes(live)).toEqual(['OK', 'OK', 'OK']);
  });
});

import { expect, it } from 'vitest';
import { expectDone } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

describeOn(['bundled', 'valkey-9'], (engine) => {
  it('An atomic migration succeeds right after its source has taken a new config epoch', async () => {
    await using live = await startCluster(3, { engine, nodeTimeoutMs: 60_000 });
    for (const from of [0, 1, 0]) {
      await live.call(from, 'CLUSTER', 'BUMPEPOCH');
      const ends = ['--from', live.idOf(from), '--to', live.idOf(2)];
      const done = await expectDone('reshard', live.seed, ...ends, '--slots=1', '--engine=atomic', '--yes');
      expect(done).toContain('Moving slot');
    }
  });
});

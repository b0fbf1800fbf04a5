import { expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { cleanly, trib } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

describeOn(['bundled', 'redis-server', 'valkey-9'], (engine) => {
  it('the new master of replace-node serves again at once after a slot had no owner for a moment', async () => {
    await using live = await startCluster(3, { spares: 1, engine, nodeTimeoutMs: 5000 });
    using connection = await RawConnection.open(live.ports[3] ?? 0);
    const [old = '', seed = '', , newcomer = ''] = live.addresses;
    await cleanly(trib(['replace-node', seed, old, newcomer, '--yes']));
    await connection.text('CLUSTER', 'DELSLOTS', 0);
    expect(await connection.text('CLUSTER', 'INFO')).toContain('cluster_state:fail');
    await connection.text('CLUSTER', 'ADDSLOTS', 0);
    expect(await connection.text('CLUSTER', 'INFO')).toContain('cluster_state:ok');
  });
});

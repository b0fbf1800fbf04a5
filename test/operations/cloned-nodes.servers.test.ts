import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { expectDone, expectFailure, trib } from '../helpers/programs/run.ts';
import { describeOn, runsSlowTests } from '../helpers/servers/engines.ts';
import { startServers } from '../helpers/servers/servers.ts';
import { textAt } from './unfit-servers.shared.ts';

describeOn((['bundled', 'redis-server'] as const).filter(runsSlowTests), (engine) => {
  it('create and add-node refuse nodes with the same nodes.conf and show the cure', async () => {
    await using servers = await startServers(Array(5).fill(engine));
    const { dirOf } = servers;
    const addresses = await servers.restartElsewhere(() =>
      copyFile(join(dirOf(0), 'nodes.conf'), join(dirOf(4), 'nodes.conf')),
    );
    const [a = '', b = '', c = '', d = '', clone = ''] = addresses;
    const refused = await trib(['create', a, b, c, clone, '--yes']);
    expectFailure(refused, 5, `Nodes ${a} and ${clone} have the same node ID`);
    expect(refused.stderr).toContain('CLUSTER RESET HARD');
    expect(await textAt(a, 'CLUSTER', 'INFO')).toContain('cluster_slots_assigned:0\r');
    const twice = await trib(['create', a, b, c, a.replace('127.0.0.1', 'localhost'), '--yes']);
    expectFailure(twice, 2, 'are the same node');

    expect((await trib(['create', a, b, c, '--yes'])).code).toBe(0);
    const added = await trib(['add-node', clone, b]);
    expectFailure(added, 5, `Nodes ${a} and ${clone} have the same node ID`);
    await textAt(clone, 'CLUSTER', 'RESET', 'HARD');
    await expectDone('add-node', clone, b);
    const known = await trib(['add-node', clone, b]);
    expectFailure(known, 5, 'is already in this cluster');
    expect((await trib(['add-node', d, b])).code).toBe(0);
  });
});

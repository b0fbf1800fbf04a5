/** Settings and users while nodes are down, have lost their users, or are changed by another run. */
import { expect, it } from 'vitest';
import { aclDiff, aclSync, configDiff, configSet } from '../../../src/index.ts';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { ended, loginWith, onAll, savePlan, valuesOf } from './settings.shared.ts';

simulated();

const hz = { name: 'hz', value: '12' };

it('changes the nodes that answer only on request, and names the command for the others', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const [first, second, down] = cluster.nodes as [TestNode, TestNode, TestNode];
  await down.kill();
  const words = ['config', 'set', first.address, 'hz', '12', '--yes'];
  expect(await trib(words)).toMatchObject({ code: 5, stderr: expect.stringContaining('--skip-unreachable') });
  const [, command = ''] =
    /To complete it.*trib ([^`\n]*)/.exec(await expectDone(...words, '--skip-unreachable')) ?? [];
  expect(await valuesOf([first, second], 'hz')).toEqual(['12']);
  await down.restart();
  await expectDone(...command.split(' '), '--yes');
  expect(await valuesOf(cluster.nodes, 'hz')).toEqual(['12']);
});

it('gives its own user to a member that has lost it, and to a new node', async () => {
  await using cluster = await startCluster({ masters: 3, spares: 1 });
  const [first, second] = cluster.masters as [TestNode, TestNode];
  for (const rules of ['ops on >pw ~* &* +@all', 'default off -@all'])
    await onAll([first, second], 'ACL', 'SETUSER', ...rules.split(' '));
  const options = { seeds: first.address, ...loginWith('pw', 'ops') };
  expect(await ended(aclDiff(options))).toMatchObject({ code: 4, events: [{ compared: 2 }] });
  expect((await ended(aclSync({ ...options, from: first.address }))).code).toBe(0);
  const add = (...flags: string[]) =>
    trib(['add-node', `${cluster.spares[0]?.address}`, first.address, '--user', 'ops', ...flags], {
      env: { REDISCLI_AUTH: 'pw' },
    });
  expect(await add()).toMatchObject({ code: 4, stderr: expect.stringContaining('--copy-setup') });
  expect(await add('--copy-setup')).toMatchObject({ code: 0 });
  expect((await ended(aclDiff(options))).events[0]).toMatchObject({ compared: 4, differences: [] });
});

it('compares what a denied command leaves, and only what has an effect', async () => {
  await using cluster = await startCluster({ masters: 3 });
  await cluster.nodes[0]?.call('CONFIG', 'SET', 'requirepass', 'pw');
  await onAll(cluster.nodes, 'ACL', 'SETUSER', 'default', '>pw', '-acl|cat');
  const options = { seeds: cluster.addresses, ...loginWith('pw') };
  for (const diff of [aclDiff, configDiff]) expect((await ended(diff(options))).code).toBe(0);
});

it('lets only one change proceed at a time', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const seeds = cluster.addresses;
  let other = '';
  const meanwhile = async () => (other = (await ended(configSet({ seeds, ...hz, value: '13' }))).text);
  await ended(configSet({ seeds, ...hz, savePlan }), meanwhile);
  expect([other, await valuesOf(cluster.nodes, 'hz')]).toEqual([
    expect.stringContaining('Another trib'),
    ['12'],
  ]);
});

it('replaces the only node of a cluster', async () => {
  await using cluster = await startCluster({ masters: 1, spares: 1 });
  const [[old], [fresh]] = [cluster.masters, cluster.spares] as [[TestNode], [TestNode]];
  await old.call('SET', 'a', 1);
  await expectDone('replace-node', old.address, old.address, fresh.address, '--yes');
  expect(await fresh.call('DBSIZE')).toBe(1);
});

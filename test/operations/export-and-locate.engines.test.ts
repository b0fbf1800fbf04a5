/** Tests export and locate while `reshard --range` changes the cluster. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { exportLayout, type KeyLocation, locate } from '../../src/index.ts';
import { startCluster, type TestCluster, type TestNode } from '../../src/testing/index.ts';
import { moveRange } from '../helpers/programs/reshards.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { allEngines, describeOn, on } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

describeOn(allEngines, (engine) => {
  let cluster: TestCluster;
  /** The masters of the slots 3300 ({b}) and 15495 ({a}). */
  let first: TestNode;
  let last: TestNode;
  beforeAll(async () => {
    cluster = await startCluster({ replicas: 1, config: { 'cluster-node-timeout': '15000' }, ...on(engine) });
    [first, last] = [cluster.masterOf('b'), cluster.masterOf('a')];
    await first.call('SET', '{b}é', 'value');
    await first.call('RPUSH', '{b}list', 1, 2, 3);
  });
  afterAll(() => cluster?.stop());

  it('locates keys on both ends of a moving slot', async () => {
    await cluster.openSlot('b', last, { moved: ['{b}list'] });
    const { code, stdout } = await trib([
      'locate',
      last.address,
      '{b}é',
      '{b}list',
      '{b}none',
      'a',
      '--json',
    ]);
    const replicas = cluster.replicasOf(first).map(({ address }) => address);
    const moving = { slot: 3300, master: first.address, replicas, movingTo: last.address };
    expect(code).toBe(0);
    expect(JSON.parse(stdout).keys).toMatchObject([
      {
        ...moving,
        key: '{b}é',
        foundOn: first.address,
        type: 'string',
        length: 5,
        bytes: expect.any(Number),
      },
      { ...moving, foundOn: last.address, type: 'list', length: 3, bytes: expect.any(Number) },
      { ...moving, foundOn: null, type: 'none', bytes: null },
      { slot: 15495, master: last.address, movingTo: null, type: 'none' },
    ]);
  });

  it('moves exactly the slots of --range, and nothing the second time', async () => {
    const words = [...moveRange(first.address, '5300-5470,3300,16000', last.address), '-y', '--json'];
    expect(JSON.parse((await trib(words)).stdout)).toMatchObject({ ok: true, slots: 172 });
    expect(await last.call('CLUSTER', 'NODES')).toMatch(/myself.* connected 3300 5300-5470 10923-16383\n/);
    expect(JSON.parse((await trib(words)).stdout)).toMatchObject({ ok: true, slots: 0 });
    expect((await trib(['locate', first.address, '{b}é'])).stdout).toMatch(
      new RegExp(`é +3300 +${last.address} +\\S+ +string +\\d+ +5\\n$`),
    );
  });

  it.each([[[]], [['--json']]])('exports a file without differences: %j', async (flags) => {
    const exported = await expectDone('export', `localhost:${last.port}`, ...flags);
    expect(exported).toMatch(/weight"?: 5633/);
    expect(exported).not.toContain('localhost');
    expect((await trib(['diff', '-'], { input: exported })).code).toBe(0);
  });

  it('reports a master that does not answer', async () => {
    await last.kill();
    const seeds = first.address;
    const locations: KeyLocation[] = [];
    const results: boolean[] = [];
    for (const events of [locate({ seeds, keys: ['a', Buffer.from('c')] }), exportLayout({ seeds })])
      for await (const event of events) {
        if (event.type === 'key-located') locations.push(event.location);
        if (event.type === 'finished') results.push(event.ok);
      }
    expect(results).toEqual([false, false]);
    expect(locations).toMatchObject([
      { master: last.address, type: null, error: expect.stringContaining('does not answer') },
      { type: 'none', error: null },
    ]);
  });
});

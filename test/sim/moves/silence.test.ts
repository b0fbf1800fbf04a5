import { describe, expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { deny, nowMs, vanish, whenSent, world } from './faults.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

simulated();

describe('A silent replica', () => {
  it.each(['redis-7.0', 'valkey-8.1'] as const)(
    'holds up a move on %s until it is marked',
    async (version) => {
      const { cluster, target, move } = await start({ version });
      const beginMs = nowMs();
      const { code } = await move([], 2, async () => cluster.replicasOf(target)[0]?.cutPower());
      expect([code, await target.call('DBSIZE')]).toEqual([0, 80]);
      expect(nowMs() - beginMs).toBeLessThan(3 * cluster.nodeTimeoutMs);
    },
  );

  it('holds up no move on Valkey that begins after it was marked', async () => {
    const { cluster, target, move } = await start({ version: 'valkey-8.1' });
    cluster.replicasOf(target)[0]?.cutPower();
    await world().sleep(2 * cluster.nodeTimeoutMs);
    const { code } = await move([]);
    const errors = String(await target.call('INFO', 'errorstats'));
    expect([code, errors]).toEqual([0, expect.not.stringContaining('NOREPLICAS')]);
  });

  it('stops a move on Valkey if its connection may not be closed', async () => {
    const { cluster, target, move } = await start({ version: 'valkey-8.1' });
    await deny(target, 'client|kill');
    const { code, text } = await move([], 1, async () => cluster.replicasOf(target)[0]?.cutPower());
    expect([code, text]).toEqual([1, expect.stringContaining('NOREPLICAS')]);
  });

  it('keeps its connection if it only stalls', async () => {
    const { cluster, target, move } = await start({ version: 'valkey-8.1', nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(target)[0] as Server;
    const { code } = await move([], 1, async () => {
      replica.pause();
      await world().sleep(10_000);
      replica.resume();
    });
    expect([code, await target.call('INFO', 'commandstats')]).toEqual([
      0,
      expect.not.stringContaining('kill'),
    ]);
  });
});

it('del-node removes a master whose machine fails during its drain', async () => {
  const { cluster, source, disturb } = await start();
  const id = source.id;
  const { code } = await disturb(['del-node', source.address, '--drain'], 2, async () => source.cutPower());
  expect([code, cluster.knowersOf(id)]).toEqual([0, [source]]);
});

it('A move waits for the successor of a third master that falls silent as it begins', async () => {
  const { source, target, third, runAt } = await start({ nodeTimeoutMs: 2000 });
  // A survey asks more than that.
  void whenSent(third, /\nNODES\r\n$/, () => third.cutPower());
  const { code, text } = await runAt(source, 'reshard', '--range=0-3', '--to', target.address, '--yes');
  expect([code, await target.call('DBSIZE')], text).toEqual([0, 80]);
});

it('A move says to copy the files of the source if its target returns without the user', async () => {
  const { cluster, target, move } = await start();
  for (const node of cluster.all)
    await node.call('ACL', 'SETUSER', 'op', 'on', '>secret', '~*', '&*', '+@all');
  const { code, text } = await move(['--user=op', '--pass=secret'], 3, async () => {
    await target.crash();
    await target.boot();
  });
  expect([code, text]).toEqual([4, expect.stringContaining(`cannot check the keys that ${target.address}`)]);
});

it('The preflight stops waiting for a silent node when the cluster has marked it', async () => {
  const { cluster, source, run } = await start({ nodeTimeoutMs: 2000 });
  const replica = cluster.replicasOf(source)[0] as Server;
  const silentAtMs = whenSent(replica, /commandstats/, () => {
    replica.cutPower();
    return nowMs();
  });
  const { text } = await run('failover', replica.address);
  expect(text).toContain('Nothing was changed');
  expect(nowMs() - (await silentAtMs), text).toBeLessThan(5 * cluster.nodeTimeoutMs);
});

it('add-node names a member that has failed before it knew the new node', async () => {
  const { cluster, source, third, runAt } = await start({ nodeTimeoutMs: 2000, spares: 1 });
  const [replica, spare] = [cluster.replicasOf(source)[0], cluster.spares[0]] as [Server, Server];
  void whenSent(spare, /\nMEET\r/, () => cluster.isolate(replica));
  expect(await runAt(spare, 'add-node', third.address)).toEqual({
    code: 0,
    text: expect.stringContaining(`${replica.address} is unreachable. It learns of new nodes`),
  });
});

it('del-node goes on if a bystander falls silent at FORGET', async () => {
  const { cluster, source, target, run } = await start({ nodeTimeoutMs: 2000 });
  const [leaving, bystander] = [source, target].map((node) => cluster.replicasOf(node)[0]) as [
    Server,
    Server,
  ];
  void whenSent(bystander, /\nFORGET\r/, () => bystander.cutPower());
  const beginMs = nowMs();
  const { code, text } = await run('del-node', leaving.address);
  expect([code, text, nowMs() - beginMs < 12_000]).toEqual([
    0,
    expect.stringContaining(`${bystander.address} is unreachable`),
    true,
  ]);
});

it('A seed that the cluster has replaced delays resume by a second', async () => {
  const { cluster, target, third, move, runAt } = await start();
  await move([], 2, async (child) => child.kill('SIGKILL'));
  third.cutPower();
  await world().sleep(3 * cluster.nodeTimeoutMs);
  const beginMs = nowMs();
  expect(await runAt(target, 'resume', '--yes')).toMatchObject({ code: 0 });
  expect(nowMs() - beginMs).toBeLessThan(5000);
});

describe('The lock of a trib that has died with its machine', () => {
  it.each(['fix', 'resume'])('expires, and %s waits for that', async (command) => {
    const { cluster, move, run } = await start();
    await move([], 2, vanish);
    await world().sleep(2000);
    expect([(await run(command, '--yes')).code, cluster.whyNotWhole]).toEqual([0, undefined]);
  });

  it('stays if its age cannot be seen, and fix names the way out', async () => {
    const { cluster, move, run } = await start();
    await move([], 2, vanish);
    for (const node of cluster.all) await deny(node, 'client|list');
    await world().sleep(10_000);
    expect((await run('fix', '--yes')).text).toMatch(/trib fix \S+ --fix-moving-slots/);
    expect(await run('fix', '--roll-back', '--yes')).toEqual({
      code: 1,
      text: expect.stringMatching(/trib fix \S+ --roll-back --fix-moving-slots/),
    });
    expect(cluster.whyNotWhole).toContain('open slots');
  });
});

describe('A move that gets no replies', () => {
  async function stall(ms: number, which: 'all nodes' | 'both ends') {
    const scene = await start({ nodeTimeoutMs: 30_000 });
    const nodes = which === 'all nodes' ? scene.cluster.all : [scene.source, scene.target];
    const exit = await scene.move([], 3, async () => {
      for (const node of nodes) node.pause();
      await world().sleep(ms);
      for (const node of nodes) node.resume();
    });
    return { ...scene, ...exit };
  }

  it.each([
    [5000, 'all nodes'],
    [10_000, 'both ends'],
    [10_000, 'all nodes'],
  ] as const)('for %i ms from %s goes on', async (ms, which) => {
    expect(await stall(ms, which)).toMatchObject({ code: 0 });
  });
});

it('After a failure of the source, fix warns of deleted keys, and does not advise --replace', async () => {
  const { cluster, source, target, move, run } = await start();
  const successor = cluster.replicasOf(source)[0] as Server;
  await move([], 2, async (child) => {
    child.kill('SIGKILL');
    await source.crash();
  });
  await world().sleep(3 * cluster.nodeTimeoutMs);
  const [key] = (await target.call('KEYS', '*')) as string[];
  await successor.call('SET', key ?? '', 'anew');
  const { code, text } = await run('fix', '--yes');
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/it can be back.*del KEY.*migrate .* KEY 0 5000 replace/s),
  ]);
  expect(text).not.toMatch(/trib fix.*--replace/);
});

describe('After a failover during a move, the former master', () => {
  const warned = (text: string) => /The former master \S+ refuses connections/.test(text);

  it('is named if it has exited', async () => {
    const { source, move } = await start();
    const { code, text } = await move([], 5, () => source.crash());
    expect([code, warned(text)]).toEqual([0, true]);
  });

  it('is not named if it runs', async () => {
    const { cluster, source, move } = await start();
    const { text } = await move([], 5, async () => cluster.replicasOf(source)[0]?.failover());
    expect([text, warned(text)]).toEqual([expect.stringContaining('failed over to'), false]);
  });
});

it('On Redis 6, MIGRATE to a silent target does not hold its election up for long', async () => {
  const { cluster, source, target, move } = await startWithoutCopies({
    version: 'redis-6.0',
    nodeTimeoutMs: 15_000,
    range: '0',
  });
  const reading = world().scheduler.every(20, () => void source.call('GET', keyOf(1, 1)).catch(() => null));
  await world().sleep(1000);
  const successor = cluster.replicasOf(target)[0] as Server;
  let tookMs = 0;
  await move([], 2, async () => {
    const beginMs = nowMs();
    target.cutPower();
    while (successor.role !== 'master') await world().sleep(100);
    tookMs = nowMs() - beginMs;
  }).finally(() => reading.cancel());
  // The first unanswered ping can follow the failure by half the timeout, and a replica waits up to a second.
  expect(tookMs).toBeLessThan(1.5 * cluster.nodeTimeoutMs + 1000);
});

it('Without a majority of masters, resume soon names the way out', async () => {
  const { source, target, move, run } = await start();
  await move([], 2, async (child) => {
    child.kill('SIGKILL');
    source.cutPower();
    target.cutPower();
  });
  const beginMs = nowMs();
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([5, expect.stringContaining('--fix-with-unreachable-masters')]);
  expect(nowMs() - beginMs).toBeLessThan(60_000);
});

it.each(['redis-7.0', 'valkey-8.1'] as const)(
  'On %s, a target that takes slots while it is cut off cannot win against its successor',
  async (version) => {
    const { cluster, source, target, move } = await start({ version });
    const successor = cluster.replicasOf(target)[0] as Server;
    await source.call('CLUSTER', 'BUMPEPOCH');
    const epochOf = (node: Server): number => node.core.state.myself.configEpoch;
    let lead = 0;
    const { code, text } = await move([], 1, async () => {
      const reconnect = await whenSent(target, /\n(NODE|ADDSLOTS)\r/, () => cluster.isolate(target));
      await world().sleep(3 * cluster.nodeTimeoutMs);
      await successor.call('SET', keyOf(6000, 0), 'new');
      lead = epochOf(successor) - epochOf(target);
      reconnect();
    });
    await cluster.untilQuiet();
    expect([code, lead > 0, target.role, await successor.call('DBSIZE')], text).toEqual([
      0,
      true,
      'replica',
      81,
    ]);
  },
);

it('trib follows the successor of a Valkey target that is cut off together with a witness of its last epoch', async () => {
  const { cluster, target, third, move } = await start({ version: 'valkey-9.1' });
  const [successor, witness] = [target, third].map((node) => cluster.replicasOf(node)[0]) as [Server, Server];
  const epochOf = (node: Server): number => node.core.state.myself.configEpoch;
  let lead = 0;
  await move([], 1, async () => {
    const reconnect = await whenSent(target, /\nADDSLOTS\r/, () => cluster.isolate(target, witness));
    await world().sleep(1000);
    target.pause();
    while (successor.role !== 'master') await world().sleep(100);
    await world().sleep(3000);
    lead = epochOf(successor) - epochOf(target);
    reconnect();
  });
  expect(lead).toBeGreaterThan(0);
});

it('While a replaced target is cut off, resume says at once to save its keys', async () => {
  const { cluster, target, move, run } = await start();
  await move([], 3, async (trib) => trib.kill('SIGKILL'));
  cluster.isolate(target);
  await world().sleep(3 * cluster.nodeTimeoutMs);
  const beginMs = nowMs();
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([5, expect.stringContaining(`-p ${target.port} --rdb`)]);
  expect(nowMs() - beginMs).toBeLessThan(10_000);
});

it.each([
  ['pause', true],
  ['crash', false],
] as const)('After a %s of the source, trib warns of its last MIGRATE: %s', async (fault, warns) => {
  const { source, move } = await start();
  const { code, text } = await move([], 3, async () => source[fault]());
  expect([code, /kill that server.*in slots? \d/.test(text)], text).toEqual([0, warns]);
});

it.each(['has failed', 'is cut off'])('resume does not wait for a replaced source that %s', async (fault) => {
  const { cluster, source, target, move, run } = await start();
  await move([], 3, async (trib) => trib.kill('SIGKILL'));
  await world().sleep(100);
  if (fault === 'is cut off') cluster.isolate(source);
  else await source.crash();
  await world().sleep(3 * cluster.nodeTimeoutMs);
  const beginMs = nowMs();
  const { code, text } = await run('resume', '--yes');
  expect([code, await target.call('DBSIZE'), nowMs() - beginMs < 8000], text).toEqual([0, 80, true]);
});

it('A new master that was replaced holds up nothing, and fix does not revive its keys when it thaws', async () => {
  const { cluster, disturb, run } = await start({ count: 8 });
  const target = cluster.all[3] as Server;
  const successor = cluster.replicasOf(target)[0] as Server;
  const beginMs = nowMs();
  const { text } = await disturb(['reshard', '--range', '0', '--to', target.address], 2, async () =>
    target.pause(),
  );
  expect([text, nowMs() - beginMs < 15_000]).toEqual([
    expect.stringContaining('will return as a master'),
    true,
  ]);
  await successor.call('FLUSHALL');
  target.resume();
  await world().sleep(3 * cluster.nodeTimeoutMs);
  expect(await run('fix', '--yes')).toEqual({
    code: 1,
    text: expect.stringContaining('--delete-old-copies'),
  });
  expect((await run('fix', '--delete-old-copies', '--yes')).code).toBe(0);
  expect([cluster.ownersOf(0), await successor.call('DBSIZE')]).toEqual([[successor], 0]);
});

it('A new master that is cut off and replaced keeps its keys, and holds up nothing', async () => {
  const { cluster, target, third, disturb, run } = await start();
  const successor = cluster.replicasOf(target)[0] as Server;
  await target.call('CONFIG', 'SET', 'cluster-allow-replica-migration', 'no');
  await successor.call('CONFIG', 'SET', 'cluster-allow-replica-migration', 'no');
  await run('reshard', '--range', '5461-10922', '--to', third.address, '--yes');
  await cluster.untilQuiet();
  const beginMs = nowMs();
  const { text } = await disturb(['reshard', '--range', '0-3', '--to', target.address], 5, async () =>
    cluster.isolate(target),
  );
  expect([target.role, await successor.call('DBSIZE'), nowMs() - beginMs < 40_000], text).toEqual([
    'master',
    80,
    true,
  ]);
  expect(text).not.toContain('REPLICATE');
});

it('The keys that only such a master has are not called lost, and resume moves them after its return', async () => {
  const { cluster, disturb, run } = await startWithoutCopies({ count: 8, version: 'valkey-9.1' });
  const target = cluster.all[3] as Server;
  const successor = cluster.replicasOf(target)[0] as Server;
  const { code, text } = await disturb(['reshard', '--range', '0-3', '--to', target.address], 1, async () => {
    target.stallReplication();
    await world().sleep(500);
    const reconnect = cluster.isolate(target);
    await world().sleep(3 * cluster.nodeTimeoutMs);
    target.dropStalled();
    reconnect();
  });
  expect([code, text]).toEqual([1, expect.stringMatching(/has returned as a master.*lacks 20 moved keys/s)]);
  expect([(await run('resume', '--yes')).code, await successor.call('DBSIZE')]).toEqual([0, 80]);
});

describe('In a drain', () => {
  it('a source that falls silent after its last slot holds up no step', async () => {
    const { cluster, source, disturb } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const failedMs = whenSent(replica, /\nREPLICATE\r/, () => {
      source.cutPower();
      return nowMs();
    });
    const { code, text } = await disturb(['del-node', source.address, '--drain']);
    expect([code, cluster.knowersOf(source.id)], text).toEqual([0, [source]]);
    expect(nowMs() - (await failedMs)).toBeLessThan(20_000);
  });

  it('a replica that was down at its step stops the removal soon, and resume moves it', async () => {
    const config = { 'cluster-allow-replica-migration': 'no' };
    const { cluster, source, disturb, run } = await start({ nodeTimeoutMs: 2000, config });
    const [id, replica] = [source.id, cluster.replicasOf(source)[0] as Server];
    const { network, scheduler } = world();
    const { owner } = scheduler;
    // This client makes the source redirect for 10 s.
    network.connect({ port: source.port }).on('error', () => {});
    void whenSent(source, /NUMPAT/, () => scheduler.after(0, () => replica.boot(), owner));
    const stop = await disturb(['del-node', source.address, '--drain'], 1, async () => replica.cutPower());
    expect(stop).toEqual({ code: 6, text: expect.stringContaining('was down when it was to get another') });
    expect(cluster.knowersOf(id)).toHaveLength(6);
    expect([(await run('resume', '--yes')).code, cluster.knowersOf(id)]).toEqual([0, []]);
  });

  it('no node keeps a temporary setting if the source is replaced before the first step, and returns', async () => {
    const { cluster, source, disturb } = await start({ nodeTimeoutMs: 2000 });
    const { owner } = world().scheduler;
    // The first step asks only this, to see whether the source is still a master.
    void whenSent(source, /^[^A-Z]*CLUSTER[^A-Z]*NODES[^A-Z]*$/, () => {
      source.pause();
      world().scheduler.after(7000, () => source.resume(), owner);
    });
    const { code, text } = await disturb(['drain', source.address]);
    expect(/failed over to|>>> Set/.exec(text)?.[0]).toBe('failed over to');
    const values = await Promise.all(
      cluster.all.map((node) => node.call('CONFIG', 'GET', 'cluster-allow-replica-migration')),
    );
    expect([code, values.join()]).toEqual([0, expect.not.stringContaining(',no')]);
  });

  it('trib says to run fix when a source that was cut off with open slots returns', async () => {
    const { cluster, source, disturb, run } = await start({ nodeTimeoutMs: 2000 });
    let reconnect = (): void => {};
    const { code, text } = await disturb(['drain', source.address], 2, async () => {
      reconnect = cluster.isolate(source);
      source.pause();
    });
    expect([code, text]).toEqual([0, expect.stringMatching(/can return as an empty master.*trib fix/)]);
    reconnect();
    await cluster.untilWell();
    await run('fix', '--yes');
    expect(cluster.whyNotWhole).toBeUndefined();
  });

  it('a user without CONFIG SET is told what trib cannot prevent', async () => {
    const { cluster, source, disturb } = await start();
    for (const node of cluster.all) await deny(node, 'config|set');
    expect(await disturb(['drain', source.address])).toEqual({
      code: 0,
      text: expect.stringMatching(
        /refuses CONFIG SET, so it will become a replica.*cannot keep it from being elected/s,
      ),
    });
  });

  it('the replica is not kept from replacing a source that fails with its last slot', async () => {
    const { cluster, source, disturb } = await start();
    const replica = cluster.replicasOf(source)[0] as Server;
    let failedMs = 0;
    const { code, text } = await disturb(['drain', source.address], 1, async () => {
      await whenSent(replica, /no-failover\r\n\$3\r\nyes/, () => source.cutPower());
      failedMs = nowMs();
    });
    expect(code, text).toBe(0);
    expect(Number(replica.promotions.at(-1)?.timeMs) - failedMs).toBeLessThan(2.5 * cluster.nodeTimeoutMs);
  });

  it.each([
    ['within a step', undefined],
    ['between two steps', /\nNODES\r/],
  ])('the replica stays barred while a source only stalls %s, with its last slot', async (_, later) => {
    const { cluster, source, disturb } = await start();
    const replica = cluster.replicasOf(source)[0] as Server;
    let setting: unknown;
    const { code, text } = await disturb(['drain', source.address], 1, async () => {
      await whenSent(source, /no-failover\r\n\$3\r\nyes/, () => later ?? source.pause());
      if (later !== undefined) await whenSent(source, later, () => source.pause());
      await world().sleep(0.8 * cluster.nodeTimeoutMs);
      setting = await replica.call('CONFIG', 'GET', 'cluster-replica-no-failover');
      source.resume();
    });
    expect([code, setting], text).toEqual([0, ['cluster-replica-no-failover', 'yes']]);
  });

  it('the replica is not kept from replacing a source that is cut off, but answers trib', async () => {
    const { cluster, source, disturb } = await start();
    const replica = cluster.replicasOf(source)[0] as Server;
    let failedMs = 0;
    await disturb(['drain', source.address], 1, async (trib) => {
      // The cluster marks the source while trib bars its replica.
      await whenSent(replica, /no-failover\r\n\$3\r\nyes/, () => cluster.isolate(source));
      failedMs = nowMs();
      for (const socket of world().network.sockets)
        if (socket.owner === trib.owner && socket.remotePort === source.port)
          socket.holdUntil(failedMs + 900);
    });
    expect(Number(replica.promotions.at(-1)?.timeMs) - failedMs).toBeLessThan(2.5 * cluster.nodeTimeoutMs);
  });

  it('a replaced source that is still cut off holds up no clean-up, and keys that are sent twice are not called lost', async () => {
    const { cluster, source, disturb } = await start({ nodeTimeoutMs: 2000 });
    const beginMs = nowMs();
    const { code, text } = await disturb(['drain', source.address], 2, async (_trib) => {
      source.stallReplication();
      await world().sleep(300);
      cluster.isolate(source);
    });
    expect(code, text).toBe(0);
    expect(nowMs() - beginMs).toBeLessThan(30_000);
  });

  it('resume closes the slots that a replaced source still has open', async () => {
    const { cluster, source, disturb, run } = await start();
    const successor = cluster.replicasOf(source)[0] as Server;
    await disturb(['drain', source.address], 2, async (trib) => trib.kill('SIGKILL'));
    await world().sleep(100);
    const reconnect = cluster.isolate(source);
    await world().sleep(3 * cluster.nodeTimeoutMs);
    // It follows only a successor that has exactly its slots.
    await successor.call('CLUSTER', 'SETSLOT', 6000, 'NODE', successor.id);
    await world().sleep(cluster.nodeTimeoutMs);
    reconnect();
    await world().sleep(cluster.nodeTimeoutMs);
    expect(await run('resume', '--yes')).toEqual({
      code: 0,
      text: expect.stringContaining('clear the migrating state'),
    });
  });
});

it('resume does not ask for a new plan while another open slot is the only obstacle', async () => {
  const { source, third, move, run } = await start();
  await move([], 2, async (trib) => trib.kill('SIGKILL'));
  await third.call('CLUSTER', 'SETSLOT', 100, 'IMPORTING', source.id);
  expect(await run('resume', '--yes')).toEqual({
    code: 5,
    text: expect.stringContaining('run this command again'),
  });
});

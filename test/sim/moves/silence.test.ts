/** Machines that fail in silence, and each precaution of a move with a false trigger and with its command denied. */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { defaultClientOptions, type NodeClient } from '../../../src/client/node-client.ts';
import { ClientPool } from '../../../src/client/pool.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { askNode } from '../../../src/survey/ask-node.ts';
import { probeClientPort, probeFromOutside } from '../../../src/transfer/migrate/probe-port.ts';
import { testPool } from '../../helpers/fakes/step-context.ts';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { simulated } from '../world/vitest.ts';
import { type Child, currentWorld, type World } from '../world/world.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

const world = (): World => currentWorld() as World;
const nowMs = (): number => world().scheduler.timeMs;
const deny = (node: Server, command: string) => node.call('ACL', 'SETUSER', 'default', `-${command}`);
const vanish = async (child: Child): Promise<void> => {
  world().network.silence(child.owner);
  child.kill('SIGKILL');
};
/** Acts before the node gets the first such request. */
const whenSent = <T>(node: Server, request: RegExp, act: () => T): Promise<T> =>
  new Promise((resolve) => {
    const unwatch = world().network.watch((to, packet) => {
      if (to.localPort !== node.port || !request.test(String(packet))) return;
      unwatch();
      resolve(act());
    });
  });

describe('A replica is elected', () => {
  it('if its master has rebooted without the moved keys', async () => {
    const { cluster, target, move } = await start();
    const [replica] = cluster.replicasOf(target);
    const { code, text } = await move([], 5, async () => {
      target.cutPower();
      await world().sleep(2000);
      await target.boot();
    });
    expect([code, await replica?.call('DBSIZE')]).toEqual([0, 80]);
    expect(text).toContain('has restarted without its latest keys');
  });

  it('too late if it has copied that master meanwhile, and the loss is no mere doubt', async () => {
    const { cluster, source, target, third, move } = await start();
    const [replica, voters] = [cluster.replicasOf(target)[0] as Server, [source, third]];
    const { code, text } = await move([], 5, async () => {
      await source.call('DEL', keyOf(100, 0));
      await target.crash().then(() => target.boot());
      await whenSent(replica, /\nFAILOVER\r/, () => voters.map((voter) => voter.pause()));
      await target.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
      await world().sleep(1500);
      for (const voter of voters) voter.resume();
    });
    expect([code, text]).toEqual([1, expect.stringMatching(/Promoting.*\d+ keys were lost.*was replaced/s)]);
  });

  it('not while only the client port of its master is closed', async () => {
    const { target, move } = await start();
    const { network } = world();
    const place = `IPv4 ${target.port}`;
    const { code } = await move([], 5, async () => {
      const server = network.servers.get(place);
      network.servers.delete(place);
      for (const socket of network.sockets) if (socket.remotePort === target.port) socket.reset();
      await world().sleep(2000);
      if (server !== undefined) network.servers.set(place, server);
    });
    expect([code, target.role, await target.call('DBSIZE')]).toEqual([0, 'master', 80]);
  });

  it('not if its master has saved writes that it lacks', async () => {
    const { target, move } = await start();
    const { code } = await move([], 5, async () => {
      target.stallReplication();
      await target.call('SET', keyOf(6000, 0), 'saved');
      await target.call('SAVE');
      await target.crash().then(() => target.boot());
    });
    expect([code, target.role, await target.call('GET', keyOf(6000, 0))]).toEqual([0, 'master', 'saved']);
  });

  it('not if that is denied, and the move reports its loss', async () => {
    const { cluster, target, move } = await start();
    await deny(cluster.replicasOf(target)[0] as Server, 'cluster|failover');
    const { code, text } = await move([], 5, () => target.crash().then(() => target.boot()));
    expect([code, text]).toEqual([1, expect.stringMatching(/\d+ keys were lost.*All slots have moved/s)]);
  });
});

describe('A MIGRATE that arrives after its timeout', () => {
  /** Delays the second batch. Clients delete each key as soon as the target serves it. */
  async function moveLate(delayMs: number, prepare = async (_: Server): Promise<unknown> => 0) {
    const { source, target, move } = await start({ range: '0' });
    await prepare(target);
    let link: SimSocket | undefined;
    const unwatch = world().network.watch((to, packet) => {
      if (packet.includes('RESTORE-ASKING')) link ??= to.peer;
    });
    const moved = await move([], 2, async () => link?.holdUntil(nowMs() + delayMs));
    unwatch();
    const keys = [await source.call('DBSIZE'), await target.call('DBSIZE')];
    await target.call('FLUSHALL');
    await world().sleep(delayMs);
    return { ...moved, keys, back: await target.call('DBSIZE') };
  }

  it('is waited for, so that it brings back no key', async () => {
    expect(await moveLate(10_000)).toEqual({
      code: 0,
      text: expect.not.stringContaining('old values'),
      keys: [60, 20],
      back: 0,
    });
  });

  it('is named with its keys after 30 s', async () => {
    const { code, text } = await moveLate(60_000);
    expect([code, text]).toEqual([0, expect.stringMatching(/may still have its connection.*of 10 keys: \{/)]);
  });

  it('is named at once if CLIENT LIST is denied', async () => {
    const { code, text } = await moveLate(10_000, (target) => deny(target, 'client|list'));
    expect([code, text]).toEqual([0, expect.stringMatching(/denies CLIENT LIST.*of 10 keys: \{/)]);
  });

  it('is not confused with an application that has been idle for longer', async () => {
    const { text } = await moveLate(10_000, async ({ port }) => {
      world().network.connect({ port });
      await world().sleep(5000);
    });
    expect(text).not.toContain('old values');
  });
});

describe('The last MIGRATE of a source that is cut off and replaced', () => {
  async function deleteAndHeal(prepare = async (_: Server): Promise<unknown> => 0) {
    const { cluster, source, target, move } = await start({ range: '0' });
    await prepare(target);
    let link: SimSocket | undefined;
    const unwatch = world().network.watch((to, packet) => {
      if (packet.includes('RESTORE-ASKING')) link ??= to.peer;
    });
    const { text } = await move([], 2, async () => {
      link?.holdUntil(nowMs() + 60_000);
      await world().sleep(cluster.nodeTimeoutMs);
      cluster.isolate(source);
    });
    unwatch();
    await target.call('FLUSHALL');
    await world().sleep(60_000);
    return { text, back: await target.call('DBSIZE') };
  }

  it('brings back no key', async () => {
    expect(await deleteAndHeal()).toEqual({ text: expect.not.stringContaining('old values'), back: 0 });
  });

  it('is named with its keys if CLIENT KILL is denied', async () => {
    const { text } = await deleteAndHeal((target) => deny(target, 'client|kill'));
    expect(text).toMatch(/may still have its connection.*of 10 keys: \{/);
  });
});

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

it('A seed that the cluster has replaced delays resume by a second', async () => {
  const { cluster, target, third, move, runAt } = await start();
  await move([], 2, async (child) => child.kill('SIGKILL'));
  third.cutPower();
  await world().sleep(3 * cluster.nodeTimeoutMs);
  const beginMs = nowMs();
  expect(await runAt(target, 'resume', '--yes')).toMatchObject({ code: 0 });
  expect(nowMs() - beginMs).toBeLessThan(5000);
});

describe('The claim of a trib that has died with its machine', () => {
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
    expect(cluster.whyNotWhole).toContain('open slots');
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
    expect.stringMatching(/it is back.*del KEY.*migrate .* KEY 0 5000 replace/s),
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

describe('A move', () => {
  async function moveWithout(version: 'redis-6.0' | 'redis-7.0' | 'valkey-8.1', ...commands: string[]) {
    const { cluster, target, move } = await start({ version });
    for (const node of cluster.all) for (const command of commands) await deny(node, command);
    const { code } = await move([]);
    return [code, await target.call('DBSIZE'), cluster.whyNotWhole];
  }

  it.each(['redis-7.0', 'valkey-8.1'] as const)(
    'on %s ends without its optional commands',
    async (version) => {
      expect(await moveWithout(version, 'cluster|saveconfig', 'cluster|meet', 'publish')).toEqual([
        0,
        80,
        undefined,
      ]);
    },
  );

  it.each(['cluster|bumpepoch', 'cluster|addslots'])('on Valkey is refused without %s', async (command) => {
    expect(await moveWithout('valkey-8.1', command)).toEqual([4, 0, undefined]);
  });
});

describe('The probe of a port', () => {
  async function probe(prepare: (source: Server) => Promise<unknown>, port?: number) {
    const { source, target } = await start();
    const pool = new ClientPool(defaultClientOptions, systemClock);
    onTestFinished(() => pool.close());
    await prepare(source);
    const beginMs = nowMs();
    const listed = { host: target.host, port: port ?? target.port };
    const [from, to] = [source, target].map((node) => pool.at({ id: node.id, address: node })) as [
      NodeClient,
      NodeClient,
    ];
    const error = await probeFromOutside(from, to, listed, systemClock);
    const isQuick = nowMs() - beginMs < 2000;
    await world().sleep(20_000);
    const isSent = String(await source.call('INFO', 'commandstats')).includes('cmdstat_migrate:calls=1');
    return { error, isQuick, isSent, keys: [await source.call('DBSIZE'), await target.call('DBSIZE')] };
  }
  const harmless = { error: undefined, isQuick: true, keys: [80, 0] };

  it('stores no key', async () => {
    expect(await probe(async () => 0)).toEqual({ ...harmless, isSent: true });
  });

  it.each([
    [2, [3]],
    [3, []],
  ])('offers no key of slots 0-%i if these are to move, since it can arrive late', async (last, slots) => {
    const { source, target } = await start();
    const pool = testPool();
    const [from, to] = [
      { id: source.id, address: source },
      { id: target.id, address: target },
    ];
    const view = await askNode(pool, from);
    // Nodes of one host are not tested.
    const lines = view.lines.map((line) => (line.id === to.id ? { ...line, ip: '10.0.0.2' } : line));
    const offered = new Set<number>();
    const unwatch = world().network.watch((_, packet) => {
      const key = /\nMIGRATE\r.*\n(\{.+\}\d+)\r/s.exec(String(packet))?.[1];
      if (key !== undefined) offered.add(keySlot(key));
    });
    await probeClientPort(
      pool,
      { ...view, lines },
      to,
      'migrate',
      new SlotSet([0, 1, 2, 3].slice(0, last + 1)),
    ).finally(unwatch);
    expect([...offered]).toEqual(slots);
  });

  it('finds one that is closed', async () => {
    expect(await probe(async () => 0, 1)).toMatchObject({
      ...harmless,
      error: expect.stringContaining('IOERR'),
    });
  });

  it.each([
    ['a pause holds it', (source: Server) => source.call('CLIENT', 'PAUSE', 15_000, 'WRITE')],
    ['MIGRATE is denied', (source: Server) => deny(source, 'migrate')],
  ])('is given up if %s', async (_, prepare) => {
    expect(await probe(prepare)).toEqual({ ...harmless, isSent: false });
  });
});

describe('A command that takes slots and arrives a minute late', () => {
  it.each(['lives', 'dies'])('takes none that were rolled back, if trib %s', async (fate) => {
    const { source, target, cluster, move, run } = await start({ nodeTimeoutMs: 15_000 });
    const arrivalMs = nowMs() + 60_000;
    // Nothing that trib sends after the name of the connection arrives before then.
    const unwatch = world().network.watch((to, packet) => {
      if (packet.includes('trib-takes-slots') && to.localPort === target.port) to.peer?.holdUntil(arrivalMs);
    });
    const kill = async (child: Child): Promise<void> => {
      await world().sleep(3000);
      child.kill('SIGKILL');
    };
    await move([], 1, fate === 'dies' ? kill : undefined).finally(unwatch);
    const { code } = await run('fix', '--roll-back', '--yes');
    await world().sleep(arrivalMs + 5000 - nowMs());
    const owners = [0, 1, 2, 3].flatMap((slot) => cluster.ownersOf(slot).map(({ address }) => address));
    expect([code, new Set(owners), await source.call('DBSIZE')]).toEqual([0, new Set([source.address]), 80]);
  });

  it('gets no name if the target denies CLIENT, and the move goes on', async () => {
    const { target, move } = await start();
    await deny(target, 'client');
    expect([(await move([])).code, await target.call('DBSIZE')]).toEqual([0, 80]);
  });
});

describe('The save at the end', () => {
  const breakSnapshots = (node: Server): void => {
    const file = join(world().dir, String(node.port), 'dump.rdb');
    rmSync(file);
    mkdirSync(join(file, 'in the way'), { recursive: true });
  };
  const unsaved = async (node: Server) =>
    /rdb_changes_since_last_save:(\d+)/.exec(String(await node.call('INFO', 'persistence')))?.[1] !== '0';

  it.each([
    [[], false],
    [['--no-save'], true],
  ])('with the flags %j leaves unsaved keys: %s', async (flags, isUnsaved) => {
    const { target, move } = await start();
    const { code, text } = await move(flags);
    expect([code, await unsaved(target), text.includes('BGSAVE')]).toEqual([0, isUnsaved, !isUnsaved]);
  });

  it.each(['config|get', 'bgsave'])('is left to the operator if %s is denied', async (command) => {
    const { target, move } = await start();
    await deny(target, command);
    const { code, text } = await move([]);
    expect([code, text]).toEqual([0, expect.stringContaining('has not saved the moved keys')]);
  });

  it.each([
    ['yes', 1, 'refuses all writes now (MISCONF)'],
    ['no', 0, 'has not saved the moved keys: BGSAVE failed'],
  ])('fails with stop-writes-on-bgsave-error %s', async (value, exitCode, said) => {
    const { target, move } = await start();
    await target.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', value);
    breakSnapshots(target);
    expect(await move([])).toEqual({ code: exitCode, text: expect.stringContaining(said) });
  });

  it.each([
    [[], true],
    [['--no-save'], false],
  ])('with the flags %j waits for the fsync of an append only file: %s', async (flags, isSynced) => {
    const { target, move } = await start({ hasAof: true });
    expect(await move(flags)).toMatchObject({ code: 0 });
    target.cutPower();
    await target.boot();
    expect((await target.call('DBSIZE')) === 80).toBe(isSynced);
  });

  it('gives up on a disk that does not sync', async () => {
    const { target, move } = await start({ hasAof: true });
    const { diskMs } = world();
    // A call to the disk takes at least 1% of that time.
    const stall = async () => {
      await whenSent(target, /\nappendfsync\r/, () => (world().diskMs = 1_200_000));
      await world().sleep(2000);
      world().diskMs = diskMs;
    };
    expect(await move([], 8, stall)).toEqual({
      code: 0,
      text: expect.stringContaining('its disk is too slow'),
    });
  });

  it('waits for the first append only file', async () => {
    const { target, move } = await start();
    await target.call('CONFIG', 'SET', 'rdb-key-save-delay', 500_000);
    const said = await move([], 4, () => target.call('CONFIG', 'SET', 'appendonly', 'yes'));
    expect([said, String(await target.call('INFO', 'persistence'))]).toEqual([
      { code: 0, text: expect.stringContaining('is writing its append only file') },
      expect.stringContaining('aof_rewrite_in_progress:0'),
    ]);
  });

  it('with --durable rewrites an append only file whose fsync a snapshot holds back', async () => {
    const config = { 'no-appendfsync-on-rewrite': 'yes', 'rdb-key-save-delay': '200000' };
    const { target, move } = await start({ hasAof: true });
    await target.call('CONFIG', 'SET', ...Object.entries(config).flat());
    expect(await move(['--durable'], 4, () => target.call('BGSAVE'))).toMatchObject({ code: 0 });
    target.cutPower();
    await target.boot();
    expect(await target.call('DBSIZE')).toBe(80);
  });

  it('with --durable announces that rewrite, and needs its right before any key moves', async () => {
    const { target, move } = await start({ hasAof: true, config: { appendfsync: 'no' } });
    expect((await move(['--durable', '--dry-run'])).text).toContain(`runs BGREWRITEAOF on ${target.address}`);
    await target.call('ACL', 'SETUSER', 'default', '-bgrewriteaof');
    expect([await move(['--durable']), await target.call('DBSIZE')]).toEqual([
      { code: 4, text: expect.stringMatching(/\+bgrewriteaof/) },
      0,
    ]);
  });

  it('is repeated on the successor of a target that goes silent', async () => {
    const { cluster, target, move } = await start();
    const [replica] = cluster.replicasOf(target) as [Server];
    await target.call('CONFIG', 'SET', 'rdb-key-save-delay', 100_000);
    const { code } = await move([], 8, async () => {
      await whenSent(target, /\nBGSAVE\r/, () => world().sleep(100));
      target.cutPower();
    });
    expect([code, replica.role, await unsaved(replica)]).toEqual([0, 'master', false]);
  });

  it('stops the writes of only one target on a host', async () => {
    const { source, target, third, run } = await start();
    for (let index = 0; index < 4; index++) await source.call('SET', keyOf(5460, index), index);
    for (const node of [target, third]) breakSnapshots(node);
    const { code, text } = await run('drain', source.address, '--yes');
    const pongs = await Promise.allSettled([target, third].map((node) => node.call('PING')));
    expect([code, text, pongs.filter(({ status }) => status === 'rejected').length]).toEqual([
      1,
      expect.stringContaining('refuses all writes now'),
      1,
    ]);
  });

  it('must succeed before del-node empties a file', async () => {
    const { cluster, source, target, third, run } = await start();
    for (const node of [target, third]) {
      await node.call('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
      breakSnapshots(node);
    }
    const { code, text } = await run('del-node', source.address, '--drain', '--yes');
    expect([code, text, cluster.members.includes(source)]).toEqual([
      1,
      expect.stringContaining('BGSAVE failed'),
      true,
    ]);
  });

  it('cannot be left out with --durable', async () => {
    const { move } = await start();
    expect(await move(['--durable', '--no-save'])).toMatchObject({ code: 2 });
  });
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

it('A target that wins its shard back from its successor is no success', async () => {
  const { cluster, target, move } = await start();
  const successor = cluster.replicasOf(target)[0] as Server;
  const { code, text } = await move([], 2, async () => {
    const reconnect = cluster.isolate(target);
    await whenSent(successor, /IMPORTING/, () => {});
    target.core.state.myself.configEpoch = 100;
    reconnect();
  });
  expect([code, text]).toEqual([1, expect.stringMatching(/follows it again. The writes .* may be lost/)]);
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
  const { cluster, disturb, run } = await start({ count: 8, version: 'valkey-9.1' });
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

/** Each precaution of a move with a false trigger, and with its command denied, slow or failing. */

import { describe, expect, it, onTestFinished } from 'vitest';
import type { NodeClient } from '../../../src/client/node-client.ts';
import { defaultClientOptions } from '../../../src/client/options.ts';
import { ClientPool } from '../../../src/client/pool.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { askNode } from '../../../src/survey/ask-node.ts';
import { probeClientPort, probeFromOutside } from '../../../src/transfer/migrate/probe-port.ts';
import { testPool } from '../../helpers/fakes/step-context.ts';
import { until } from '../../helpers/servers/servers.ts';
import { slowDescribe, slowIt } from '../../tiers/slow.ts';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { deny, nowMs, stallAt, whenSent, world } from './faults.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

simulated();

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
    expect(text).toMatch(/has restarted without its latest keys.*>>> Promote .* \(force\)/s);
  });

  slowIt('not with --no-promote', async () => {
    const { target, move } = await startWithoutCopies();
    const { code, text } = await move(['--no-promote'], 5, () => target.crash().then(() => target.boot()));
    expect([code, target.role, text]).toEqual([
      1,
      'master',
      expect.stringContaining('you gave --no-promote'),
    ]);
  });

  slowIt('not if it has been without its master for long, whatever the flags', async () => {
    const { cluster, target, move } = await start();
    await target.call('SET', keyOf(6000, 0), 'revoked');
    await world().sleep(100);
    await cluster.replicasOf(target)[0]?.call('CONFIG', 'SET', 'masterauth', 'outdated');
    await target.call('CLIENT', 'KILL', 'TYPE', 'replica');
    await target.call('DEL', keyOf(6000, 0));
    await world().sleep(20_000);
    const flags = ['--ignore-lagging-replicas', '--allow-data-loss'];
    const { text } = await move(flags, 5, () => target.crash().then(() => target.boot()));
    expect([target.role, text]).toEqual(['master', expect.stringMatching(/does not promote.*has missed/)]);
  });

  slowIt('too late if it has copied that master meanwhile, and the loss is no mere doubt', async () => {
    const { cluster, source, target, third, move } = await startWithoutCopies();
    const [replica, voters] = [cluster.replicasOf(target)[0] as Server, [source, third]];
    for (let index = 0; index < 10; index++) await target.call('SET', keyOf(6000, index), index);
    const { code, text } = await move([], 5, async () => {
      await source.call('DEL', keyOf(100, 0));
      await target.crash().then(() => target.boot());
      await whenSent(replica, /\nFAILOVER\r/, () => voters.map((voter) => voter.pause()));
      await target.call('CONFIG', 'SET', 'repl-diskless-sync-delay', 0);
      await world().sleep(1500);
      for (const voter of voters) voter.resume();
    });
    expect([code, text]).toEqual([1, expect.stringMatching(/Promoting.*\d+ keys were lost.*was replaced/s)]);
    expect(text).toMatch(
      /in slots 5461-10922: \S+ which had 10 keys before, has restarted. 10 keys are missing/,
    );
  });

  slowIt('not while only the client port of its master is closed', async () => {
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

  slowIt('not if its master has saved writes that it lacks', async () => {
    const { target, move } = await start();
    const { code } = await move([], 5, async () => {
      target.stallReplication();
      await target.call('SET', keyOf(6000, 0), 'saved');
      await target.call('SAVE');
      await target.crash().then(() => target.boot());
    });
    expect([code, target.role, await target.call('GET', keyOf(6000, 0))]).toEqual([0, 'master', 'saved']);
  });

  slowIt('not if clients have deleted all keys of its master before a clean restart', async () => {
    const { target, move } = await start();
    const { text } = await move([], 5, async () => {
      target.stallReplication();
      await target.send([['FLUSHALL'], ['SAVE']]);
      await target.crash().then(() => target.boot());
    });
    expect([target.role, text]).toEqual(['master', expect.not.stringContaining('Promoting')]);
  });

  slowIt('not if that is denied, and the move reports its loss', async () => {
    const { cluster, target, move } = await startWithoutCopies();
    await deny(cluster.replicasOf(target)[0] as Server, 'cluster|failover');
    const { code, text } = await move([], 5, () => target.crash().then(() => target.boot()));
    expect([code, text]).toEqual([1, expect.stringMatching(/\d+ keys were lost.*All slots have moved/s)]);
  });
});

slowDescribe('The election after a restart', () => {
  const key = keyOf(6000, 0);
  type Scene = { replica: Server; voters: Server[]; links: SimSocket[] };

  /** Restarts the target, and causes the fault right before trib asks its replica. A client writes as soon as the target serves. */
  async function electBeside(fault: (scene: Scene) => unknown, deniesPause = false) {
    const config = { 'repl-diskless-sync-delay': '30' };
    const { cluster, source, target, third, move } = await start({ nodeTimeoutMs: 15_000, config });
    const replica = cluster.replicasOf(target)[0] as Server;
    const { network, scheduler } = world();
    const { owner } = scheduler;
    let written: Promise<unknown> = Promise.resolve();
    const write = async () => {
      await world().sleep(2500);
      return target.call('SET', key, 'later').catch(String);
    };
    const { code, text } = await move([], 5, async () => {
      await target.crash().then(() => target.boot());
      if (deniesPause) await deny(target, 'client|pause');
      const unwatch = network.watch((to, packet) => {
        if (!packet.includes('\nPAUSE\r')) return;
        unwatch();
        const links = [...network.sockets].filter(
          (socket) => socket.owner === to.peer?.owner && socket.remotePort === replica.port,
        );
        const listener = scheduler.owner;
        scheduler.owner = owner;
        void fault({ replica, voters: [source, third], links });
        written = write();
        scheduler.owner = listener;
      });
    });
    const isAcknowledged = (await written) === 'OK';
    await world().sleep(40_000);
    const master = cluster.ownersOf(6000)[0] as Server;
    const isUndone = isAcknowledged && (await master.call('GET', key)) !== 'later';
    return { code, text, isUndone, isPromoted: master === replica };
  }

  const stall = async (nodes: readonly Server[], ms: number): Promise<void> => {
    for (const node of nodes) node.pause();
    await world().sleep(ms);
    for (const node of nodes) node.resume();
  };

  it('undoes no write if the votes come late', async () => {
    expect(await electBeside(({ voters }) => stall(voters, 3500))).toMatchObject({
      code: 0,
      isPromoted: true,
      isUndone: false,
    });
  });

  it('says that it may have, if CLIENT PAUSE is denied', async () => {
    expect(await electBeside(({ voters }) => stall(voters, 3500), true)).toEqual({
      code: 1,
      text: expect.stringContaining('cannot tell whether writes were lost in slots'),
      isPromoted: true,
      isUndone: true,
    });
  });

  it('has no doubt without a pause if the votes come in time', async () => {
    expect(await electBeside(() => {}, true)).toMatchObject({ code: 0, isPromoted: true, isUndone: false });
  });

  it.each([
    [
      'a proxy holds the command',
      ({ links }: Scene) => links.map((link) => link.holdUntil(nowMs() + 12_000)),
    ],
    ['the replica is frozen', ({ replica }: Scene) => stall([replica], 12_000)],
  ])('is said to be still possible if %s', async (_, fault) => {
    expect(await electBeside(fault)).toMatchObject({
      code: 1,
      text: expect.stringMatching(
        /has no answer. If \S+ still does, the writes on \S+ since its restart are undone/,
      ),
    });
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

  slowIt('is named with its keys after 30 s', async () => {
    const { code, text } = await moveLate(60_000);
    expect([code, text]).toEqual([0, expect.stringMatching(/may still have its connection.*of 10 keys: \{/)]);
  });

  slowIt('is named at once if CLIENT LIST is denied', async () => {
    const { code, text } = await moveLate(10_000, (target) => deny(target, 'client|list'));
    expect([code, text]).toEqual([0, expect.stringMatching(/denies CLIENT LIST.*of 10 keys: \{/)]);
  });

  slowIt('is not confused with an application that has been idle for longer', async () => {
    const { text } = await moveLate(10_000, async ({ port }) => {
      world().network.connect({ port });
      await world().sleep(5000);
    });
    expect(text).not.toContain('old values');
  });
});

slowDescribe('The last MIGRATE of a source that is cut off and replaced', () => {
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

describe('A move', () => {
  async function moveWithout(version: 'redis-6.0' | 'redis-7.0' | 'valkey-8.1', ...commands: string[]) {
    const { cluster, target, move } = await start({ version });
    for (const node of cluster.all) for (const command of commands) await deny(node, command);
    const { code } = await move([]);
    return [code, await target.call('DBSIZE'), cluster.whyNotWhole];
  }

  slowIt.each(['redis-7.0', 'valkey-8.1'] as const)(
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

  slowIt.each([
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

  slowIt('finds one that is closed', async () => {
    expect(await probe(async () => 0, 1)).toMatchObject({
      ...harmless,
      error: expect.stringContaining('IOERR'),
    });
  });

  slowIt.each([
    ['a pause holds it', (source: Server) => source.call('CLIENT', 'PAUSE', 15_000, 'WRITE')],
    ['MIGRATE is denied', (source: Server) => deny(source, 'migrate')],
  ])('is given up if %s', async (_, prepare) => {
    expect(await probe(prepare)).toEqual({ ...harmless, isSent: false });
  });
});

describe('A command that takes slots and arrives a minute late', () => {
  /** The first take follows the question for the rights to it. */
  const delayTake = (target: Server, arrivalMs: number) =>
    world().network.watch((to, packet) => {
      if (to.localPort === target.port && /\nMULTI\r\n\*1\r\n\$4\r\nEXEC\r/.test(String(packet)))
        to.peer?.holdUntil(arrivalMs);
    });
  const kill = async (child: Child): Promise<void> => {
    await world().sleep(3000);
    child.kill('SIGKILL');
  };

  slowIt('takes none that a later move has given to a third master', async () => {
    const { target, third, move, run } = await start({ version: 'valkey-8.1', nodeTimeoutMs: 15_000 });
    const arrivalMs = nowMs() + 60_000;
    await move([], 1, kill).finally(delayTake(target, arrivalMs));
    const codes = [
      (await run('resume', '--yes')).code,
      (await run('reshard', '--range=0-3', '--to', third.address, '--yes')).code,
    ];
    await world().sleep(arrivalMs + 5000 - nowMs());
    expect([codes, await third.call('DBSIZE')]).toEqual([[0, 0], 80]);
  });

  slowIt.each(['lives', 'dies'])('takes none that were rolled back, if trib %s', async (fate) => {
    const { source, target, cluster, move, run } = await start({
      version: 'redis-6.0',
      nodeTimeoutMs: 15_000,
    });
    const arrivalMs = nowMs() + 60_000;
    const unwatch = delayTake(target, arrivalMs);
    await move([], 1, fate === 'dies' ? kill : undefined).finally(unwatch);
    const { code } = await run('fix', '--roll-back', '--yes');
    await world().sleep(arrivalMs + 5000 - nowMs());
    const owners = [0, 1, 2, 3].flatMap((slot) => cluster.ownersOf(slot).map(({ address }) => address));
    expect([code, new Set(owners), await source.call('DBSIZE')]).toEqual([0, new Set([source.address]), 80]);
  });

  /** Kills a move, connects an application to the target, and rolls back. */
  async function rollBack(fault: (target: Server) => unknown) {
    const { source, target, move, run } = await start({ nodeTimeoutMs: 15_000 });
    await move([], 1, async (child) => child.kill('SIGKILL'));
    const application = world().network.connect({ port: target.port });
    await world().sleep(2000);
    await fault(target);
    const { code } = await run('fix', '--roll-back', '--yes');
    const isConnected = !application.destroyed;
    application.destroy();
    return [code, await source.call('DBSIZE'), isConnected];
  }

  slowIt.each([
    ['works', () => {}],
    ['is denied', (target: Server) => deny(target, 'client')],
    ['takes 8 s', (target: Server) => stallAt(target, 'normal', 8000)],
  ])('costs a roll-back and an idle application nothing if CLIENT LIST %s', async (_, fault) => {
    expect(await rollBack(fault)).toEqual([0, 80, true]);
  });

  it('is not needed by a move that runs, which goes on if its connection is closed', async () => {
    const { target, move } = await start();
    const taker = async () =>
      /id=(\d+).* name=trib-changes-slots/.exec(String(await target.call('CLIENT', 'LIST')))?.[1];
    let killed: unknown;
    const { code } = await move([], 1, async () => {
      await until(async () => (await taker()) !== undefined, 'the first slot');
      killed = await target.call('CLIENT', 'KILL', 'ID', `${await taker()}`);
    });
    expect([code, killed, await target.call('DBSIZE')]).toEqual([0, 1, 80]);
  });

  slowIt('gets no name if the target denies CLIENT, and the move goes on', async () => {
    const { target, move } = await start();
    await deny(target, 'client');
    expect([(await move([])).code, await target.call('DBSIZE')]).toEqual([0, 80]);
  });
});

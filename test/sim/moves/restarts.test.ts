/** Masters that return with old files while no replica replaces them, and the copies of --durable. */

import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sumOf } from '../../../src/core/collections.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { until } from '../../helpers/servers/servers.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

simulated();

it.each([
  [[], 1, /\d+ keys were lost in slots .*restarted.*trib restore FILE \S+ --range/s],
  [['--durable'], 0, /Put back \d+ keys/],
])(
  'A target whose replica is barred restarts beside a deletion, with the flags %j',
  async (flags, exitCode, said) => {
    const { barReplica, source, target, move } = await startWithoutCopies();
    await barReplica();
    const { code, text } = await move(flags, 4, () =>
      Promise.all([source.call('UNLINK', 'b'), target.crash().then(() => target.boot())]),
    );
    expect([code, text, target.role]).toEqual([exitCode, expect.stringMatching(said), 'master']);
    expect((await target.call('DBSIZE')) === 80).toBe(code === 0);
  },
);

it.each([[[]], [['--durable']]])(
  'Deletions that an append only file has kept are no loss, with the flags %j',
  async (flags) => {
    const { target, move } = await startWithoutCopies({ hasAof: true });
    const { text } = await move(flags, 7, async () => {
      await target.send([['ASKING'], ['UNLINK', keyOf(1, 1)]]);
      await target.crash().then(() => target.boot());
    });
    expect([text, await target.call('DBSIZE')]).toEqual([
      expect.not.stringMatching(/\d keys? (was|were) lost/),
      79,
    ]);
  },
);

it('A move reports a source that returns without its keys', async () => {
  const { source, move } = await startWithoutCopies();
  const { code, text } = await move([], 2, async () => {
    await source.crash();
    await source.boot({ without: 'data' });
  });
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(
      /keys were lost in slots 0-5460: \S+ which had 80 keys .* has restarted without data/,
    ),
  ]);
});

it('A move mentions a source that returns with its keys, but without later writes of clients', async () => {
  const { source, move } = await start();
  const { code, text } = await move([], 1, async () => {
    await source.call('SET', keyOf(5000, 0), 'unsaved');
    await source.crash().then(() => source.boot());
  });
  expect([code, text.split(`${source.address} has restarted meanwhile`).length]).toEqual([0, 2]);
});

/** The move takes the last slots of its source, and the target restarts without the moved keys. */
async function loseKeysOfLastSlots() {
  const started = await startWithoutCopies();
  const { barReplica, cluster, source, target, move } = started;
  await barReplica();
  await source.call('CLUSTER', 'DELSLOTSRANGE', 4, 5460);
  await target.send([
    ['CLUSTER', 'DELSLOTSRANGE', 4, 5460],
    ['CLUSTER', 'ADDSLOTSRANGE', 4, 5460],
    ['CLUSTER', 'BUMPEPOCH'],
  ]);
  await cluster.untilQuiet();
  return { ...started, ...(await move([], 4, () => target.crash().then(() => target.boot()))) };
}

it('A move stops after a loss before it empties its source', async () => {
  const { code, text, source } = await loseKeysOfLastSlots();
  expect([code, text, source.role]).toEqual([
    1,
    expect.stringMatching(/would overwrite the files.*keys were lost/s),
    'master',
  ]);
});

it('The run that finishes a move repeats its loss', async () => {
  const { run, stateDir } = await loseKeysOfLastSlots();
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([0, expect.stringMatching(/An earlier run has reported.*\d+ keys were lost/)]);
  expect(text).not.toContain('No sign of a loss');
  expect(readdirSync(stateDir)).toEqual([]);
});

it('A move reports the earlier keys that its target has lost in a restart', async () => {
  const { barReplica, target, move } = await start();
  await barReplica();
  for (let index = 0; index < 10; index++) await target.call('SET', keyOf(6000, index), index);
  const { code, text } = await move(['--durable'], 4, () => target.crash().then(() => target.boot()));
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/in slots 5461-10922: \S+ which had 10 keys .* 10 keys are missing/),
  ]);
});

it('A move reports what its source has lost in other slots', async () => {
  const { source, move } = await start();
  for (let index = 0; index < 50; index++) await source.call('SET', keyOf(5000, index), index);
  const { code, text } = await move([], 1, () => source.crash().then(() => source.boot()));
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/had 130 keys.* 50 keys are missing.*--range 0-5460/s),
  ]);
});

it('A target that restarts before its turn is replaced by its replica', async () => {
  const { cluster, source, target, third, disturb } = await start();
  await source.call('SET', keyOf(5460, 0), 0);
  await Promise.all([target.call('SET', keyOf(6000, 0), 0), third.call('SET', keyOf(12_000, 0), 0)]);
  const { code } = await disturb(['drain', source.address], 1, async () => {
    const later = String(await target.call('CLUSTER', 'NODES')).includes('-<-') ? third : target;
    await later.crash();
    await currentWorld()?.sleep(500);
    await later.boot();
  });
  const masters = cluster.all.filter(({ role }) => role === 'master');
  const sizes = await Promise.all(masters.map((master) => master.call('DBSIZE')));
  expect([code, sumOf(sizes, Number)]).toEqual([0, 83]);
});

it('After a restart of both masters, the move and resume advise the fix that brings the keys back', async () => {
  const { barReplica, source, target, move, run } = await startWithoutCopies();
  await barReplica();
  const advised = { code: 1, text: expect.stringContaining('trib fix') };
  const restart = () => Promise.all([source, target].map((node) => node.crash().then(() => node.boot())));
  expect(await move([], 7, restart)).toEqual(advised);
  expect(await run('resume', '--yes')).toEqual(advised);
  expect((await run('check')).text).not.toMatch(/What to do.*trib resume/s);
  expect(await run('fix', '--yes')).toEqual({
    code: 1,
    text: expect.stringMatching(/only copies.*old copies/s),
  });
  expect(await run('fix', '--search-multiple-owners', '--yes')).toMatchObject({ code: 0 });
  expect(await target.call('DBSIZE')).toBe(80);
});

it('resume removes a master whose replica has died during its drain', async () => {
  const { cluster, source, disturb, run } = await start();
  await disturb(['del-node', source.address, '--drain'], 1, async (child) => {
    child.kill('SIGKILL');
    await cluster.replicasOf(source)[0]?.crash();
  });
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  expect(String(await source.call('CLUSTER', 'INFO'))).toContain('cluster_known_nodes:1');
});

it('resume does not wait for a dead node that has been removed since', async () => {
  const { cluster, third, move, run } = await start();
  const replica = cluster.replicasOf(third)[0] as Server;
  await move([], 2, async (child) => child.kill('SIGKILL'));
  const id = String(await replica.call('CLUSTER', 'MYID'));
  await replica.crash();
  await Promise.all(
    cluster.all.filter((node) => node !== replica).map((node) => node.call('CLUSTER', 'FORGET', id)),
  );
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
});

it('check advises resume for the open slots of a move that was killed', async () => {
  const { move, run } = await start();
  await move([], 2, async (child) => child.kill('SIGKILL'));
  expect((await run('check')).text).toMatch(/Finish the move, and check its keys.\s+trib resume/);
});

it('fix leaves the other slots of a killed move to resume', async () => {
  const { target, move, run } = await start({ range: '0-3000' });
  await move([], 1, async (child) => child.kill('SIGKILL'));
  expect(await run('fix', '--yes')).toMatchObject({ code: 0 });
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  expect(target.slots[0]).toEqual({ first: 0, last: 3000 });
});

it('resume waits for a target that has only just returned', async () => {
  const { target, move, run } = await start({ hasAof: true });
  await move([], 4, async (child) => {
    child.kill('SIGKILL');
    await target.crash();
  });
  await target.boot();
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  expect(await target.call('DBSIZE')).toBe(80);
});

it('The copy of a key that a client has created anew is left in a file', async () => {
  const { barReplica, source, target, move } = await start();
  await barReplica();
  const key = keyOf(1, 1);
  const { code, text } = await move(['--durable'], 7, async () => {
    source.pause();
    await target.crash().then(() => target.boot());
    await until(
      () =>
        target.call('SET', key, 'new').then(
          () => true,
          () => false,
        ),
      'a target that serves',
    );
    source.resume();
  });
  expect([code, await target.call('GET', key)]).toEqual([1, 'new']);
  await expectDone(
    'restore',
    /\S+\.rdb(?=: load)/.exec(text)?.[0] ?? text,
    source.address,
    '--replace',
    '--yes',
  );
  expect(await target.call('GET', key)).toBe('1');
});

it('A target has its slots after a power failure right after the move', async () => {
  const { target, move } = await start();
  await move([]);
  target.cutPower();
  await target.boot();
  expect(target.slots[0]).toEqual({ first: 0, last: 3 });
});

it('The copies are private, and deleted at the end', async () => {
  const { move, stateDir } = await start();
  const folder = join(stateDir, 'moves');
  let modes: number[] = [];
  const { code } = await move(['--durable'], 4, async () => {
    modes = readdirSync(folder).map((name) => statSync(join(folder, name)).mode & 0o777);
  });
  expect([code, modes, existsSync(folder)]).toEqual([0, [0o600, 0o600], false]);
});

it('No key moves if its copy cannot be written', async () => {
  const { source, move, stateDir } = await start();
  mkdirSync(stateDir, { recursive: true });
  writeFileSync(join(stateDir, 'moves'), '');
  const { code, text } = await move(['--durable']);
  expect([code, text, await source.call('DBSIZE')]).toEqual([
    1,
    expect.stringContaining('Cannot write to'),
    80,
  ]);
});

it('A target with neither a replica nor persistence is refused', async () => {
  const { cluster, target, move } = await start();
  await target.call('CONFIG', 'SET', 'save', '');
  await cluster.replicasOf(target)[0]?.crash();
  expect(await move(['--durable'])).toEqual({
    code: 5,
    text: expect.stringContaining('neither a running replica nor persistence'),
  });
});

it.each([
  [[], 1, /79 keys were lost in slots 0-3/],
  [['--durable'], 1, /Put back 79 keys/],
])(
  'A key written between a restart and a failover proves nothing about the others, with the flags %j',
  async (flags, exitCode, said) => {
    const { cluster, target, run } = await startWithoutCopies();
    const world = currentWorld() as World;
    const [replica] = cluster.replicasOf(target) as [Server];
    const child = startTrib(world, [
      'reshard',
      target.address,
      '--range=0-3',
      '--to',
      target.address,
      '--yes',
      ...(flags.length === 0 ? ['--no-durable'] : []),
      ...flags,
    ]);
    let [last, restarting] = ['', Promise.resolve()];
    const unwatch = world.network.watch((to, packet) => {
      if (to.localPort !== target.port) return;
      last = /.*RESTORE-ASKING\r\n\$\d+\r\n(\S+)/s.exec(String(packet))?.[1] ?? last;
      // All slots have moved, and trib is about to have them saved.
      if (!packet.includes('\nappendfsync\r') || target.parts.databases[0]?.size !== 80) return;
      child.kill();
      restarting = target.crash().then(() => target.boot());
    });
    await child.exited.finally(unwatch);
    await restarting;
    await cluster.untilWell();
    await until(async () => (await replica.call('DBSIZE')) === 0, 'the synchronization');
    await target.call('SET', last, 'anew');
    await until(async () => (await replica.call('DBSIZE')) === 1, 'the write');
    await replica.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await cluster.untilWell();
    expect(await run('resume', '--yes')).toEqual({ code: exitCode, text: expect.stringMatching(said) });
  },
);

it('A slot that a failover has closed to clients may have been open to them after a restart', async () => {
  const { cluster, source, target, move, run } = await startWithoutCopies();
  const [replica] = cluster.replicasOf(target) as [Server];
  await move([], 4, async (trib) => trib.kill());
  await until(async () => (await target.call('DBSIZE')) === 40, 'the last batch');
  const keys = Array.from({ length: 80 }, (_, index) => keyOf(index % 4, index));
  const moved = keys.filter((key) => target.parts.databases[0]?.peek(key) !== undefined);
  const anew = moved.filter((key) => !target.core.state.myself.slots.has(keySlot(key))).slice(1);
  await target.call('CLUSTER', 'SAVECONFIG');
  await target.crash().then(() => target.boot());
  await until(async () => String(await target.call('CLUSTER', 'INFO')).includes('state:ok'), 'the target');
  await until(async () => (await replica.call('DBSIZE')) === 0, 'the synchronization');
  for (const key of anew) await target.send([['ASKING'], ['SET', key, 'anew']]);
  await until(async () => (await replica.call('DBSIZE')) === anew.length, 'the writes');
  await replica.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
  await until(() => target.role === 'replica', 'the failover');
  // A Redis source sends no client to the successor.
  for (const slot of new Set(anew.map((key) => keySlot(key)))) {
    await replica.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id);
    await source.call('CLUSTER', 'SETSLOT', slot, 'STABLE');
  }
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([1, expect.stringContaining('or created lost ones anew')]);
  expect(text).toMatch(new RegExp(`\\b${moved.length - anew.length} keys? (was|were) lost`));
});

it('resume does not empty a source after another of its targets has lost keys', async () => {
  const { cluster, source, target, third, run } = await startWithoutCopies();
  const world = currentWorld() as World;
  for (let index = 0; index < 400; index++) await source.call('SET', keyOf(5460, index), index);
  const child = startTrib(world, [
    'drain',
    third.address,
    source.address,
    '--rate=100',
    '--yes',
    '--no-durable',
  ]);
  const done = (): Server | undefined =>
    [target, third].find(({ core }) => core.state.myself.slots.has(0) && core.state.myself.slots.size > 8190);
  await until(() => done() !== undefined, 'the first target');
  child.kill();
  const first = done() as Server;
  const [replica] = cluster.replicasOf(first) as [Server];
  await first.crash().then(() => first.boot());
  await until(async () => (await replica.call('DBSIZE')) === 0, 'the synchronization');
  const { code, text } = await run('resume', '--yes');
  expect([code, text]).toEqual([1, expect.stringContaining('80 keys were lost')]);
  expect(source.core.state.myself.slots.size).toBeGreaterThan(0);
});

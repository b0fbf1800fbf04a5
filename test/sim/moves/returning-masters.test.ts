/** A master of a move fails or returns at an awkward moment. Each test asserts that it has reached that moment. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { nowMs, suspend, type whenArrives, whenSent, world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

type Condition = Parameters<typeof whenArrives>[0];

const keysOf = async (node: Server) => Number(await node.call('DBSIZE'));
const receives =
  (node: Server, word: string): Condition =>
  (to, packet) =>
    to.localPort === node.port && packet.includes(`\n${word}\r`);
const kill = (trib: Child) => trib.kill();
const barElection = (replica: Server, value: 'yes' | 'no') =>
  replica.call('CONFIG', 'SET', 'cluster-replica-no-failover', value);

async function restart(node: Server): Promise<void> {
  await node.crash();
  await node.boot();
}

/** Sets a MIGRATING mark that SETSLOT would refuse by now. */
function leaveMark({ core: { state } }: Server, slot: number, towards: Server): void {
  state.migrating.set(slot, state.node(towards.id) ?? expect.unreachable());
}

/** With `count: 8`, the target is a master without slots. */
async function setUp(settings: Parameters<typeof start>[0] = {}) {
  const { cluster, source, third, run, stateDir } = await start({ nodeTimeoutMs: 2000, ...settings });
  const target = cluster.all[settings.count === 8 ? 3 : 1] as Server;
  const flags = [
    '--range=0-3',
    '--to',
    target.address,
    '--yes',
    ...(settings.keepsCopies === false ? ['--no-durable'] : []),
  ];
  /** Moves slots 0 to 3, and causes the fault once the condition holds. Fails if it never does. */
  const moveWithFault = async (holds: Condition, fault: (trib: Child) => unknown) => {
    const trib = startTrib(world(), ['reshard', third.address, ...flags]);
    let striking: Promise<unknown> | undefined;
    const unwatch = world().network.watch((to, packet) => {
      if (striking !== undefined || !holds(to, packet)) return;
      striking = Promise.resolve(fault(trib));
      striking.catch(() => trib.kill());
    });
    const [{ code, stdout, stderr }, endMs] = [await trib.exited.finally(unwatch), nowMs()];
    expect(striking, `The move has ended before the fault:\n${stdout}${stderr}`).toBeDefined();
    await striking;
    return { code, text: stdout + stderr, endMs };
  };
  const heir = cluster.replicasOf(target)[0] as Server;
  return { cluster, source, target, heir, third, run, stateDir, flags, moveWithFault };
}

describe('A source', () => {
  it('that returns during the election is not waited for', async () => {
    const { cluster, source, target, third, moveWithFault } = await setUp({
      hasAof: true,
      nodeTimeoutMs: 5000,
    });
    const replica = cluster.replicasOf(source)[0] as Server;
    const { id } = source;
    const isMarked = () => third.core.state.node(id)?.failed === true;
    let electedMs = 0;
    const { code, text, endMs } = await moveWithFault(receives(source, 'MIGRATE'), async () => {
      await source.crash();
      await barElection(replica, 'yes');
      await until(isMarked, 'the FAIL flag');
      await source.boot();
      await world().sleep(3000);
      expect([source.role, isMarked()]).toEqual(['master', true]);
      await barElection(replica, 'no');
      await until(() => replica.role === 'master', 'the election');
      electedMs = nowMs();
    });
    expect([code, await keysOf(target)], text).toEqual([0, 80]);
    expect(endMs - electedMs, text).toBeLessThan(20_000);
  });

  it('with an old mark of a moved slot is no sign of a loss', async () => {
    const { cluster, source, target, run, flags } = await setUp();
    expect(await run('reshard', ...flags)).toMatchObject({ code: 0 });
    leaveMark(source, 0, target);
    expect(cluster.whyNotWhole).toBe(`${source.address} has open slots`);
    const { code, text } = await run('fix', '--yes');
    expect([code, cluster.whyNotWhole], text).toEqual([0, undefined]);
    expect(text).not.toContain('cannot tell');
  });

  it('has its old copies deleted also in a slot that it still marks as migrating', async () => {
    const { cluster, source, target, run, moveWithFault } = await setUp();
    await moveWithFault(receives(target, 'BGSAVE'), kill);
    await restart(source);
    await cluster.untilQuiet();
    leaveMark(source, 0, target);
    expect([await keysOf(source), await target.call('DEL', keyOf(0, 0))]).toEqual([80, 1]);
    const { code, text } = await run('resume', '--yes');
    expect([code, await keysOf(source), await keysOf(target)], text).toEqual([0, 0, 79]);
  });

  it('that loses keys in a restart puts no slot in doubt that had moved before', async () => {
    const { source, target, run, moveWithFault } = await setUp({ version: 'valkey-9.1' });
    await source.call('SET', keyOf(100, 0), 'unsaved');
    const moved = await moveWithFault(receives(target, 'BGSAVE'), (trib) =>
      Promise.all([suspend(trib, 500), restart(source)]),
    );
    expect(await keysOf(source)).toBe(80);
    expect(moved.text).toContain('slots 4-5460');
    const { text } = await run('resume', '--yes');
    expect([await keysOf(source), await keysOf(target)], text).toEqual([0, 80]);
  });
});

describe('An open slot that names a replica which was the master for a moment', () => {
  it.each(['resume', 'reshard'])('is finished by %s', async (command) => {
    const { cluster, source, target, heir, run, flags, moveWithFault } = await setUp();
    await moveWithFault(receives(source, 'MIGRATE'), kill);
    await world().sleep(1000);
    const open = [...source.core.state.migrating.keys()];
    expect(open).not.toEqual([]);
    for (const slot of open) leaveMark(source, slot, heir);
    const { code, text } = await run(command, ...(command === 'resume' ? ['--yes'] : flags));
    expect([code, await keysOf(target), cluster.whyNotWhole], text).toEqual([0, 80, undefined]);
  });
});

describe('A target', () => {
  it('that restarts right before an atomic migration gets none until the journal has its new run', async () => {
    const { source, target, stateDir, moveWithFault } = await setUp({
      keepsCopies: false,
      version: 'valkey-9.1',
      hasAof: true,
    });
    const readJournal = (): string =>
      readdirSync(stateDir, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
        .join();
    const askRunId = async () => /run_id:(\w+)/.exec(String(await target.call('INFO', 'server')))?.[1];
    const firstRunId = await askRunId();
    const atMigration = whenSent(source, /\nMIGRATESLOTS\r/, readJournal);
    // The error counters are the last thing that trib reads there before it starts a migration.
    const isAboutToStart: Condition = (to, packet) =>
      receives(target, 'errorstats')(to, packet) &&
      existsSync(stateDir) &&
      readJournal().includes('"fromOffset"');
    const { code, text } = await moveWithFault(isAboutToStart, (trib) =>
      Promise.all([suspend(trib, 3000), restart(target)]),
    );
    expect([code, await keysOf(target)], text).toEqual([0, 80]);
    expect(await atMigration).toContain(firstRunId);
    expect(await atMigration).toContain(await askRunId());
  });

  it('that does not know of its successor is no success', async () => {
    const { cluster, target, heir, moveWithFault } = await setUp({ version: 'valkey-9.1' });
    const { code, text } = await moveWithFault(receives(target, 'BGSAVE'), (trib) => {
      cluster.isolate(target);
      return Promise.all([suspend(trib, 500), heir.call('CLUSTER', 'FAILOVER', 'TAKEOVER')]);
    });
    expect(cluster.ownersOf(0).map(({ port }) => port)).toEqual([target.port, heir.port]);
    expect([code, text]).toEqual([1, expect.stringContaining('replaced by its replica, which may lack')]);
  });

  it('that wins its shard back with an unannounced epoch has its lost keys counted', async () => {
    const { cluster, target, heir, run, moveWithFault } = await setUp({ version: 'redis-6.0' });
    await moveWithFault(receives(target, 'BGSAVE'), (trib) => {
      trib.kill();
      const { state } = target.core;
      state.currentEpoch += 2;
      state.myself.configEpoch = state.currentEpoch;
      target.parts.cluster?.saveConfig();
      return target.crash();
    });
    await until(() => heir.role === 'master', 'the election');
    await target.boot();
    await until(() => heir.role === 'replica', 'the end of the successor');
    await cluster.untilQuiet();
    expect([await keysOf(target), await keysOf(heir)]).toEqual([0, 0]);
    const { code, text } = await run('resume', '--yes');
    expect([code, text]).toEqual([1, expect.stringContaining('80 keys')]);
  });

  it('that has got its lost keys back from a repair raises no alarm', async () => {
    const { cluster, source, target, run, moveWithFault } = await setUp();
    const keys = Array.from({ length: 80 }, (_, index) => keyOf(index % 4, index));
    const payloads = await source.send(keys.map((key) => ['DUMP', key]));
    await moveWithFault(receives(target, 'BGSAVE'), (trib) => {
      trib.kill();
      return restart(target);
    });
    await cluster.untilQuiet();
    expect(await keysOf(target)).toBe(0);
    // This is what the MIGRATE of a repair sends.
    await target.send(keys.map((key, index) => ['RESTORE-ASKING', key, 0, payloads[index] as Buffer]));
    const { code, text } = await run('resume', '--yes');
    expect([code, await keysOf(target)], text).toEqual([0, 80]);
  });
});

describe('A target without slots', () => {
  const hasKeys = (node: Server) => () => node.parts.databases.some(({ size }) => size > 0);

  it('refuses clients after a restart, so that its replica can be elected safely', async () => {
    const { target } = await setUp({ count: 8, version: 'valkey-9.1' });
    await restart(target);
    await world().sleep(1000);
    expect([target.role, slotCount(target), target.core.state.ok]).toEqual(['master', 0, false]);
    await until(() => target.core.state.ok, 'the end of the delay');
  });

  it('is not waited for if it thaws beside its successor', async () => {
    const { target, heir, moveWithFault } = await setUp({ count: 8, version: 'redis-6.0' });
    let thawedMs = 0;
    const { code, text, endMs } = await moveWithFault(hasKeys(heir), async () => {
      target.pause();
      await until(() => slotCount(heir) > 0, 'a slot on the successor', 120_000);
      expect([slotCount(target), target.core.state.importing.size > 0]).toEqual([0, true]);
      target.resume();
      thawedMs = nowMs();
    });
    expect([code, await keysOf(heir)], text).toEqual([0, 80]);
    expect(endMs).toBeGreaterThan(thawedMs);
    expect(endMs - thawedMs, text).toBeLessThan(20_000);
  });

  it('is replaced on the advice of resume if its replica has missed its first slot', async () => {
    const { cluster, source, target, heir, third, run, moveWithFault } = await setUp({
      count: 8,
      version: 'redis-6.0',
    });
    const { id } = target;
    const { machine } = heir.parts.cluster ?? expect.unreachable();
    const { received } = machine;
    machine.received = (link, message) => {
      if (message.header.sender !== id) received.call(machine, link, message);
    };
    const knowsSlot = (node: Server) => node.core.state.node(id)?.slots.size !== 0;
    await moveWithFault(
      () => [source, third].every(knowsSlot),
      (trib) => {
        trib.kill();
        return target.crash();
      },
    );
    await world().sleep(3 * cluster.nodeTimeoutMs);
    expect([heir.role, knowsSlot(heir), third.core.state.ok]).toEqual(['replica', false, false]);

    const beginMs = nowMs();
    const advised = await run('resume', '--yes');
    expect(advised.text).toMatch(/Promote \S+: `trib fix \S+ --fix-with-unreachable-masters`/);
    expect(nowMs() - beginMs).toBeLessThan(20_000);
    const fixed = await run('fix', '--fix-with-unreachable-masters', '--yes');
    expect([fixed.code, await cluster.untilWell()], fixed.text).toEqual([0, undefined]);
    const { code, text } = await run('resume', '--yes');
    expect([code, await keysOf(heir)], text).toEqual([0, 80]);
  });
});

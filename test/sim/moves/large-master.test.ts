/** Moves from a master whose keys take long to delete or to send. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { slowIt } from '../../tiers/slow.ts';
import type { Settings } from '../servers/cluster.ts';
import { deletesFor, reportsMemory } from '../servers/large-data.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';
import { atRequest, strike } from './strikes.ts';

/** Slots 100 to 399 have one key each, beside the four slots of 20. */
async function startValkey(bytesOfKey: number, settings: Partial<Settings> = {}) {
  const scene = await startWithoutCopies({ version: 'valkey-9.1', nodeTimeoutMs: 2000, ...settings });
  const { source, target, run } = scene;
  await source.send(Array.from({ length: 300 }, (_, index) => ['SET', keyOf(100 + index, 0), '1']));
  reportsMemory(source, 380 * bytesOfKey);
  const reshard = (range: string, ...flags: string[]) =>
    run('reshard', '--range', range, '--to', target.address, '--yes', ...flags);
  return { ...scene, reshard };
}

describe('On a large master', () => {
  simulated();

  it('atomic migrations begin small, and then block the source for about 200 ms', async () => {
    const { source, target, reshard } = await startValkey(3e6);
    const blocks = deletesFor(source, 12);
    expect(await reshard('100-399')).toMatchObject({ code: 0 });
    expect(blocks[0]).toBeLessThan(500);
    for (const ms of blocks.slice(1, -1)) expect(Math.abs(ms - 200)).toBeLessThan(50);
    expect([source.role, await target.call('DBSIZE')]).toEqual(['master', 300]);
  });

  it.each([
    ['twice their size while the source has clients', true, 2],
    ['eight times their size while it has none', false, 8],
  ])('atomic migrations grow to at most %s', async (_, hasClients, factor) => {
    const { source, reshard } = await startValkey(10e6);
    const blocks = deletesFor(source, 0.25);
    const client = hasClients
      ? world().scheduler.every(5, () => void source.call('GET', keyOf(0, 0)))
      : undefined;
    expect(await reshard('100-399').finally(() => client?.cancel())).toMatchObject({ code: 0 });
    // Sizes are rounded to whole keys.
    expect((blocks[1] ?? 0) / (blocks[0] ?? 0) / factor).toBeCloseTo(1, 0);
  });

  slowIt(
    'a slot that would block for half the node timeout moves with MIGRATE, and the others atomically',
    async () => {
      const { source, target, reshard } = await startValkey(60e6);
      const blocks = deletesFor(source, 60);
      const { code, text } = await reshard('0,100-101');
      expect([code, text]).toEqual([
        0,
        expect.stringContaining('Slot 0 has 20 keys, so it moves with MIGRATE'),
      ]);
      expect([blocks, await target.call('DBSIZE')]).toEqual([[120], 22]);
    },
  );

  slowIt('such a slot also moves with MIGRATE if many of its keys have expired', async () => {
    const config = { 'enable-debug-command': 'yes' };
    const { source, reshard } = await startValkey(60e6, { nodeTimeoutMs: 500, config });
    await source.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await source.send(Array.from({ length: 10 }, (_, index) => ['PEXPIRE', keyOf(0, index), 1]));
    await world().sleep(2);
    expect((await reshard('0', '--dry-run')).text).toContain('Slot 0 has 20 keys, so it moves with MIGRATE');
  });

  slowIt('the plan warns of such a slot if MIGRATE must not or cannot carry it', async () => {
    const { source, reshard } = await startValkey(60e6, { nodeTimeoutMs: 500 });
    expect((await reshard('0', '--engine=atomic', '--dry-run')).text).toMatch(
      /can cause a failover.*set-timeout/,
    );
    await source.call('SETRANGE', keyOf(0, 0), 9_000_000, 'x');
    expect((await reshard('0', '--dry-run')).text).toContain(`MIGRATE cannot carry its key "${keyOf(0, 0)}"`);
  });

  slowIt.each([
    ['returns, the move succeeds', 25_000, true],
    ['stays so, the ending counts what the target owns', 600_000, false],
  ])('if a source is silent after the hand-over and %s', async (_, silentMs, ok) => {
    const { cluster, source, reshard } = await startValkey(1000, { nodeTimeoutMs: 15_000 });
    await cluster.replicasOf(source)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    const blocks = deletesFor(source, silentMs / 80);
    const { code, text } = await reshard('0-3');
    expect([code === 0, blocks], text).toEqual([ok, [silentMs]]);
    expect(text).toContain(ok ? 'No sign of a loss' : '80 sent');
  });

  slowIt('a move outlasts any number of broken connections while it makes progress', async () => {
    const { source, target, reshard } = await startValkey(3e6);
    deletesFor(source, 6);
    let starts = 0;
    onTestFinished(
      world().network.watch((to, packet) => {
        if (packet.includes('\nMIGRATESLOTS\r') && ++starts % 2 === 0) to.peer?.reset();
      }),
    );
    const { code, text } = await reshard('100-399');
    expect([code, await target.call('DBSIZE')], text).toEqual([0, 300]);
    expect(starts).toBeGreaterThanOrEqual(8);
  });

  slowIt('a MIGRATE that replaces a large key gets the time for it', async () => {
    const { source, target, run } = await startWithoutCopies({ nodeTimeoutMs: 2000 });
    await source.call('SETRANGE', keyOf(9, 0), 10_000_000, 'x');
    const timeouts: number[] = [];
    onTestFinished(
      world().network.watch((to, packet) => {
        const words = to.localPort === source.port ? String(packet).split(/\r\n(?:\$\d+\r\n)?/) : [];
        if (words.includes('MIGRATE') && words.includes(keyOf(9, 0)))
          timeouts.push(Number(words[words.indexOf('MIGRATE') + 5]));
      }),
    );
    await target.call('CLUSTER', 'SETSLOT', 9, 'IMPORTING', source.id);
    await source.call('CLUSTER', 'SETSLOT', 9, 'MIGRATING', target.id);
    await target.send([['ASKING'], ['SETRANGE', keyOf(9, 0), 10_000_000, 'x']]);
    const replaced = strike(atRequest(source, 'REPLACE'), () => {});
    expect(await run('fix', '--yes')).toMatchObject({ code: 0 });
    await replaced();
    expect(timeouts.map((ms) => ms >= 1250)).toEqual([true, true]);
  });

  it('the plan states its keys and bytes, and its duration if that is above ten seconds', async () => {
    const { reshard } = await startValkey(1000);
    expect((await reshard('0-3', '--dry-run')).text).toMatch(/The plan moves 80 keys \(about [\d.]+ kB\)\./);
    const slow = ['100-399', '--dry-run', '--rate=1'] as const;
    expect((await reshard(...slow)).text).toMatch(/The plan moves 300 keys \(.*\) in roughly 5 min\./);
    const { cost } = JSON.parse((await reshard(...slow, '--json')).text);
    expect(cost).toEqual({
      of: 'move',
      keys: 300,
      bytes: expect.any(Number),
      durationMs: 300_000,
      isPaced: true,
    });
  });
});

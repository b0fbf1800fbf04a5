/** Tests moves to a master of Valkey 9 that evicts keys. Its replica must lose the same keys. */
import { expect, it, onTestFinished } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';

const tags = slotTags();
const cached = (slot: number, length: number): string[][] =>
  Array.from({ length }, (_, at) => ['SET', `{${tags[slot]}}${at}`, 'x'.repeat(1000), 'EX', '9999']);

describeOn(['valkey-9'], (engine) => {
  /** The source has 3 MB in slot 0. The target has 20 MB of its own, and `spareBytes` below its limit. */
  async function start(spareBytes: number, replicas = 1, policy = 'volatile-lru') {
    const live = await startCluster(3 * (1 + replicas), { engine, replicas });
    onTestFinished(() => live.stop());
    const all = await Promise.all(live.ports.map((port) => RawConnection.open(port)));
    onTestFinished(() => {
      for (const connection of all) connection.close();
    });
    const [source, target] = all as [RawConnection, RawConnection];
    const fieldOf = async (node: RawConnection, name: string): Promise<number> =>
      Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(await node.text('INFO'))?.[1]);
    await source.pipeline(cached(0, 3000));
    await target.pipeline(cached(6000, 20_000));
    const limit = String((await fieldOf(target, 'used_memory')) + spareBytes);
    await target.text('CONFIG', 'SET', 'maxmemory-policy', policy, 'maxmemory', limit);
    const masterPorts = await Promise.all(all.map((node) => fieldOf(node, 'master_port')));
    const replica = all[masterPorts.indexOf(live.ports[1] ?? 0)];
    const words = ['reshard', live.seed, '--range', '0', '--to', live.addresses[1] ?? '', '--allow-eviction'];
    // With copies, the slots would move with MIGRATE anyway.
    const move = (...flags: string[]) => expectDone(...words, '--no-durable', '--yes', ...flags);
    return { target, replica, move, evicted: () => fieldOf(target, 'evicted_keys') };
  }

  it('A target that will evict gets its keys with MIGRATE, and its replica stays equal', async () => {
    const { target, replica, move, evicted } = await start(1_000_000);
    const output = await move();
    expect(await evicted()).toBeGreaterThan(0);
    await target.text('CONFIG', 'SET', 'maxmemory', '0');
    await target.text('SET', `{${tags[6000]}}last`, '1');
    expect(await target.text('WAIT', '1', '30000')).toBe('1');
    expect(await replica?.text('DBSIZE')).toBe(await target.text('DBSIZE'));
    expect(output).toContain('so the slots move with MIGRATE');
  });

  it('--engine atomic warns of the replica of such a target', async () => {
    const { move } = await start(1_000_000);
    expect(await move('--engine', 'atomic', '--dry-run')).toMatch(/\[WARNING\] .*its replicas would keep/);
  });

  it.each([
    ['has room', 100_000_000, 1, 'volatile-lru'],
    ['has no replica', 1_000_000, 0, 'volatile-lru'],
    ['does not evict', 1_000_000, 1, 'noeviction'],
  ])('trib says nothing of replicas if the target %s', async (_name, spareBytes, replicas, policy) => {
    const { move } = await start(spareBytes, replicas, policy);
    expect(await move('--dry-run')).not.toContain('replicas would keep');
  });
});

import { describe, expect, it } from 'vitest';
import { start, useSetUp } from './sentinel.shared.ts';

/** On a busy machine, Sentinels that were late distrust their clock for 30 seconds (TILT). */
const patienceMs = 60_000;

useSetUp();

describe('startSentinel', () => {
  it('a replica takes over from a killed master, which then returns as a replica', async () => {
    const { group, redis } = await start({ replicas: 2, config: { requirepass: 'secret' } });
    const first = group.master;
    await redis.set('a', 1);
    await group.ready();
    await first.kill();
    expect(await redis.get('a')).toBe('1');
    await group.ready();
    expect(group.events).toContainEqual({ type: 'promoted', node: group.master });
    expect([group.master !== first, group.replicas.length]).toEqual([true, 1]);
    await group.heal();
    expect([first.role, group.replicas.length]).toEqual(['replica', 2]);
  });

  it('a master that is cut off loses its role, and follows the new one afterwards', async () => {
    const { group } = await start({ replicas: 1 });
    const first = group.master;
    group.partition(first);
    await expect.poll(() => group.replicas, { timeout: patienceMs }).toEqual([]);
    await first.call('SET', 'lost', 'x');
    await group.heal();
    expect([group.master !== first, first.role]).toEqual([true, 'replica']);
    expect(await group.master.call('EXISTS', 'lost')).toBe(0);
  });

  it('a minority of the Sentinels cannot promote a replica', async () => {
    const { group } = await start();
    const [one, two, last] = group.sentinels;
    await one?.kill();
    await two?.kill();
    await group.master.kill();
    const isDown = async (): Promise<string> => String(await last?.call('SENTINEL', 'MASTER', group.name));
    await expect.poll(isDown, { timeout: patienceMs }).toContain('s_down');
    expect(() => group.master).toThrow(/not named a running master/);
    await group.heal();
    expect(group.master.isRunning).toBe(true);
  });
});

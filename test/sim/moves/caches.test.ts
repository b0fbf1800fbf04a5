/** Atomic migrations that run out of memory on Valkey, and runs that end with a doubt. */
import { describe, expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';
import { endOfSteps, strike } from './strikes.ts';

simulated();

const usedBy = async (node: Server) => Number(/used_memory:(\d+)/.exec(String(await node.call('INFO')))?.[1]);

describe('An atomic migration to a Valkey master with too little memory', () => {
  /** The target has no replica, for whose sake trib would use MIGRATE anyway. */
  async function startSmall() {
    const scene = await startWithoutCopies({
      version: 'valkey-9.1',
      config: { 'repl-backlog-size': '64kb' },
    });
    const { cluster, source, target, run } = scene;
    await run('del-node', `${cluster.replicasOf(target)[0]?.address}`);
    await source.send(
      Array.from({ length: 3000 }, (_, index) => ['SET', keyOf(index % 4, index), 'x'.repeat(1000)]),
    );
    await source.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
    const limit = (await usedBy(target)) + 2_000_000;
    const shrink = (policy = 'allkeys-lru') =>
      target.call('CONFIG', 'SET', 'maxmemory-policy', policy, 'maxmemory', limit);
    const move = async (...flags: string[]) => {
      const ran = await run('reshard', '--range=0-3', '--to', target.address, '--yes', ...flags);
      return { ...ran, isMoved: cluster.ownersOf(3).includes(target) };
    };
    return { ...scene, shrink, move };
  }

  it('is left to MIGRATE if the preflight foresees that', async () => {
    const { shrink, move } = await startSmall();
    await shrink();
    const text = expect.stringContaining('could run out of memory, so the slots move with MIGRATE');
    expect(await move('--allow-eviction')).toEqual({ code: 0, text, isMoved: true });
  });

  it('is not left to MIGRATE if the target can evict enough of its own keys', async () => {
    const { target, move } = await startSmall();
    await target.send(
      Array.from({ length: 1000 }, (_, index) => ['SET', keyOf(6000, index), 'x'.repeat(5000)]),
    );
    await target.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru', 'maxmemory', await usedBy(target));
    expect(await move('--allow-eviction')).toEqual({
      code: 0,
      text: expect.not.stringContaining('MIGRATE'),
      isMoved: true,
    });
  });

  it('needs --allow-eviction for --engine atomic into a full cache with a replica', async () => {
    const { cluster, target, run } = await start({ version: 'valkey-9.1' });
    for (const node of cluster.all) await node.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
    await target.send(
      Array.from({ length: 1000 }, (_, index) => ['SET', keyOf(6000, index), 'x'.repeat(5000)]),
    );
    const line = ['--range=0-3', '--to', target.address, '--engine=atomic', '--dry-run'];
    const codeAt = async (share: number, ...flags: string[]): Promise<number | null> => {
      await target.call('CONFIG', 'SET', 'maxmemory', Math.round((await usedBy(target)) / share));
      return (await run('reshard', ...line, ...flags)).code;
    };
    expect([await codeAt(0.5), await codeAt(0.95), await codeAt(0.95, '--allow-eviction')]).toEqual([
      0, 5, 0,
    ]);
  });

  it('raises no doubt if the target evicts many of the keys that it has just got', async () => {
    const { shrink, move } = await startSmall();
    await shrink();
    const ran = await move('--allow-eviction', '--engine=atomic', '--fail-on-doubt');
    expect(ran).toEqual({ code: 0, text: expect.stringMatching(/\d{4} evicted/), isMoved: true });
  });
});

describe('A run whose keys vanish from the target', () => {
  async function startDoubtful() {
    const { source, target, run } = await start();
    const keys = Array.from({ length: 400 }, (_, index) => keyOf(0, 100 + index));
    await source.send(keys.map((key) => ['SET', key, 1]));
    const deleted = strike(endOfSteps, () => {
      // The statistics of the target must not show a deletion, or that would explain the missing keys.
      for (const key of keys) target.parts.databases[0]?.delete(key);
      return source.call('DEL', keyOf(100, 0));
    });
    const reshard = async (...flags: string[]) => {
      const { code, text } = await run(
        'reshard',
        '--range=0-3',
        '--to',
        target.address,
        '--yes',
        '--json',
        ...flags,
      );
      const { error, account } = JSON.parse(text.slice(0, text.indexOf('\n}') + 2));
      return { code, reason: error?.reason, hasDoubt: account?.doubt !== undefined };
    };
    return { run, reshard, deleted, target };
  }

  it('exits with 0 and a doubt with --no-fail-on-doubt', async () => {
    const { reshard, deleted } = await startDoubtful();
    expect(await reshard('--no-fail-on-doubt').finally(deleted)).toEqual({
      code: 0,
      reason: undefined,
      hasDoubt: true,
    });
  });

  it('advises trib resume', async () => {
    const { run, deleted, target } = await startDoubtful();
    const line = ['--range=0-3', '--to', target.address, '--yes', '--json'];
    const { text } = await run('reshard', ...line).finally(deleted);
    const { hint, next } = JSON.parse(text.slice(0, text.indexOf('\n}') + 2)).error;
    expect([hint, next[0]?.command[1]]).toEqual([expect.stringContaining('trib resume'), 'resume']);
  });

  it('fails, and is refused until trib resume has ended it', async () => {
    const { run, reshard, deleted } = await startDoubtful();
    const reason = 'keys-in-doubt';
    expect(await reshard().finally(deleted)).toEqual({ code: 1, reason, hasDoubt: true });
    expect([await reshard('--fail-on-doubt'), await reshard()]).toMatchObject([
      { code: 5, reason },
      { code: 5, reason },
    ]);
    expect(await run('resume', '--yes')).toEqual({
      code: 0,
      text: expect.stringContaining('cannot tell whether keys were lost'),
    });
    expect(await reshard('--fail-on-doubt')).toEqual({ code: 0, reason: undefined, hasDoubt: false });
  });
});

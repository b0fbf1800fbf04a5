/** Restores a backup into a full cache, which has to evict keys for it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Command } from '../../src/client/command.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { trib } from '../helpers/programs/run.ts';
import { atStep, strike } from '../sim/moves/strikes.ts';
import { simulated } from '../sim/world/vitest.ts';
import { startSingle } from '../sync/databases.shared.ts';

simulated();

async function startMaster(policy: string): Promise<TestNode> {
  const cluster = await startCluster({ masters: 1, config: { 'maxmemory-policy': policy } });
  onTestFinished(() => cluster.stop());
  return cluster.nodes[0] as TestNode;
}

async function write(node: TestNode, prefix: string, count: number, expire: boolean): Promise<void> {
  const set = (index: number): Command => [
    'SET',
    `${prefix}:${index}`,
    'x'.repeat(1000),
    ...(expire ? ['EX', 86_400] : []),
  ];
  for (let first = 0; first < count; first += 50)
    await node.send(Array.from({ length: 50 }, (_, index) => set(first + index)));
}

/** `from`: the policy of the master that is saved; "none" for a backup that does not record it. */
async function prepare(from: string, expire: boolean, to: string) {
  const dir = tempDir();
  const [backup, env] = [join(dir, 'backup'), { XDG_STATE_HOME: dir }];
  const [source, target] = [await startMaster(from === 'none' ? 'noeviction' : from), await startMaster(to)];
  await write(source, 'record', 300, expire);
  await trib(['backup', source.address, backup], { env });
  const file = join(backup, 'backup.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  if (from === 'none') delete manifest.files[0].evictionPolicy;
  writeFileSync(file, JSON.stringify(manifest));
  const used = Number(/used_memory:(\d+)/.exec(String(await target.call('INFO')))?.[1]);
  await target.call('CONFIG', 'SET', 'maxmemory', used + 1_000_000);
  await write(target, 'page', 2000, true);
  const restore = async (...flags: string[]) => {
    const { code, stdout } = await trib(['restore', backup, target.address, '--yes', '--json', ...flags], {
      env,
    });
    const { error, account } = JSON.parse(stdout);
    return { code, reason: error?.reason, hasDoubt: account?.doubt !== undefined };
  };
  return { manifest, target, restore };
}

const done = { code: 0, reason: undefined, hasDoubt: false };

it.each([
  ['noeviction', false, 'allkeys-lru'],
  ['noeviction', true, 'volatile-lru'],
  ['volatile-lru', false, 'allkeys-lru'],
])('Keys from %s (expiring: %s) need --allow-eviction for %s', async (from, expire, to) => {
  const { manifest, target, restore } = await prepare(from, expire, to);
  expect([manifest.version, manifest.files[0].evictionPolicy]).toEqual([1, from]);
  expect([await restore(), await target.call('KEYS', 'record*')]).toMatchObject([
    { code: 5, reason: 'no-room' },
    [],
  ]);
  expect(await restore('--allow-eviction', '--fail-on-doubt')).toEqual(done);
});

it.each([
  ['allkeys-lru', false, 'allkeys-lru'],
  ['allkeys-lfu', true, 'allkeys-lru'],
  ['volatile-lru', false, 'volatile-lru'],
  ['volatile-lru', true, 'allkeys-lru'],
  ['noeviction', false, 'volatile-lru'],
  ['none', false, 'volatile-lru'],
])('Keys from %s (expiring: %s) need no flag for %s', async (from, expire, to) => {
  expect(await (await prepare(from, expire, to)).restore()).toEqual(done);
});

it.each([
  [['--no-fail-on-doubt'], { ...done, hasDoubt: true }],
  [[], { code: 1, reason: 'keys-in-doubt', hasDoubt: true }],
  [['--allow-eviction'], done],
])('Evictions during the restore of files without a policy end with %j as %j', async (flags, end) => {
  expect(await (await prepare('none', false, 'allkeys-lru')).restore(...flags)).toEqual(end);
});

it('Conflicting keys keep their exit code and reason beside that doubt', async () => {
  const { target, restore } = await prepare('none', false, 'allkeys-lru');
  // The cache evicts some of them.
  await target.send(Array.from({ length: 50 }, (_, index) => ['SET', `record:${index}`, 'other']));
  expect(await restore()).toEqual({ code: 5, reason: 'keys-exist', hasDoubt: true });
});

it.each([
  ['restore', 'The backup still has its keys'],
  ['import --copy', 'The source still has its keys'],
  ['import', 'These keys are lost'],
])('After evictions have stopped "%s", the hint says: %s', async (command, text) => {
  const dir = tempDir();
  const [backup, env] = [join(dir, 'backup'), { XDG_STATE_HOME: dir }];
  const isRestore = command === 'restore';
  const source = await (isRestore ? startMaster('noeviction') : startSingle({}));
  const target = await startMaster('allkeys-lru');
  await write(source, 'record', 300, false);
  if (isRestore) await trib(['backup', source.address, backup], { env });
  const limited = strike(atStep(isRestore ? 'restore-files' : 'import-keys'), async () => {
    const used = Number(/used_memory:(\d+)/.exec(String(await target.call('INFO')))?.[1]);
    await target.call('CONFIG', 'SET', 'maxmemory', used + 200_000);
  });
  const sides = isRestore ? [backup, target.address] : [target.address, '--from', source.address];
  const { stdout } = await trib([...command.split(' '), ...sides, '--yes', '--json'], { env }).finally(
    limited,
  );
  expect(JSON.parse(stdout).error).toMatchObject({
    reason: 'keys-lost',
    hint: expect.stringContaining(text),
  });
});

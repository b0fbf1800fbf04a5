/** A cutover from a second process or terminal, on real servers. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { openTerminal } from '../helpers/programs/terminal.ts';
import { needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { fromCluster, fromServer } from './scene.ts';

const writesPerSecond = 20_000;
const busyKeys = 2000;
const idleKeys = 5000;
const maxWrites = 120 * writesPerSecond;

/** Writes increasing numbers at a fixed rate until the source refuses. Each hundredth write makes a key of its own. */
async function writeUntilRefused(port: number, signal: AbortSignal) {
  const connection = await RawConnection.open(port);
  const acknowledged = new Map<string, string>();
  const startMs = performance.now();
  let [count, perSecond, isRefused] = [0, 0, false];
  while (!isRefused && !signal.aborted && count < maxWrites) {
    const due = Math.floor(((performance.now() - startMs) * writesPerSecond) / 1000) - count;
    const writes = Array.from({ length: Math.min(due, 2000) }, () => {
      const key = ++count % 100 === 0 ? `receipt:${count}` : `busy:${count % busyKeys}`;
      return ['SET', key, String(count).padStart(100, '0')] as const;
    });
    const replies = writes.length === 0 ? [] : await connection.pipeline(writes);
    for (const [index, [, key, value]] of writes.entries())
      if (replies[index] instanceof Error) isRefused = true;
      else acknowledged.set(key, value);
    if (!isRefused) perSecond = Math.round((1000 * count) / (performance.now() - startMs));
    if (due < 2000) await setTimeout(5);
  }
  connection.close();
  return { acknowledged, count, perSecond, isRefused };
}

describe('a cutover beside a sync that follows', needs('redis-server'), () => {
  it('copies nothing again and loses no write, at 20,000 writes a second and the default backlog', async ({
    annotate,
  }) => {
    await using scene = await fromServer(['redis-server', 'redis-server']);
    await scene.fill(idleKeys);
    const words = ['sync', ...scene.words, '--yes', '--state-dir', scene.dir];
    const first = startTrib(words);
    const stop = new AbortController();
    try {
      await until(() => first.hasEnded || first.stdout.includes('Following'), 'the first copy');
      const writing = writeUntilRefused(scene.source.port, stop.signal);
      await until(
        async () => (await scene.to.call('EXISTS', 'receipt:60000')) === 1,
        'three seconds of writes',
      );
      const second = await trib([...words, '--cutover']);
      expect(second).toMatchObject({ code: 0, stdout: expect.stringContaining('The cutover is complete') });
      const { acknowledged, count, perSecond, isRefused } = await writing;
      await annotate(`${count} writes, ${perSecond} a second. ${/Writes waited.*/.exec(second.stdout)}`);
      const ended = await first.ended;
      expect([isRefused, ended.code]).toEqual([true, 0]);
      expect(ended.stdout + ended.stderr + second.stdout + second.stderr).not.toMatch(/slots? again/);
      expect(second.stdout).toContain('Continuing an earlier sync');
      const found = await Promise.all(
        [...acknowledged.keys()].map(async (key) => [key, String(await scene.to.call('GET', key))] as const),
      );
      expect(new Map(found)).toEqual(acknowledged);
    } finally {
      stop.abort();
      if (!first.hasEnded) first.signal('SIGKILL');
    }
  }, 180_000);

  it('asks while the first follows, and check then names the cutover and --release', async () => {
    await using scene = await fromCluster(['redis-server', 'redis-server'], { masters: 1 }, { masters: 1 });
    await scene.fill(10);
    const [first, second] = await Promise.all([
      openTerminal({ columns: 200 }),
      openTerminal({ columns: 200 }),
    ]);
    const line = `trib sync ${scene.words.join(' ')} --state-dir ${scene.dir}`;
    try {
      await first.start(`${line} --yes`);
      await first.see('Following');
      await second.start(`${line} --cutover`);
      await second.see('then stop all writes on the source?');
      await scene.from.call('SET', 'late', 1);
      await until(async () => (await scene.to.call('EXISTS', 'late')) === 1, 'the copy of a write');
      await second.press('y', 'Enter');
      expect(await second.ended()).toContain('The cutover is complete: 0 keys copied');
      expect(await first.ended()).toMatch(/has taken over from this one.*\nKeep your applications.*$/);
      expect([first.exitCode(), second.exitCode()]).toEqual([0, 0]);
      const screen = await second.run(`trib check ${scene.words[2]}`);
      expect(screen).toMatch(/This will not heal by itself: a cutover has locked \S+, and only .* --release/);
      expect(screen).toContain(`trib sync --from ${scene.words[2]} --release`);
    } finally {
      await Promise.all([first.close(), second.close()]);
    }
  }, 120_000);
});

it('A sync that wakes after a cutover writes nothing more', needs('redis-server'), async () => {
  await using scene = await fromCluster(['redis-server', 'redis-server'], { masters: 1 }, { masters: 1 });
  await scene.fill(10);
  const line = ['sync', ...scene.words, '--yes', '--state-dir', scene.dir];
  const first = startTrib(line);
  onTestFinished(() => first.signal('SIGKILL'));
  const state = (): string =>
    readdirSync(scene.dir)
      .filter((name) => name.endsWith('.json'))
      .map((name) => readFileSync(join(scene.dir, name), 'utf8'))
      .join();
  await until(() => state().includes('"hasCopied":true'), 'the first copy');
  first.signal('SIGSTOP');
  await scene.from.call('SET', 'late', 'of the source');
  expect(await trib([...line, '--cutover'])).toMatchObject({ code: 0 });
  await scene.to.call('SET', 'late', 'of the application');
  const saved = state();
  first.signal('SIGCONT');
  expectFailure(await first.ended, 5, 'Another sync has taken over while this one was suspended');
  expect([String(await scene.to.call('GET', 'late')), state()]).toEqual(['of the application', saved]);
});

/** What a program gets if it awaits an operation. promises.test.ts has what holds for every operation. */
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import * as trib from '../../src/index.ts';
import { withScene } from '../e2e/every-command/plain-scene.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

it('runs once, however often it is awaited', () =>
  withScene(async ({ seeds, addressOf }) => {
    const moving = trib.reshard({ seeds, from: addressOf(0), to: addressOf(1), slots: 2 });
    const [onEnd, onError] = [vi.fn(), vi.fn()];
    const results = await Promise.all([moving, moving.catch(onError), moving.finally(onEnd)]);
    expect(await moving).toMatchObject({ type: 'finished', ok: true, slots: 2, changed: true });
    expect(new Set([...results, await moving]).size).toBe(1);
    expect([onEnd.mock.calls.length, onError.mock.calls.length]).toEqual([1, 0]);
  }));

it('starts nothing, and rejects nothing, unless it is awaited or read', () =>
  withScene(async ({ seeds, live }) => {
    void trib.call({ seeds, command: ['FLUSHALL'] });
    void trib.check({ seeds: 'no address' });
    await trib.check({ seeds });
    expect(await live.call(0, 'DBSIZE')).toBeGreaterThan(0);
  }));

it('gives the same error to a loop and to each await', async () => {
  const checking = trib.check({ seeds: '127.0.0.1:port' });
  const error = await eventsOf(checking).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(trib.TribError);
  expect([await checking.catch((one) => one), await checking.catch((one) => one)]).toEqual([error, error]);
});

it('refuses an await during a loop, takes no event from it, and gives the result after it', () =>
  withScene(async ({ seeds }) => {
    const calling = trib.call({ seeds, command: ['PING'] });
    const types: string[] = [];
    for await (const { type } of calling) {
      types.push(type);
      expect(await calling.catch(({ message }) => message)).toContain('Await it after the loop');
    }
    expect(types).toEqual([...Array(6).fill('replied'), 'finished']);
    expect((await calling).replies).toHaveLength(6);
  }));

it('refuses a loop after an await, and rejects after a loop that was left', () =>
  withScene(async ({ seeds }) => {
    const [awaited, left] = [trib.check({ seeds }), trib.check({ seeds })];
    const ok = awaited.then((result) => result.ok);
    await expect(eventsOf(awaited)).rejects.toThrow('awaited already');
    expect(await ok).toBe(true);
    for await (const _ of left) break;
    expect(await left.catch(({ code }) => code)).toBe('interrupted');
  }));

it('resolves with the problems that it has found by looking', () =>
  withScene(async ({ seeds, live }) => {
    const dir = join(live.dir, 'backup');
    await trib.backup({ seeds, dir });
    const { listed, report } = await trib.keys({ seeds });
    expect(listed.length).toBeGreaterThan(0);
    expect(report.count).toBe(listed.length);
    await trib.call({ seeds, command: ['FLUSHALL'], only: 'masters' });
    const verified = await trib.verify({ seeds, source: { dir } });
    expect(verified).toMatchObject({ ok: false, report: { type: 'verified' } });
    await live.call(0, 'CLUSTER', 'DELSLOTS', 0);
    const { ok, findings } = await trib.check({ seeds });
    expect([ok, findings.some(({ severity }) => severity === 'error')]).toEqual([false, true]);
  }));

it('rejects if a change is not ok, although its loop does not throw', () =>
  withScene(async ({ seeds }) => {
    const options = { seeds, command: ['FLUSHALL'] };
    expect((await eventsOf(trib.call(options))).at(-1)).toMatchObject({ ok: false });
    const error = await trib.call(options).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(trib.TribError);
    expect(error).toMatchObject({ code: 'failed', changed: true, retryable: false });
    expect(String(error)).toMatch(/3 nodes have refused.*READONLY/s);
  }));

it('resolves a read of a key, to which the other masters reply MOVED', () =>
  withScene(async ({ seeds }) => {
    const { ok, changed, replies } = await trib.call({ seeds, command: ['GET', 'a'], only: 'masters' });
    expect([ok, changed, replies.filter((reply) => reply.ok).length]).toEqual([false, false, 1]);
    await expect(trib.call({ seeds, command: ['INCR', 'a'], only: 'masters' })).rejects.toMatchObject({
      hint: '1 node has executed the command, and would do so again if you repeat it.',
    });
    expect(await trib.call({ seeds, command: ['HGETALL', 'a'] })).toMatchObject({
      ok: false,
      changed: false,
    });
  }));

it('ends a following sync by its signal', () =>
  withScene(async ({ seeds, source }) => {
    await source.client.call('SET', 'new', '1');
    const stop = new AbortController();
    const from = [{ host: '127.0.0.1', port: source.port }];
    const ending = trib
      .sync({ seeds, source: from, match: 'new', until: 'stopped', signal: stop.signal })
      .catch((error: unknown) => error);
    await until(async () => (await trib.keys({ seeds, match: 'new' })).listed.length > 0, 'the copy');
    stop.abort();
    expect(await ending).toMatchObject({ code: 'interrupted' });
  }));

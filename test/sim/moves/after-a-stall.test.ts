import { describe, expect, it } from 'vitest';
import type { TribEvent } from '../../../src/index.ts';
import { defaultMoveOptions, reshard } from '../../../src/index.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { cutLink, suspend, whenArrives, whenSent, world } from './faults.ts';
import { start, startWithoutCopies } from './four-slots.ts';

simulated();

const stallMs = 10_000;
const eventsIn = (text: string): TribEvent[] =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

/** Stalls trib at each of these requests in turn. */
async function stalled(args: string[], stall: typeof suspend, ...requests: RegExp[]): Promise<TribEvent[]> {
  const child = startTrib(world(), [...args, '--yes', '--events']);
  void (async () => {
    for (const request of requests)
      await whenArrives(
        (to, packet) => to.peer?.owner === child.owner && request.test(String(packet)),
        () => stall(child, stallMs),
      );
  })();
  return eventsIn((await child.exited).stdout);
}

/** The next step begins with a survey, which waits for a second. */
async function cutAfterReply(child: Child): Promise<void> {
  await whenArrives(
    (to) => to.owner === child.owner,
    () => cutLink(child, 6000),
  );
}

function expectOneRun(events: readonly TribEvent[], { slots = 4, keys = 80, stalls = 1 } = {}): void {
  const of = (type: TribEvent['type']) => events.filter((event) => event.type === type);
  expect(events.at(-1), JSON.stringify(events.at(-1))).toMatchObject({ ok: true, slots, keys });
  expect(of('accounted')).toMatchObject([{ sent: keys, found: keys, verdict: 'No sign of a loss.' }]);
  expect([of('planned').length, of('slot-moved').length]).toEqual([1, slots]);
  expect(of('step-started')).toHaveLength(of('step-finished').length);
  expect(JSON.stringify(of('note')).match(/the move goes on/g)).toHaveLength(stalls);
  expect(of('note')).not.toContainEqual(expect.objectContaining({ severity: 'warning' }));
}

describe('After a stall, a move goes on', () => {
  const batch = /\nMIGRATE\r.*\{/s;

  it.each([
    ['redis-7.0', '--engine=migrate', cutLink, [/IMPORTING/, batch, /\nNODE\r/]],
    ['valkey-8.1', '--durable', suspend, [batch, batch]],
    ['valkey-9.1', '--engine=atomic', cutLink, [/\nSLOTSRANGE\r/]],
  ] as const)('on %s with %s', async (version, flag, stall, requests) => {
    const { target } = await start({ version });
    const args = ['reshard', target.address, '--range=0-3', '--to', target.address, flag];
    expectOneRun(await stalled(args, stall, ...requests), { stalls: requests.length });
  });

  it('in del-node --drain, and restores its settings', async () => {
    const { cluster, run, target } = await start({ count: 8 });
    const leaver = cluster.all[3] ?? target;
    await run('reshard', '--range=0-3', '--to', leaver.address, '--yes');
    const args = ['del-node', target.address, leaver.id, '--drain'];
    expectOneRun(await stalled(args, suspend, batch, /\nFORGET\r/), { stalls: 2 });
    expect(await target.call('CLUSTER', 'NODES')).not.toMatch(new RegExp(`nofailover|${leaver.id}`));
  });

  it('if requests have timed out before its lock expires', async () => {
    const { cluster, run, target } = await start({ count: 8 });
    const leaver = cluster.all[3] ?? target;
    await run('reshard', '--range=0-3', '--to', leaver.address, '--yes');
    const args = ['drain', target.address, leaver.id];
    expectOneRun(await stalled(args, cutAfterReply, /migration\r\n\$2\r\nno\r/));
  });

  it('in resume, which counts only its own keys', async () => {
    const { source, move } = await start();
    await move([], 2, async (child) => child.kill());
    await world().sleep(1000);
    const keys = Number(await source.call('DBSIZE'));
    expect((await stalled(['resume', source.address], cutLink, batch)).at(-1)).toMatchObject({
      ok: true,
      keys,
    });
  });

  it('in the library, without a journal or a second question', async () => {
    const { source, target } = await start();
    const events: TribEvent[] = [];
    let questions = 0;
    const child = world().spawn(async () => {
      const seeds = [{ host: '127.0.0.1', port: source.port }];
      const request = () => ({
        targetId: target.id,
        ranges: [{ first: 0, last: 3 }],
        options: defaultMoveOptions,
      });
      for await (const event of reshard({ seeds, request, approve: async () => ++questions > 0 }))
        events.push(event);
      process.exit();
    }, []);
    await whenSent(source, batch, () => suspend(child, stallMs));
    await child.exited;
    expectOneRun(events);
    expect(questions).toBe(1);
  });

  it('and reports the keys that its target has lost meanwhile', async () => {
    const { target, move, barReplica } = await startWithoutCopies();
    await barReplica();
    const { code, text } = await move([], 4, async (child) => {
      void suspend(child, 20_000);
      await world().sleep(100);
      await target.crash();
      await target.boot();
    });
    expect([code, text]).toEqual([1, expect.stringContaining('keys were lost')]);
  });
});

describe('After a stall, trib exits with 6', () => {
  type Scene = Awaited<ReturnType<typeof start>>;
  const meanwhile = (act: () => unknown) => async (child: Child) => {
    void suspend(child, 20_000);
    await world().sleep(stallMs);
    await act();
  };

  it.each<[string, (scene: Scene) => unknown, string]>([
    ['finished its open slots', ({ run }) => run('fix', '--yes'), 'has changed'],
    ['rolled them back', ({ run }) => run('fix', '--roll-back', '--yes'), 'has changed'],
    [
      'promoted a replica',
      ({ cluster, target }) => cluster.replicasOf(target)[0]?.failover(),
      'is a master now',
    ],
    [
      'taken the lock',
      ({ run, target }) =>
        run('reshard', '--range=0-3', '--to', target.address, '--rate=5', '--pipeline=1', '--yes'),
      'reshard',
    ],
    [
      'taken the room for the keys',
      ({ target }) => target.call('CONFIG', 'SET', 'maxmemory', '1'),
      'maxmemory',
    ],
  ])('if somebody has %s', async (_, act, reason) => {
    const scene = await start();
    const { code, text } = await scene.move(
      [],
      3,
      meanwhile(() => act(scene)),
    );
    expect([code, text]).toEqual([6, expect.stringMatching(new RegExp(`meanwhile.\n.*${reason}`, 's'))]);
  });

  it('if its link stays down, and resume finishes the move', async () => {
    const { move, run, target } = await start();
    const { code, text } = await move(['--join-timeout=5'], 3, (child) => cutLink(child, 30_000));
    expect([code, text]).toEqual([6, expect.stringContaining('has reached no node for 7 s')]);
    expect([(await run('resume', '--yes')).code, await target.call('DBSIZE')]).toEqual([0, 80]);
  });

  it('in fix', async () => {
    const { move, disturb } = await start();
    await move([], 2, async (child) => child.kill());
    expect(await disturb(['fix'], 2, (child) => suspend(child, stallMs))).toMatchObject({ code: 6 });
  });
});

/** A master that has the keys of a plan only in memory fails after their verdict, in the last steps or during the account. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { start } from './four-slots.ts';

simulated();

const reboot = async (node: Server): Promise<void> => {
  node.cutPower();
  await (currentWorld() as World).sleep(1500);
  await node.boot();
};

/** Causes the fault at the first request with the last of these words, once the others were sent. Counts CLUSTER RESET. */
function strikeAt(words: string[], fault: () => unknown): { resets: number; over?: unknown } {
  const { network, scheduler } = currentWorld() as World;
  const { owner } = scheduler;
  const seen: { resets: number; over?: unknown } = { resets: 0 };
  const unwatch = network.watch((_, packet) => {
    if (packet.includes('\nRESET\r')) seen.resets++;
    if (words.length === 0 || !packet.includes(`\n${words[0]}\r`)) return;
    words.shift();
    if (words.length === 0) scheduler.after(0, () => (seen.over = fault()), owner);
  });
  onTestFinished(unwatch);
  return seen;
}

describe('del-node --drain', () => {
  /** `target` gets all keys. Its replica is not elected. */
  async function drain(words: string[], fault: (target: Server) => unknown, ...flags: string[]) {
    const { cluster, source, target, third, run, barReplica } = await start({ nodeTimeoutMs: 15_000 });
    await barReplica();
    await run('del-node', `${cluster.replicasOf(source)[0]?.address}`, '--yes');
    await run('reshard', '--range=4-5460', '--to', third.address, '--yes');
    const seen = strikeAt(words, () => fault(target));
    const exit = await run('del-node', source.address, '--drain', ...flags, '--yes');
    await seen.over;
    return { ...exit, resets: seen.resets, keys: target.isUp && (await target.call('DBSIZE')) };
  }

  it.each([[['RESET']], [['RESET', 'COUNTKEYSINSLOT']]])(
    'reports a restart of the target at %j',
    async (words) => {
      expect(await drain(words, reboot, '--no-save')).toMatchObject({
        code: 1,
        text: expect.stringMatching(/(were|will be) lost in slots 0-3,5461-10922/),
        keys: 0,
      });
    },
  );

  it('keeps the files of the source after such a restart at FORGET', async () => {
    expect(await drain(['FORGET'], reboot, '--no-save')).toMatchObject({ code: 1, resets: 0 });
  });

  it('claims nothing about a target that stays silent', async () => {
    expect(await drain(['RESET', 'COUNTKEYSINSLOT'], (node) => node.cutPower(), '--no-save')).toMatchObject({
      code: 1,
      text: expect.stringContaining('no longer answers, and may not have saved its keys'),
    });
  });

  it('has no doubt if the target has saved', async () => {
    expect(await drain(['RESET'], reboot)).toMatchObject({ code: 0, keys: 80 });
  });
});

it('replace-node reports a restart of the new master at its last step', async () => {
  const { cluster, source, run } = await start({
    spares: 1,
    nodeTimeoutMs: 15_000,
    config: { 'repl-diskless-load': 'disabled' },
  });
  const spare = cluster.spares[0] as Server;
  const seen = strikeAt(['RESET'], () => reboot(spare));
  const { code, text } = await run('replace-node', source.address, spare.address, '--yes');
  await seen.over;
  expect([code, text]).toEqual([1, expect.stringContaining('trib cannot tell whether keys')]);
});

/** What a script learns from --json and from the library. */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { drain } from '../../../src/library/operations.ts';
import { defaultMoveOptions } from '../../../src/plan/plan.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';

async function documentOf(...words: string[]) {
  return JSON.parse((await startTrib(world(), [...words, '--json']).exited).stdout);
}

describe('A script', () => {
  simulated();

  it('sees a change in the first run of a command, and none in a dry run or the second', async () => {
    const {
      cluster,
      source,
      target,
      third: { address: seed },
    } = await start({ spares: 1 });
    const [spare, plan] = [cluster.spares[0] as Server, join(world().dir, 'plan.json')];
    await documentOf('reshard', seed, '--range=2-3', '--to', target.id, '--dry-run', '--plan', plan);
    for (const words of [
      ['apply', plan],
      ['reshard', seed, '--range=0-1', '--to', target.id],
      ['add-node', spare.address, seed, '--if-not-exists'],
      ['replicate', seed, spare.address, source.address],
      ['del-node', seed, spare.id, '--if-exists'],
      ['rebalance', seed, '--threshold=0.01'],
      ['config', 'set', seed, 'hz', '11'],
      ['delete-keys', seed, '--match=*0'],
    ]) {
      const seen = [];
      for (const flag of ['--dry-run', '--yes', '--yes']) {
        const { ok, changed, error } = await documentOf(...words, flag);
        seen.push(ok ? changed : error);
      }
      expect(seen, words[0]).toEqual([false, true, false]);
    }
    expect(await documentOf('check', seed)).not.toHaveProperty('changed');
    expect(await documentOf('call', seed, 'dbsize')).toMatchObject({ changed: false });
    expect(await documentOf('call', seed, 'config', 'set', 'hz', '12')).toMatchObject({ changed: true });
    expect(await documentOf('config', 'set', seed, 'hz', 'x', '--yes')).toMatchObject({
      ok: false,
      changed: false,
    });
  });

  it('may retry beside another run, but not for a member', async () => {
    const { source, third, move } = await start();
    let beside: unknown;
    await move([], 1, async () => {
      beside = await documentOf('drain', third.address, source.address, '--yes');
    });
    expect(beside).toMatchObject({
      changed: false,
      error: { code: 'unsafe', reason: 'another-run-active', retryable: true },
    });
    expect(await documentOf('add-node', source.address, third.address)).toMatchObject({
      changed: false,
      error: { code: 'unsafe', reason: 'already-member', node: source.address, retryable: false },
    });
  });

  it('gets the state of the data and the next commands after a loss', async () => {
    const { target, move, barReplica } = await startWithoutCopies();
    await barReplica();
    const { text } = await move(['--json'], 4, () => target.crash().then(() => target.boot()));
    const { changed, error } = JSON.parse(text);
    expect([changed, error]).toMatchObject([
      true,
      { reason: 'keys-lost', retryable: false, data: { state: 'lost', lostKeys: 30 } },
    ]);
    expect(error.next[0]).toMatchObject({
      command: expect.arrayContaining(['restore']),
      placeholders: ['FILE'],
    });
  });

  it('may retry while a master is down', async () => {
    const { source, target, third } = await start();
    await source.crash();
    expect(await documentOf('drain', third.address, target.address, '--yes')).toMatchObject({
      error: { reason: 'masters-unreachable', retryable: true },
    });
  });

  it('is not told to run a plan that it wants to forget', async () => {
    const { target, disturb } = await start();
    for (const range of ['0-1,9', '2-3,10'])
      await disturb(['reshard', '--range', range, '--to', target.id], 1, async (trib) => trib.kill('SIGINT'));
    const { error } = await documentOf('resume', '--forget');
    expect(error.next).toMatchObject([{ command: ['trib', 'resume', 'HOST:PORT', '--forget'] }]);
  });

  it('does not get the password of a refused ACL rule back', async () => {
    const { third } = await start();
    const { replies } = await documentOf('call', third.address, 'acl', 'setuser', 'bob', 'on >S3cret');
    expect(replies[0].reply).toContain("'on >***'");
  });

  it('gets the same from the library', async () => {
    const { source, third } = await start();
    await source.call('SET', keyOf(5000, 0), 'moves late');
    const events = drain({
      seeds: third.address,
      request: () => ({ nodeId: source.id, options: defaultMoveOptions }),
    });
    const running = async () => {
      for await (const { type } of events)
        if (type === 'slot-moved') await source.call('ACL', 'SETUSER', 'default', '-migrate');
    };
    await expect(running()).rejects.toMatchObject({
      changed: true,
      retryable: false,
      data: { state: 'safe' },
    });
  });
});

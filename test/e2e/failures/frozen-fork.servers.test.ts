/** The child process that sends the keys of an atomic migration is frozen. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { TestNode } from '../../../src/testing/index.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { clusterOn } from '../../sync/scene.ts';

describeOn(['redis-8.8'], (engine) => {
  it('A migration whose fork is frozen is cancelled, and can be run again', async () => {
    await using cluster = await clusterOn(engine, { masters: 3 });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    const tag = `{${slotTags()[0]}}`;
    await source.send(Array.from({ length: 2000 }, (_, index) => ['SET', `${tag}${index}`, index]));
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 20_000);
    const pid = /process_id:(\d+)/.exec(String(await source.call('INFO', 'server')))?.[1];
    const child = (): number => Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
    const words = [
      'reshard',
      source.address,
      '--range=0',
      '--to',
      target.address,
      '--engine=atomic',
      '--yes',
    ];
    const moving = trib(words, { timeoutMs: 170_000 });
    await until(() => child() > 0, 'the fork');
    const frozen = child();
    process.kill(frozen, 'SIGSTOP');
    const { code, stderr } = await moving.finally(() => process.kill(frozen, 'SIGKILL'));
    expect([code, stderr]).toEqual([6, expect.stringContaining('nothing has advanced')]);
    expect(await source.call('DBSIZE')).toBe(2000);
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    await expectDone(...words);
    expect(await target.call('DBSIZE')).toBe(2000);
  });
});

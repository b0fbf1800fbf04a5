/** The copies of --durable, with the payloads and the replication history of real servers. */

import { expect, it, onTestFinished } from 'vitest';
import { withPause } from '../engine/account.shared.ts';
import { Scene } from '../engine/scene.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { expectDone } from '../helpers/programs/run.ts';
import { describeOn, serversAnd } from '../helpers/servers/engines.ts';

describeOn(serversAnd('redis-6.2'), (engine) => {
  it('A target that restarts without its moved keys gets them back', async () => {
    const scene = await Scene.start({ engine, command: 'reshard', way: 'migrate' }, onTestFinished);
    await scene.target.call('CONFIG', 'SET', 'save', '3600 1');
    const restart = () => scene.target.kill().then(() => scene.target.restart({ data: false }));
    const { code, text } = await withPause(scene, restart, undefined, {
      durable: true,
      journalDir: tempDir(),
    });
    // The target may have saved an empty data set, and Redis 6 does not even show that it has started empty.
    const [, file] = /trib restore (\S+\.rdb)/.exec(text) ?? [];
    expect([code, text]).toEqual(
      file === undefined ? [0, expect.stringMatching(/Put back \d+ keys/)] : [1, text],
    );
    if (file !== undefined) await expectDone('restore', file, scene.target.address, '--yes');
    expect(await scene.lostKeys()).toEqual([]);
  });
});

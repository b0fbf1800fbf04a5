import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SourceLock } from '../../src/steps/sync-keys/lock.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { bundled, cutover, limitOf } from './cutover.shared.ts';
import { fromCluster } from './scene.ts';

describe('the preflight of a cutover', () => {
  it('names a replica that is down, and does not wait for one that goes silent', async () => {
    await using scene = await fromCluster(bundled, { masters: 1, replicas: 2 }, { masters: 1 });
    const [master, down, silent] = scene.source.nodes as [TestNode, TestNode, TestNode];
    await scene.fill(20);
    await scene.source.ready();
    await down.kill();
    await scene.sync({ ...cutover, dryRun: true });
    expect(scene.notes).toContainEqual(
      expect.stringContaining(`cannot lock the replica 127.0.0.1:${down.port}`),
    );
    const { pause } = SourceLock.prototype;
    const spy = vi.spyOn(SourceLock.prototype, 'pause').mockImplementation(function (
      this: SourceLock,
      forMs,
    ) {
      silent.pause();
      return pause.call(this, forMs);
    });
    onTestFinished(() => spy.mockRestore());
    const result = await scene.sync(cutover);
    expect(result?.cutover?.stoppedMs).toBeLessThan(900);
    for (const { port } of [down, silent])
      expect(scene.notes).toContainEqual(expect.stringContaining(`${port} will accept writes if`));
    expect(await limitOf(master)).toBe(1_000_000);
    silent.resume();
  });
});

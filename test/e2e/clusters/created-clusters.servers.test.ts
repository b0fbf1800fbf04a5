import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startAlone } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { writes } from './created-clusters.shared.ts';

const killer = join(import.meta.dirname, '../../helpers/faults/crash-after.mjs');
const samples = 5;

describeOn(['redis-server'], (engine) => {
  it('A cluster without replicas accepts writes when trib create returns', async () => {
    await using live = await startAlone(3, { engine, nodeTimeoutMs: 3000 });
    await expectDone('create', ...live.addresses, '--yes');
    expect(await writes(live)).toEqual(['OK', 'OK', 'OK']);
  });

  it('trib resume completes a trib create that was killed after any command', async () => {
    await using cluster = await startAlone(6, { engine, nodeTimeoutMs: 15_000 });
    const dir = tempDir();
    const state = { XDG_STATE_HOME: join(dir, 'state') };
    const countFile = join(dir, 'count');
    const words = ['create', ...cluster.addresses, '--replicas', '1', '--yes'];
    const run = (env: Record<string, string>) =>
      trib(words, { env: { ...state, ...env, NODE_OPTIONS: `--import ${killer}` } });
    expect(await run({ CRASH_COUNT: countFile })).toMatchObject({ code: 0, stderr: '' });
    const commands = Number(readFileSync(countFile, 'utf8'));
    let died = 0;
    for (let sample = 0; sample < samples; sample++) {
      await takeApart(cluster);
      const point = Math.ceil((commands * (sample + 0.5)) / samples);
      const where = `after command ${point} of ${commands}`;
      const killed = await run({ CRASH_AFTER: String(point) });
      if (killed.code === null) died++;
      const resumed = await trib(['resume', cluster.addresses[0] ?? '', '--yes'], { env: state });
      const nothing = resumed.stderr.startsWith('There is nothing to resume.');
      if (!nothing) expect([where, resumed.code, resumed.stderr]).toEqual([where, 0, '']);
      else if (killed.code === null) expect(await run({})).toMatchObject({ code: 0, stderr: '' });
      expect([where, ...(await writes(cluster))]).toEqual([where, 'OK', 'OK', 'OK']);
      const checked = await trib(['check', cluster.addresses[0] ?? '']);
      expect([where, checked.code, checked.stderr]).toEqual([where, 0, '']);
    }
    expect(died).toBeGreaterThan(1);
  });
});

/** Resets all nodes to separate, empty ones. */
async function takeApart({ ports }: LiveCluster): Promise<void> {
  for (const port of ports) {
    using connection = await RawConnection.open(port);
    // A replica loses its data with the reset.
    await until(async () => {
      await connection.pipeline([['FLUSHALL']]);
      return (await connection.text('CLUSTER', 'RESET', 'HARD')) === 'OK';
    }, 'a reset');
  }
}

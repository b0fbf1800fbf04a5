/** What the tests of busy-masters.*test.ts share. */

import { expect, onTestFinished } from 'vitest';
import { startCluster as startTestCluster } from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { loadNewDataset } from '../helpers/data/dataset.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import type { TestEngine } from '../helpers/servers/engines.ts';
import { on } from '../helpers/servers/engines.ts';
import { currentWorld } from '../sim/world/world.ts';

export async function start(engine: TestEngine, replicas = 0): Promise<LiveCluster> {
  const live = await startCluster(3 * (1 + replicas), { engine, replicas, nodeTimeoutMs: 15_000 });
  onTestFinished(() => live.stop());
  return live;
}

/** Reads a key without rest, until the result is called. Another master redirects it, which is a load too. */
export async function load(port = 0): Promise<() => Promise<void>> {
  const connection = await RawConnection.open(port);
  const reads = Array(200).fill(['GET', `{${slotTags()[5460]}}`]);
  let isStopped = false;
  const reading = (async () => {
    while (!isStopped) {
      await connection.pipeline(reads);
      // Simulated servers answer in no time.
      await currentWorld()?.sleep(50);
    }
    connection.close();
  })();
  const stop = (): Promise<void> => {
    isStopped = true;
    return reading;
  };
  onTestFinished(stop);
  return stop;
}

export function moveWords(live: LiveCluster, slots: number, engine: string, to = 1): string[] {
  const [seed = ''] = live.addresses;
  return ['reshard', seed, '--range', `0-${slots - 1}`, '--to', live.idOf(to), '--engine', engine, '--yes'];
}

/** Each source adds some commands of trib to the target. */
export async function expectFullSpeedWhenIdle(
  server: 'bundled' | 'redis-server',
  engine: string,
): Promise<void> {
  await using cluster = await startTestCluster({ masters: 7, ...on(server) });
  const [target] = cluster.nodes.map(({ address }) => address) as [string];
  await loadNewDataset(cluster.nodes[0]?.port ?? 0, 2500, 1);
  const move = ['--from', 'all', '--to', target, '--slots', '1800', '--engine', engine];
  const { code, stdout } = await trib(['reshard', target, ...move, '--yes', '--events']);
  expect([code, stdout.match(/.*"giving-way".*/g)]).toEqual([0, null]);
}

/** What the tests of busy-masters.*test.ts share. */
import { onTestFinished } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import type { TestEngine } from '../helpers/servers/engines.ts';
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

/** What the tests of check.*test.ts share. */
import { afterAll, beforeAll } from 'vitest';
import { expectDone } from '../helpers/programs/run.ts';
import { countKeys, type LiveCluster, startAlone } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
export let live: LiveCluster;
export let seed: string;

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    // The transcripts have the replicas where trib create puts them.
    live = await startAlone(6, { ...redis7, nodeTimeoutMs: 1000 });
    seed = live.addresses[0] ?? '';
    await expectDone('create', ...live.addresses, '--replicas', '1', '--yes', '--no-wait');
    await expectDone('wait', seed, '--for', 'ok,converged,replicas');
    await live.call(0, 'SET', '{06S}', 'value');
    await until(async () => (await countKeys(live)) === 2, 'the key to reach the replica');
  });
  afterAll(() => live?.stop());
}

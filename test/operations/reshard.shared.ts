/** What the tests of reshard.*test.ts share. */
import { afterAll, beforeAll } from 'vitest';
import { type DatasetKey, loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { expectNoErrors, expectNothingLost } from '../helpers/data/intact.ts';
import { type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';

const seed = 20_251_120;
export let live: LiveCluster;
export let first: string;
let dataset: readonly DatasetKey[];

export const expectAllWell = async (): Promise<void> => {
  await expectNothingLost(live.ports[0] ?? 0, dataset, 2000);
  await expectNoErrors(live.ports[0] ?? 0);
};
export const countsOf = (): Promise<number[]> => slotCountsOf(live);

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    live = await startCluster(4, { ...redis7, nodeTimeoutMs: 5000 });
    first = live.addresses[0] ?? '';
    // The first slots, which the transcript shows, have the most keys.
    dataset = makeDataset(20_000, seed, Date.now()).filter(({ slot }, index) => slot < 100 || index < 4000);
    await loadDataset(live.ports[0] ?? 0, dataset);
  });
  afterAll(() => live?.stop());
}

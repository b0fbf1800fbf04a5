/** What the tests of import-keys.servers.test.ts and import.servers.test.ts share. */
import { afterAll, beforeAll, beforeEach } from 'vitest';
import { loadAllTypes } from '../helpers/data/all-types.ts';
import { copiesOn } from '../helpers/data/copies.ts';
import { countKeys, type LiveCluster, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { stopEach } from '../helpers/servers/use-started.ts';

const seed = 20_251_124;
export const keyCount = 140;
/** MIGRATE sends the remaining time to live, so the expiry moves later by the transfer time. */
export const driftMs = 2000;
export let source: Standalone;
export let live: LiveCluster;
export let first: string;
export let from: string[];

export const onMasters = (...command: string[]): Promise<string[]> => textsOf(live, ...command);
export const keysThere = (): Promise<number> => countKeys(live);
export const load = async (): ReturnType<typeof copiesOn> => {
  await loadAllTypes(source.client, keyCount, Date.now() + 3_600_000, seed);
  return copiesOn([source.port]);
};

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    live = await startCluster(3, { ...redis7, nodeTimeoutMs: 3000 });
    first = live.addresses[0] ?? '';
    source = await startStandalone(redis7.engine);
    from = ['--from', `127.0.0.1:${source.port}`];
  });
  afterAll(() => stopEach(source, live));
  beforeEach(async () => {
    await source.client.text('FLUSHALL');
    await onMasters('FLUSHALL');
  });
}

/** What the tests of backup.*test.ts share. */
import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach } from 'vitest';
import { loadDataset, makeDataset } from '../helpers/data/dataset.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { type LiveCluster, startCluster, textAt } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';

const seed = 20_251_122;
export const keyCount = 6000;

export let dir: string;
export let live: LiveCluster;
export let first: string;

export const parts = (dir: string): string[] =>
  readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.part'));

export function useSetUp(): void {
  beforeEach(() => {
    dir = tempDir();
  });
}

export function useServers(redis7: Redis7): void {
  beforeAll(async () => {
    live = await startCluster(6, { ...redis7, nodeTimeoutMs: 3000, replicas: 1 });
    first = live.addresses[0] ?? '';
    await loadDataset(live.ports[0] ?? 0, makeDataset(keyCount, seed, Date.now()));
  });
  afterAll(() => live?.stop());
}

/** Delays every key in the snapshots of these nodes, until the result is disposed of. */
export async function slowSaves(
  microseconds: number,
  indexes = [...live.ports.keys()],
): Promise<AsyncDisposable> {
  const delay = async (value: number): Promise<void> => {
    for (const index of indexes)
      await textAt(live.ports[index] ?? 0, 'CONFIG', 'SET', 'rdb-key-save-delay', value);
  };
  await delay(microseconds);
  return { [Symbol.asyncDispose]: () => delay(0) };
}

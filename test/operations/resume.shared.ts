/** What the tests of resume.*test.ts share. */

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect } from 'vitest';
import { fillSlots } from '../helpers/data/filled-slots.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { type Ran, trib } from '../helpers/programs/run.ts';
import { type LiveCluster, slotCountsOf, startCluster } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';

export let live: LiveCluster;
export let seed: string;
export let dir: string;

export const run = (...words: string[]): Promise<Ran> => trib(words, { env: { XDG_STATE_HOME: dir } });
export const plans = (): string[] =>
  readdirSync(join(dir, 'trib'))
    .filter((name) => name !== 'unsaved')
    .sort();
export const reshardWords = (from: number, to: number, slots: number): string[] => [
  ...['reshard', seed, '--from', live.idOf(from), '--to', live.idOf(to), '--slots', String(slots)],
  ...['--engine', 'migrate', '--yes'],
];

/** Moves the slots back that the second master has received. */
export const bringBack = async (): Promise<void> => {
  const [, slots = 0] = await slotCountsOf(live);
  expect((await run(...reshardWords(1, 0, slots - 5462))).code).toBe(0);
};

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    live = await startCluster(3, redis7);
    seed = live.addresses[0] ?? '';
    await fillSlots(live, 300, 10);
  });
  afterAll(() => live?.stop());
  beforeEach(() => {
    dir = tempDir();
  });
}

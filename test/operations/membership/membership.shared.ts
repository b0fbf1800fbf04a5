/** What the tests of the commands that add and remove nodes share. */
import { expect } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import type { LiveCluster } from '../../helpers/servers/clusters.ts';

/** Several node timeouts, in which a removed node must not return. */
const quietMs = 2500;

export type Refusal = [code: number, line: string | RegExp];

/** Runs trib, and expects that these nodes stay as they are. `line` is the first of its error, or matches that. */
export async function expectRefused(
  live: LiveCluster,
  indexes: readonly number[],
  words: readonly string[],
  [code, line]: Refusal,
): Promise<void> {
  const before = await live.fingerprint(...indexes);
  const ran = await trib(words);
  expect(await live.fingerprint(...indexes)).toBe(before);
  const expected = typeof line === 'string' ? line : expect.stringMatching(line);
  expect([ran.code, live.normalise(ran.stderr).split('\n')[0]], words.join(' ')).toEqual([code, expected]);
}

export async function knows(live: LiveCluster, index: number, name: string): Promise<boolean> {
  return (await live.linesOf(index)).some((line) => line.includes(name));
}

/** Expects for a while that the CLUSTER NODES of all `others` have this name, or that none has. */
export async function expectToStay(
  live: LiveCluster,
  name: string,
  state: 'known' | 'away',
  others: readonly number[],
): Promise<void> {
  for (const endMs = performance.now() + quietMs; performance.now() < endMs;) {
    for (const index of others) expect(await knows(live, index, name)).toBe(state === 'known');
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Keeps replicas from migrating to other masters. */
export const stayPut = { directives: [['cluster-migration-barrier', '100']] } as const;

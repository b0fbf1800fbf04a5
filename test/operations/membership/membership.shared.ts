/** What the tests of the commands that add and remove nodes share. */
import { expect } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import type { LiveCluster } from '../../helpers/servers/clusters.ts';

/** Several node timeouts, in which a removed node must not return. */
const quietMs = 2500;

/** Runs trib, which must leave the nodes with these indexes as they are. Returns its exit code and first error line. */
export async function refusalOf(
  live: LiveCluster,
  indexes: readonly number[],
  words: readonly string[],
): Promise<[code: number | null, line: string]> {
  const before = await live.fingerprint(...indexes);
  const { code, stderr } = await trib(words);
  expect(await live.fingerprint(...indexes)).toBe(before);
  return [code, live.normalise(stderr).split('\n')[0] ?? ''];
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
  for (const endMs = performance.now() + quietMs; performance.now() < endMs; ) {
    for (const index of others) expect(await knows(live, index, name)).toBe(state === 'known');
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

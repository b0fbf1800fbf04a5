/** What the tests of cutover-checks.servers.test.ts and cutover.servers.test.ts share. */
import type { TestNode } from '../../src/testing/index.ts';
import type { Engines } from './scene.ts';

export const bundled: Engines = ['bundled', 'bundled'];
export const cutover = { until: 'cutover' } as const;

export async function limitOf(node: TestNode): Promise<number> {
  return Number(((await node.call('CONFIG', 'GET', 'min-replicas-to-write')) as string[])[1]);
}

/** What the tests of restart.*test.ts share. */
import { expect, onTestFinished } from 'vitest';
import { type Plan, type RestartOptions, restart, type TribEvent } from '../../src/index.ts';
import type { TestNode } from '../../src/testing/index.ts';
import {
  type LiveCluster,
  type LiveClusterOptions,
  startCluster,
  textsOf,
} from '../helpers/servers/clusters.ts';

export let live: LiveCluster;
export let seed: string;
export let plan: Plan;

/** One shard with one key; node 0 is its master. */
export async function start(replicas: number, options: Partial<LiveClusterOptions> = {}): Promise<void> {
  live = await startCluster(1 + replicas, { engine: 'bundled', replicas, ...options });
  onTestFinished(live.stop);
  seed = nodeAt(0).address;
  await nodeAt(0).call('SET', 'key', 'value');
}

export const nodeAt = (index: number): TestNode => live.nodes[index] as TestNode;
export const nodeOn = (port: number): TestNode => nodeAt(live.ports.indexOf(port));
export const roleOf = async (node: TestNode): Promise<string> =>
  String(await node.call('ROLE')).split(',')[0] ?? '';
export const restartEmpty = ({ port }: { readonly port: number }): Promise<void> =>
  nodeOn(port).restart({ data: false });

export async function finish(events: AsyncIterable<TribEvent>): Promise<void> {
  let last: TribEvent | undefined;
  for await (last of events) if (last.type === 'planned') plan = last.plan;
  expect(last).toMatchObject({ type: 'finished', ok: true });
}

export const run = (options: Partial<RestartOptions>): Promise<void> =>
  finish(restart({ seeds: [seed], ...options }));

export async function expectRestored(): Promise<void> {
  expect(await roleOf(nodeAt(0))).toBe('master');
  expect(await textsOf(live, 'DBSIZE')).toEqual(live.nodes.map(() => '1'));
}

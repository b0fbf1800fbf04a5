import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../../helpers/servers/standalone.ts';

const MEET = 2;
let nodes: readonly [Standalone, Standalone];

beforeAll(async () => {
  const start = (): Promise<Standalone> => startStandalone('bundled', ['--cluster-enabled', 'yes']);
  nodes = [await start(), await start()];
});
afterAll(() => Promise.all(nodes.map((node) => node.stop())));

const field = async ({ client }: Standalone, name: string): Promise<number> =>
  Number(new RegExp(`^${name}:(.*)\r$`, 'm').exec(await client.text('CLUSTER', 'INFO'))?.[1] ?? 0);

it('repeats CLUSTER MEET until the other node has received it', async () => {
  const [one, other] = nodes;
  await other.client.text('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', MEET);
  await other.client.text('DEBUG', 'CLOSE-CLUSTER-LINK-ON-PACKET-DROP', 1);
  await one.client.text('CLUSTER', 'MEET', '127.0.0.1', other.port);
  const received = (): Promise<number> => field(other, 'cluster_stats_messages_meet_received');
  await until(async () => (await received()) >= 3, 'repeated MEET messages');
  expect(await field(other, 'cluster_known_nodes')).toBe(1);
  await other.client.text('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -1);
  for (const node of nodes)
    await until(async () => (await field(node, 'cluster_known_nodes')) === 2, 'the other node');
});

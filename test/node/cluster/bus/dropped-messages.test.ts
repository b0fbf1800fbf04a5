import { expect, it } from 'vitest';
import { until } from '../../../helpers/servers/servers.ts';
import { fieldOf, type Standalone, startForTest } from '../../../helpers/servers/standalone.ts';

const MEET = 2;
const start = (): Promise<Standalone> => startForTest('bundled', '--cluster-enabled', 'yes');

const field = async ({ client }: Standalone, name: string): Promise<number> =>
  Number(fieldOf(await client.text('CLUSTER', 'INFO'), name));

it('repeats CLUSTER MEET until the other node has received it', async () => {
  const [one, other] = [await start(), await start()];
  await other.client.text('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', MEET);
  await other.client.text('DEBUG', 'CLOSE-CLUSTER-LINK-ON-PACKET-DROP', 1);
  await one.client.text('CLUSTER', 'MEET', '127.0.0.1', other.port);
  const received = (): Promise<number> => field(other, 'cluster_stats_messages_meet_received');
  await until(async () => (await received()) >= 3, 'repeated MEET messages');
  expect(await field(other, 'cluster_known_nodes')).toBe(1);
  await other.client.text('DEBUG', 'DROP-CLUSTER-PACKET-FILTER', -1);
  for (const node of [one, other])
    await until(async () => (await field(node, 'cluster_known_nodes')) === 2, 'the other node');
});

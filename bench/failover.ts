/**
 * Measures a failover from kill -9 of a master until its replica accepts the first write, compared with redis-server.
 * Each cluster has three masters with a replica each, and the same node timeout.
 */
import { parseNodes } from '../src/protocol/text/nodes.ts';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { type LiveCluster, startCluster } from '../test/helpers/servers/clusters.ts';
import { until } from '../test/helpers/servers/servers.ts';
import { median, milliseconds, type Row } from './measure.ts';
import type { PlainEngine } from './plain-server.ts';

const nodeTimeoutMs = 1000;
/** Clusters per engine. An election has a random delay of up to half a second, so a single round says little. */
const rounds = 7;

/** Returns the ms until a write is accepted again. */
async function failover(live: LiveCluster): Promise<number> {
  const connection = await RawConnection.open(live.ports[0] ?? 0);
  const lines = parseNodes(await connection.text('CLUSTER', 'NODES'));
  connection.close();
  const master = lines.find(({ slots }) => slots.some(({ first }) => first === 0));
  const replica = lines.find(({ masterId }) => masterId === master?.id);
  const client = await RawConnection.open(replica?.port ?? 0);
  await until(
    async () => (await client.text('INFO', 'replication')).includes('master_link_status:up'),
    'the replica in sync',
  );
  // Right after nodes have met, they ping more often than usual.
  await new Promise((resolve) => setTimeout(resolve, 2 * nodeTimeoutMs));
  const key = slotTags()[0] ?? '';
  const startMs = performance.now();
  await live.kill(live.ports.indexOf(master?.port ?? 0));
  // The replica replies with an error until it serves the slot.
  await until(async () => String(await client.call('SET', key, 'x')) === 'OK', 'the first write');
  const tookMs = performance.now() - startMs;
  client.close();
  return tookMs;
}

async function failoverOnNew(engine: PlainEngine): Promise<number> {
  const live = await startCluster(6, { engine, processes: true, replicas: 1, nodeTimeoutMs });
  try {
    return await failover(live);
  } finally {
    await live.stop();
  }
}

export async function failoverRows(): Promise<Row[]> {
  const times: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    times[0].push(await failoverOnNew('bundled'));
    times[1].push(await failoverOnNew('redis-server'));
  }
  const [ours, peer] = [median(times[0]), median(times[1])];
  return [
    {
      name: `from kill -9 of a master to the first accepted write, node timeout ${nodeTimeoutMs} ms; redis-server`,
      ours: milliseconds(ours),
      peer: milliseconds(peer),
      figure: `${(ours / peer).toFixed(2)} x`,
      goal: '<= 1.25 x',
      met: ours / peer <= 1.25,
    },
  ];
}

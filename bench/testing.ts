/** Compares ways to get a cluster of 3+3 nodes for a test: in its process, by trib up, and by redis-servers. */
import { startCluster } from '../src/testing/index.ts';
import { trib } from '../test/helpers/programs/run.ts';
import { startServers } from '../test/helpers/servers/servers.ts';
import { untilOk } from './clusters.ts';
import { median, milliseconds, type Row, rounds, timeCommand } from './measure.ts';

async function inProcess(): Promise<number> {
  const startMs = performance.now();
  const cluster = await startCluster({ masters: 3, replicas: 1 });
  const tookMs = performance.now() - startMs;
  await cluster.stop();
  return tookMs;
}

/** From the start of six redis-servers to a cluster that serves all slots. */
async function byRedisCli(): Promise<number> {
  const startMs = performance.now();
  const servers = await startServers(Array(6).fill('redis-server'));
  try {
    const words = ['--cluster', 'create', ...servers.addresses, '--cluster-replicas', '1', '--cluster-yes'];
    timeCommand('redis-cli', words);
    await untilOk(servers);
    return performance.now() - startMs;
  } finally {
    await servers.stop();
  }
}

async function byTribUp(): Promise<number> {
  const startMs = performance.now();
  const made = await trib(['up', '--port', '0', '--detach', '--json']);
  const tookMs = performance.now() - startMs;
  await trib(['down', '--dir', JSON.parse(made.stdout).dir]);
  return tookMs;
}

export async function testingRows(): Promise<Row[]> {
  const times: [number[], number[], number[]] = [[], [], []];
  for (let round = 0; round < rounds; round++) {
    times[0].push(await inProcess());
    times[1].push(await byTribUp());
    times[2].push(await byRedisCli());
  }
  const [ours, up, peer] = times.map(median) as [number, number, number];
  const row = (name: string, tookMs: number, most: number): Row => ({
    name,
    ours: milliseconds(tookMs),
    peer: milliseconds(peer),
    figure: `${(peer / tookMs).toFixed(1)} x`,
    goal: `>= ${most} x`,
    met: peer / tookMs >= most,
  });
  return [
    row('startCluster() with 3+3 nodes; redis-servers and redis-cli --cluster create', ours, 10),
    row('trib up with 3+3 nodes; redis-servers and redis-cli --cluster create', up, 2),
  ];
}

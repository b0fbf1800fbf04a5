/** Compares reshards over a network, idle and beside a light application. A proxy delays the requests to every node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { redisCli } from '../test/helpers/programs/run.ts';
import { startServers } from '../test/helpers/servers/servers.ts';
import { startSteadyLoad } from './application.ts';
import { expectFilled, fillSlots, untilAgreed, untilOk } from './clusters.ts';
import { belowRow, fasterRow, median, milliseconds, type Row, rounds, timeCommand } from './measure.ts';
import { reshardTools } from './reshard.ts';

interface Scene {
  readonly toolMs: number;
  readonly slots: number;
  /** For a slot of the source that stays. */
  readonly load?: string;
  /** How many times as fast as redis-cli, and as redis-cli with a pipeline of 100. */
  readonly goals: readonly number[];
}

const scenes: readonly Scene[] = [
  { toolMs: 1, slots: 300, goals: [5] },
  { toolMs: 1, slots: 300, load: 'GET {bar}a', goals: [2.5, 1] },
  { toolMs: 1, slots: 300, load: 'MGET {bar}a {bar}b', goals: [2] },
  { toolMs: 30, slots: 60, load: 'MGET {bar}a {bar}b', goals: [4] },
];
const peers = ['redis-cli', 'redis-cli --cluster-pipeline 100'];

export async function networkRows(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const scene of scenes) {
    const { toolMs, slots, load, goals } = scene;
    const results = await measure(scene);
    const [ours = 0, ...theirs] = results.map(({ times }) => median(times));
    const [ourWait = 0, theirWait = 0] = results.map(({ waits }) => median(waits));
    const name = `reshard ${slots} slots x 61 keys from ${toolMs} ms away, ${load ? `beside ${load.split(' ')[0]}` : 'idle'}`;
    rows.push(
      ...goals.map((goal, index) => fasterRow(`${name}; ${peers[index]}`, ours, theirs[index] ?? 0, goal)),
    );
    const waits = { ours: milliseconds(ourWait), peer: milliseconds(theirWait) };
    if (load)
      rows.push({
        ...belowRow('99th percentile of that application; redis-cli', ourWait, 10, 'ms'),
        ...waits,
      });
  }
  return rows;
}

async function ask(port: number, ...words: string[]): Promise<string> {
  return (await redisCli(['-p', String(port), ...words])).stdout.trim();
}

/** For trib, and then for each peer. Each run moves the next slots of the first master. */
async function measure({
  toolMs,
  slots,
  load,
  goals,
}: Scene): Promise<{ times: number[]; waits: number[] }[]> {
  const servers = await startServers(['redis-server', 'redis-server', 'redis-server']);
  const ports = servers.nodes.map(({ port }) => port);
  const proxy = spawn(process.execPath, ['bench/delay-proxy.mjs', ...[1, toolMs, ...ports].map(String)], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const proxyEnded = once(proxy, 'exit');
  try {
    const proxied: number[] = JSON.parse(String((await once(proxy.stdout, 'data'))[0]));
    for (const [index, port] of ports.entries())
      await ask(port, 'CONFIG', 'SET', 'cluster-announce-port', String(proxied[index]));
    const addresses = proxied.map((port) => `127.0.0.1:${port}`);
    timeCommand('redis-cli', ['--cluster', 'create', ...addresses, '--cluster-yes']);
    await untilOk(servers);
    const [from = '', to = ''] = await Promise.all(ports.map((port) => ask(port, 'CLUSTER', 'MYID')));
    const filling = { firstSlot: 0, slots: 5000, keysEach: 61, bytesEach: 100 };
    await fillSlots(ports[0] ?? 0, filling);
    const tools = reshardTools(addresses[0] ?? '', slots).slice(0, 1 + goals.length);
    const results = tools.map((tool) => ({ tool, times: [] as number[], waits: [] as number[] }));
    for (let round = 0; round < Math.min(rounds, Math.floor(filling.slots / slots / tools.length)); round++) {
      for (const { tool, times, waits } of results) {
        const end = load === undefined ? undefined : await startSteadyLoad(ports[0] ?? 0, load);
        times.push(tool(from, to));
        waits.push((await end?.()) ?? 0);
        await untilAgreed(ports);
      }
    }
    await expectFilled(servers, [filling]);
    return results;
  } finally {
    proxy.stdin.end();
    await proxyEnded;
    await servers.stop();
  }
}

/** Compares a reshard over a slow network, which is simulated by a proxy that delays requests to every node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { type Servers, startServers } from '../test/helpers/servers/servers.ts';
import { expectFilled, fillSlots, migrateMs, untilAgreed, untilOk } from './clusters.ts';
import { fasterRow, median, migrateRow, type Row, rounds, timeCommand } from './measure.ts';
import { pauseRow, watchPauses } from './pause-watch.ts';

const delayMs = 1;
const slots = 500;
const keysEach = 61;
const filling = { firstSlot: 0, slots, keysEach, bytesEach: 100 };

export async function slowNetworkRows(): Promise<Row[]> {
  const servers = await startServers(['redis-server', 'redis-server', 'redis-server']);
  const proxy = spawn(
    process.execPath,
    ['bench/delay-proxy.mjs', String(delayMs), ...servers.nodes.map(({ port }) => String(port))],
    { stdio: ['pipe', 'pipe', 'inherit'] },
  );
  const proxyEnded = once(proxy, 'exit');
  try {
    const [line] = await once(proxy.stdout, 'data');
    const ports: number[] = JSON.parse(String(line));
    await announce(servers, ports);
    const addresses = ports.map((port) => `127.0.0.1:${port}`);
    timeCommand('redis-cli', ['--cluster', 'create', ...addresses, '--cluster-yes']);
    await untilOk(servers);
    await fillSlots(servers.nodes[0]?.port ?? 0, filling);
    const { times, migrate, pauses, idleMs } = await reshardTimes(servers, addresses[0] ?? '');
    await expectFilled(servers, [filling]);
    const roundTrip = `${(await roundTripMs(ports[0] ?? 0)).toFixed(1)} ms`;
    const name = `reshard ${slots} slots x ${keysEach} keys, a round trip taking ${roundTrip}`;
    const unlimited = `${name}, --max-load 100`;
    const [ours = 0, theirs = 0, piped = 0, givingWay = 0] = times.map(median);
    const [ourPause = 0, theirPause = 0] = pauses.map(median);
    return [
      fasterRow(`${name}; redis-cli`, givingWay, theirs, 0.5),
      fasterRow(`${unlimited}; redis-cli`, ours, theirs, 20),
      fasterRow(`${unlimited}; redis-cli --cluster-pipeline 100`, ours, piped, 1),
      migrateRow(unlimited, ours, median(migrate)),
      pauseRow('that reshard; redis-cli', ourPause, theirPause, idleMs),
    ];
  } finally {
    proxy.stdin.end();
    await proxyEnded;
    await servers.stop();
  }
}

async function announce(servers: Servers, ports: readonly number[]): Promise<void> {
  for (const [index, { port }] of servers.nodes.entries()) {
    const connection = await RawConnection.open(port);
    await connection.text('CONFIG', 'SET', 'cluster-announce-port', ports[index] ?? 0);
    connection.close();
  }
}

interface Measured {
  /**
   * Durations in ms of trib with --max-load 100, redis-cli, redis-cli with a pipeline of 100, and trib as it gives way
   * to the client that measures the pauses. They move the same slots back and forth.
   */
  readonly times: readonly number[][];
  /** What the source spent in MIGRATE during each run of trib, in ms. */
  readonly migrate: readonly number[];
  /** Longest pause of a client of the source in ms, in the same order. */
  readonly pauses: readonly number[][];
  readonly idleMs: number;
}

async function reshardTimes(servers: Servers, seed: string): Promise<Measured> {
  const byTrib =
    (...more: readonly string[]) =>
    (from: string, to: string): number =>
      timeCommand(process.execPath, [
        ...['bin/run.js', 'reshard', seed, '--from', from, '--to', to, '--slots', String(slots), '--yes'],
        ...more,
      ]);
  const byRedisCli =
    (...more: readonly string[]) =>
    (from: string, to: string): number =>
      timeCommand('redis-cli', [
        ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
        ...['--cluster-slots', String(slots), '--cluster-yes', ...more],
      ]);
  const tools = [
    byTrib('--max-load', '100'),
    byRedisCli(),
    byRedisCli('--cluster-pipeline', '100'),
    byTrib(),
  ];
  const ports = servers.nodes.map(({ port }) => port);
  const idle = await watchPauses(ports[0] ?? 0, 'a');
  await new Promise((resolve) => setTimeout(resolve, 1000));
  const idleMs = await idle.end();
  const times: number[][] = tools.map(() => []);
  const migrate: number[] = [];
  const pauses: number[][] = tools.map(() => []);
  let [source = 0, target = 0] = ports;
  let [from = '', to = ''] = await Promise.all(ports.map(idAt));
  for (let round = 0; round < rounds; round++) {
    for (const [index, tool] of tools.entries()) {
      const watch = await watchPauses(source, 'a');
      const beforeMs = await migrateMs(servers);
      times[index]?.push(tool(from, to));
      if (index === 0) migrate.push((await migrateMs(servers)) - beforeMs);
      pauses[index]?.push(await watch.end());
      [from, to] = [to, from];
      [source, target] = [target, source];
      await untilAgreed(ports);
    }
  }
  return { times, migrate, pauses, idleMs };
}

async function idAt(port: number): Promise<string> {
  const connection = await RawConnection.open(port);
  const id = await connection.text('CLUSTER', 'MYID');
  connection.close();
  return id;
}

/** Returns the median duration of a PING, which includes the overhead of the proxy. */
async function roundTripMs(port: number): Promise<number> {
  const connection = await RawConnection.open(port);
  const times: number[] = [];
  for (let count = 0; count < 50; count++) {
    const startMs = performance.now();
    await connection.text('PING');
    times.push(performance.now() - startMs);
  }
  connection.close();
  return median(times);
}

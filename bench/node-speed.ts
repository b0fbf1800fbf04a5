/**
 * Compares the speed of the node with redis-server: the default tests of redis-benchmark on both alternately, and the
 * time until the node accepts connections. redis-benchmark occupies one core; on a machine with two, the server
 * shares the other with everything else. Each ratio compares two consecutive runs; the median ratio is reported,
 * together with the CPU time per request, which depends less on the load of the machine. The CPU time of LRANGE
 * includes the LPUSH that fills the list.
 */
import { spawnSync } from 'node:child_process';
import { availableParallelism, loadavg } from 'node:os';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { aboveRow, median, type Row, rounds, timeCommand } from './measure.ts';
import { type PlainServer, startPlain } from './plain-server.ts';

const pipelines = [
  { pipeline: 1, requests: 30_000, goal: 0.9 },
  { pipeline: 16, requests: 200_000, goal: 0.8 },
] as const;

interface Test {
  readonly name: string;
  /** Arguments of redis-benchmark: one of its tests, or a command. */
  readonly words: readonly string[];
  /** Number of requests, relative to the other tests. */
  readonly share: number;
  /** The goal with sixteen requests at a time, if it is another one. */
  readonly pipelinedGoal?: number;
  /** Throws if the data of the group are not what this many requests of each test leave. */
  readonly check?: (server: PlainServer, requests: number) => Promise<void>;
}

const expectReply =
  (wanted: (requests: number) => number, ...command: readonly string[]) =>
  async ({ port }: PlainServer, requests: number): Promise<void> => {
    const client = await RawConnection.open(port);
    const reply = await client.call(...command);
    client.close();
    if (reply !== wanted(requests))
      throw new Error(`${command.join(' ')} returned ${reply} instead of ${wanted(requests)}`);
  };

/** Adds the counters that INCR has increased. */
const sumOfCounters = `local sum = 0
for _, key in ipairs(redis.call('KEYS', 'counter:*')) do sum = sum + redis.call('GET', key) end
return sum`;

const own = (name: string, more: Partial<Test> = {}): Test => ({
  name: name.toUpperCase(),
  words: ['-t', name],
  share: 1,
  ...more,
});

/** Tests in the same line share their keys: some add elements that others remove. */
const tests: readonly (readonly Test[])[] = [
  [own('ping_inline'), own('ping_mbulk')],
  [
    own('set'),
    own('get'),
    {
      name: 'EVAL of a GET',
      words: ['EVAL', "return redis.call('GET', KEYS[1])", '1', 'key:__rand_int__'],
      share: 0.5,
    },
    own('incr', { check: expectReply((requests) => requests, 'EVAL', sumOfCounters, '0') }),
  ],
  [own('lpush'), own('rpush'), own('lpop'), own('rpop', { check: expectReply(() => 0, 'LLEN', 'mylist') })],
  [own('sadd'), own('spop')],
  [own('hset')],
  [own('zadd'), own('zpopmin')],
  [100, 300, 500, 600].map((count) => own(`lrange_${count}`, { share: 0.2 })),
  [own('mset', { share: 0.2, pipelinedGoal: 0.75 })],
  [
    {
      ...{ name: 'XADD', words: ['XADD', 'mystream', '*', 'field', 'value'], share: 1, pipelinedGoal: 0.75 },
      check: expectReply((requests) => requests, 'XLEN', 'mystream'),
    },
  ],
];

/** Returns requests per second. */
function redisBenchmark(port: number, { words, share }: Test, pipeline: number, requests: number): number {
  const counts = ['-r', '100000', '-n', String(Math.ceil(requests * share)), '-P', String(pipeline)];
  const { stdout, status } = spawnSync(
    'redis-benchmark',
    ['-p', String(port), ...counts, '--csv', ...words],
    {
      encoding: 'utf8',
    },
  );
  if (status !== 0) throw new Error(`redis-benchmark ended with ${status}`);
  // The last line has the result of the test; lines before it are from its preparation.
  const [, rate] = /^"[^"]*","([\d.]+)"/.exec(stdout.trim().split('\n').at(-1) ?? '') ?? [];
  if (!(Number(rate) > 0)) throw new Error(`unexpected output of redis-benchmark: ${stdout}`);
  return Number(rate);
}

interface Run {
  /** Requests per second. */
  readonly rate: number;
  /** CPU time of the server per request. */
  readonly cpuMicroseconds: number;
}

/** Runs tests that share their keys, on an empty server. */
async function runGroup(
  server: PlainServer,
  group: readonly Test[],
  pipeline: number,
  requests: number,
): Promise<Run[]> {
  const client = await RawConnection.open(server.port);
  await client.text('FLUSHALL');
  client.close();
  const runs = group.map((test) => {
    const beforeMs = server.cpuMs();
    const rate = redisBenchmark(server.port, test, pipeline, requests);
    const tookMs = server.cpuMs() - beforeMs;
    return { rate, cpuMicroseconds: (tookMs * 1000) / (requests * test.share) };
  });
  for (const { check, share } of group) await check?.(server, Math.ceil(requests * share));
  return runs;
}

interface Peer {
  readonly peerName: string;
  /** For all tests. Default: that of the test or the pipeline. */
  readonly goal?: number;
}

/** Runs all tests on both nodes by turns. */
export async function speedRows(bundled: PlainServer, peer: PlainServer, options: Peer): Promise<Row[]> {
  const rows: Row[] = [];
  for (const each of pipelines) rows.push(...(await pipelineRows(bundled, peer, each, options)));
  return rows;
}

async function pipelineRows(
  bundled: PlainServer,
  peer: PlainServer,
  { pipeline, requests, goal }: (typeof pipelines)[number],
  options: Peer,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const group of tests) {
    const turns: { ours: Run[]; peers: Run[] }[] = [];
    for (let round = 0; round <= rounds; round++) {
      const ours = await runGroup(bundled, group, pipeline, requests);
      const peers = await runGroup(peer, group, pipeline, requests);
      // The first round warms up.
      if (round > 0) turns.push({ ours, peers });
    }
    for (const [at, test] of group.entries()) {
      const ours = turns.flatMap((turn) => turn.ours[at] ?? []);
      const peers = turns.flatMap((turn) => turn.peers[at] ?? []);
      const name = `node: ${test.name} -P ${pipeline}; ${options.peerName}`;
      const own = pipeline === 1 ? goal : (test.pipelinedGoal ?? goal);
      rows.push(rateRow(name, ours, peers, options.goal ?? own));
    }
  }
  return rows;
}

function rateRow(name: string, ours: readonly Run[], peers: readonly Run[], goal: number): Row {
  const ratio = median(ours.map(({ rate }, turn) => rate / (peers[turn]?.rate ?? Number.NaN)));
  return {
    name,
    ours: shown(ours),
    peer: shown(peers),
    figure: `${ratio.toFixed(2)} x`,
    goal: `>= ${goal} x`,
    met: ratio >= goal,
  };
}

function shown(runs: readonly Run[]): string {
  const microseconds = median(runs.map(({ cpuMicroseconds }) => cpuMicroseconds));
  return `${Math.round(median(runs.map(({ rate }) => rate)))}/s, ${microseconds.toFixed(1)} us`;
}

export async function nodeSpeed(): Promise<Row[]> {
  const bundled = await startPlain('bundled');
  const redisServer = await startPlain('redis-server');
  const busyBefore = loadavg()[0] ?? 0;
  let rows: Row[];
  try {
    rows = await speedRows(bundled, redisServer, { peerName: 'redis-server' });
  } finally {
    await Promise.all([bundled.stop(), redisServer.stop()]);
  }
  process.stdout.write(
    `redis-benchmark -c 50 -d 3 -r 100000 by turns, medians of ${rounds}; it keeps a core busy. us: CPU time per request. ` +
      `${availableParallelism()} cores, load ${busyBefore.toFixed(1)} before and ${(loadavg()[0] ?? 0).toFixed(1)} after.\n`,
  );
  rows.push(await readyRow());
  return rows;
}

async function readyRow(): Promise<Row> {
  const [ready, bare]: [number[], number[]] = [[], []];
  for (let round = 0; round < 7; round++) {
    bare.push(timeCommand(process.execPath, ['-e', '0']));
    const server = await startPlain('bundled');
    ready.push(server.readyMs);
    await server.stop();
  }
  return aboveRow('node: ready for connections', median(ready), median(bare), 150);
}

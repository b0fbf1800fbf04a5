/** Compares reshards with redis-cli, on three masters of redis-server. */
import { spawn } from 'node:child_process';
import { expectFilled, fillSlots, idsOf, threeMasters, untilAgreed } from './clusters.ts';
import { fasterRow, median, type Row, rounds, timeCommand } from './measure.ts';

/** Medians in ms of trib, redis-cli, and redis-cli with a pipeline of 100. */
type Times = readonly [number, number, number];

/** Takes 50 ms. Redis 7.2 and newer freeze TIME in a script, so the loop is bounded. */
const slowScript = `local function now() local time = redis.call('TIME') return time[1] * 1000 + time[2] / 1000 end
local last = now() + 50
for _ = 1, 100000 do if now() >= last then break end end`;

/** Moves the same slots back and forth. */
async function reshardTimes(slots: number, keysEach: number, script?: string): Promise<Times> {
  const servers = await threeMasters();
  const repeat = ['-p', `${servers.nodes[0]?.port}`, '-r', '-1', '-i', '0.45'];
  const client =
    script === undefined
      ? undefined
      : spawn('redis-cli', [...repeat, 'EVAL', script, '1', 'bar'], { stdio: 'ignore' });
  try {
    const [seed = ''] = servers.addresses;
    const [a = '', b = ''] = await idsOf(servers);
    const filling = { firstSlot: 0, slots, keysEach, bytesEach: 100 };
    if (keysEach > 0) await fillSlots(servers.nodes[0]?.port ?? 0, filling);
    const tools = reshardTools(seed, slots);
    const times: [number[], number[], number[]] = [[], [], []];
    let [from, to] = [a, b];
    for (let round = 0; round < rounds; round++) {
      for (const [index, tool] of tools.entries()) {
        times[index]?.push(tool(from, to));
        [from, to] = [to, from];
        // The other nodes learn the new owners by gossip. Wait, so that each tool starts with a consistent cluster.
        await untilAgreed(servers.nodes.map(({ port }) => port));
      }
    }
    await expectFilled(servers, keysEach > 0 ? [filling] : []);
    return [median(times[0]), median(times[1]), median(times[2])];
  } finally {
    client?.kill();
    await servers.stop();
  }
}

type Reshard = (from: string, to: string) => number;

/** Returns functions that reshard and return the duration in ms: trib, redis-cli, redis-cli with a pipeline of 100. */
export function reshardTools(seed: string, slots: number): readonly [Reshard, Reshard, Reshard] {
  const byRedisCli =
    (...more: readonly string[]): Reshard =>
    (from, to) =>
      timeCommand('redis-cli', [
        ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
        ...['--cluster-slots', String(slots), '--cluster-yes', ...more],
      ]);
  const byTrib: Reshard = (from, to) =>
    timeCommand(process.execPath, [
      'bin/run.js',
      'reshard',
      seed,
      '--from',
      from,
      '--to',
      to,
      '--slots',
      String(slots),
      '--yes',
    ]);
  return [byTrib, byRedisCli(), byRedisCli('--cluster-pipeline', '100')];
}

/** Moves slots from two masters to the third, on a new cluster for each run. Returns the median of each tool in ms. */
async function reshardFromAllTimes(slots: number, keysEach: number): Promise<[number, number, number]> {
  const times: [number[], number[], number[]] = [[], [], []];
  for (let run = 0; run < rounds * times.length; run++) {
    const servers = await threeMasters();
    try {
      const [seed = ''] = servers.addresses;
      const [, , target = ''] = await idsOf(servers);
      // Each source gives its lowest slots, about half of the total, so fill slightly more than that.
      const fillings = [0, 5461].map((firstSlot) => ({
        firstSlot,
        slots: slots / 2 + 5,
        keysEach,
        bytesEach: 100,
      }));
      for (const [index, filling] of fillings.entries()) {
        await fillSlots(servers.nodes[index]?.port ?? 0, filling);
      }
      const which = run % times.length;
      const tool = reshardTools(seed, slots)[which];
      if (tool !== undefined) times[which]?.push(tool('all', target));
      await expectFilled(servers, fillings);
    } finally {
      await servers.stop();
    }
  }
  return [median(times[0]), median(times[1]), median(times[2])];
}

export async function reshardRows(): Promise<Row[]> {
  const [ours, cli, piped] = await reshardTimes(1000, 61);
  const [all, allCli, allPiped] = await reshardFromAllTimes(1000, 61);
  const [empty, emptyCli] = await reshardTimes(4096, 0);
  const [beside, besideCli] = await reshardTimes(1000, 61, slowScript);
  const [keyed, keyedCli] = await reshardTimes(1000, 61, `${slowScript} redis.call('GET', KEYS[1])`);
  return [
    fasterRow('reshard 1000 slots x 61 keys of 100 B; redis-cli', ours, cli, 1.5),
    fasterRow('reshard 1000 slots x 61 keys of 100 B; redis-cli --cluster-pipeline 100', ours, piped, 1),
    fasterRow('the same from two masters to the third; redis-cli', all, allCli, 1.5),
    fasterRow('the same from two masters to the third; redis-cli --cluster-pipeline 100', all, allPiped, 1),
    fasterRow('reshard 1000 slots beside a script of 50 ms twice a second; redis-cli', beside, besideCli, 1),
    fasterRow('the same if the script reads a key; redis-cli', keyed, keyedCli, 1),
    fasterRow('reshard 4096 empty slots; redis-cli', empty, emptyCli, 8),
  ];
}

/** Compares an idle reshard with --durable with redis-cli, and its memory with that for ten times the keys. */
import { startCluster } from '../test/helpers/servers/clusters.ts';
import { expectFilled, fillSlots, untilAgreed } from './clusters.ts';
import { fasterRow, median, type Row, rounds, timeWithUsage } from './measure.ts';
import { reshardTools } from './reshard.ts';

const slots = 1000;

export async function durableRows(): Promise<Row[]> {
  const [few, many] = [await measure(61, rounds), await measure(610, 1)];
  const growth = many.megabytes / few.megabytes;
  return [
    fasterRow(
      'reshard --durable of 1000 slots x 61 keys, with replicas; redis-cli',
      few.oursMs,
      few.theirsMs,
      1,
    ),
    fasterRow('the same with 610 keys in each; redis-cli', many.oursMs, many.theirsMs, 1),
    {
      name: 'peak memory of trib with 610,000 keys; with 61,000',
      ...{ ours: `${many.megabytes} MB`, peer: `${few.megabytes} MB` },
      ...{ figure: `${growth.toFixed(2)} x`, goal: '<= 1.25 x', met: growth <= 1.25 },
    },
  ];
}

/** trib moves the slots, and redis-cli moves them back. */
async function measure(keysEach: number, count: number) {
  await using cluster = await startCluster(6, { engine: 'redis-server', replicas: 1, nodeTimeoutMs: 15_000 });
  const filling = { firstSlot: 0, slots, keysEach, bytesEach: 100 };
  await fillSlots(cluster.ports[0] ?? 0, filling);
  const [from, to] = [cluster.idOf(0), cluster.idOf(1)];
  const words = ['reshard', cluster.seed, '--range', `0-${slots - 1}`, '--to', to, '--durable', '--yes'];
  const runs = [];
  for (let round = 0; round < count; round++) {
    const ours = timeWithUsage(cluster.dir, ['bin/run.js', ...words]);
    runs.push({ ...ours, theirsMs: reshardTools(cluster.seed, slots)[1](to, from) });
    await untilAgreed(cluster.ports);
  }
  await expectFilled({ nodes: cluster.nodes.slice(0, 3) }, [filling]);
  return {
    oursMs: median(runs.map(({ tookMs }) => tookMs)),
    theirsMs: median(runs.map(({ theirsMs }) => theirsMs)),
    megabytes: Math.round(median(runs.map(({ used }) => used.maxRSS)) / 1000),
  };
}

/** Compares a rebalance from 6 to 12 masters with redis-cli. Each master has a replica, and each source a light application. */
import { startCluster } from '../src/testing/index.ts';
import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { startSteadyLoad } from './application.ts';
import { expectFilled, fillSlots, untilAgreed } from './clusters.ts';
import { fasterRow, median, type Row, rounds, timeCommand } from './measure.ts';

const keys = { keysEach: 18, bytesEach: 100 };
const trib = (...words: string[]): number => timeCommand(process.execPath, ['bin/run.js', ...words]);

export async function scaleOutRow(): Promise<Row> {
  const [ours, theirs]: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    ours.push(await measure((seed) => trib('rebalance', seed, '--use-empty-masters', '--yes')));
    theirs.push(
      await measure((seed) =>
        timeCommand('redis-cli', ['--cluster', 'rebalance', seed, '--cluster-use-empty-masters']),
      ),
    );
  }
  const name = 'rebalance from 6 to 12 masters with replicas, 295,000 keys, beside GET; redis-cli';
  return fasterRow(name, median(ours), median(theirs), 1);
}

async function measure(rebalance: (seed: string) => number): Promise<number> {
  await using cluster = await startCluster({
    engine: 'redis-server',
    masters: 6,
    replicas: 1,
    spares: 12,
    config: { 'cluster-node-timeout': '15000' },
  });
  const [masters, spares, nodes] = [[...cluster.masters], [...cluster.spares], [...cluster.nodes]];
  const seed = masters[0]?.address ?? '';
  const ranges = masters.flatMap(({ port, slots }) => slots.map((range) => ({ port, ...range })));
  for (const { port, first, last } of ranges)
    await fillSlots(port, { firstSlot: first, slots: last - first + 1, ...keys });
  for (const [index, { address }] of spares.entries())
    trib(
      'add-node',
      address,
      seed,
      '--yes',
      ...(index < 6 ? [] : ['--replica', '--master-id', spares[index - 6]?.address ?? '']),
    );
  trib('wait', seed, '--for', 'replicas');
  // Both tools move the lowest slots of a master.
  const ends = await Promise.all(
    ranges.map(({ port, last }) => startSteadyLoad(port, `GET {${slotTags()[last]}}:0`)),
  );
  const tookMs = rebalance(seed);
  await Promise.all(ends.map((end) => end()));
  await untilAgreed(nodes.map(({ port }) => port));
  await expectFilled({ nodes: [...masters, ...spares.slice(0, 6)] }, [
    { firstSlot: 0, slots: 16_384, ...keys },
  ]);
  return tookMs;
}

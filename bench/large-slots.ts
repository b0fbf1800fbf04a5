/** Moves a million small keys in slots of 490 beside a light client, between masters with a replica each. */
import { startCluster } from '../test/helpers/servers/clusters.ts';
import { expectFilled, fillSlots, idsOf, untilAgreed } from './clusters.ts';
import { fasterRow, median, type Row, rounds, timeCommand } from './measure.ts';
import { watchReplies } from './pause-watch.ts';

const filling = { firstSlot: 0, slots: 2048, keysEach: 490, bytesEach: 40 };
const slots = String(filling.slots);
/** Its slot, 3300, stays on the source. */
const stayingKey = 'b';

type Words = (seed: string, from: string, to: string) => readonly [program: string, words: string[]];

const byTrib: Words = (seed, from, to) => [
  process.execPath,
  ['bin/run.js', 'reshard', seed, '--from', from, '--to', to, '--slots', slots, '--yes'],
];
const byPeer: Words = (seed, from, to) => [
  'redis-cli',
  [
    ...['--cluster', 'reshard', seed, '--cluster-from', from, '--cluster-to', to],
    ...['--cluster-slots', slots, '--cluster-yes'],
  ],
];

export async function largeSlotRows(): Promise<Row[]> {
  const [ours, theirs]: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    ours.push(await measure(byTrib));
    theirs.push(await measure(byPeer));
  }
  return [fasterRow('reshard of a million keys in slots of 490', median(ours), median(theirs), 1)];
}

async function measure(wordsOf: Words): Promise<number> {
  const cluster = await startCluster(6, { engine: 'redis-server', replicas: 1, nodeTimeoutMs: 15_000 });
  try {
    const [port = 0] = cluster.ports;
    await fillSlots(port, filling);
    const [from = '', to = ''] = await idsOf(cluster);
    const client = await watchReplies(port, ['GET', stayingKey], 5);
    const tookMs = timeCommand(...wordsOf(cluster.addresses[0] ?? '', from, to));
    await client.end();
    await untilAgreed(cluster.ports.slice(0, 3));
    await expectFilled({ nodes: cluster.nodes.slice(0, 3) }, [filling]);
    return tookMs;
  } finally {
    await cluster.stop();
  }
}

/**
 * The account on a cluster whose clients write, delete and let keys expire. `npm run test:long -- losses` runs 50
 * seeds of each.
 */
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../src/core/random.ts';
import { defaultMoveOptions, fix, type MoveOptions, reshard } from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import type { RawConnection } from '../helpers/clients/raw-connection.ts';
import { announceLossyPorts, losableValue } from '../helpers/faults/lossy-port.ts';
import { allEngines, byDefault, describeOn, on, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { follow } from './clients.ts';
import { type Ran, runToEnd, succeed, waysOf } from './scene.ts';

const seeds = Number(process.env['TRIB_SEEDS'] ?? 1);
const lostPerMille = Number(process.env['TRIB_LOST_PER_MILLE'] ?? 50);
const [movingKeys, stayingKeys] = [20_000, 5000];
const movingSlots = 200;

/** Hash tags of the slots that move, and of others of the same master. */
const tags = Array.from({ length: 60_000 }, (_, number) => ({
  tag: `{${number}}`,
  slot: keySlot(`${number}`),
}));
const moving = tags.filter(({ slot }) => slot < movingSlots).map(({ tag }) => tag);
const staying = tags.filter(({ slot }) => slot >= 1000 && slot < 1100).map(({ tag }) => tag);

/** Returns a function that fills the cluster, and moves the keys under traffic while the target loses some. */
async function startMoves(engine: TestEngine, way: MoveOptions['engine']) {
  const cluster = await startCluster({
    ...on(engine),
    masters: 2,
    config: { appendonly: 'no', 'cluster-node-timeout': '1000' },
  });
  onTestFinished(() => cluster.stop());
  let loses = (): boolean => false;
  onTestFinished(await announceLossyPorts(cluster, () => loses()));
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 20_000);
  const [source, target] = cluster.nodes as [TestNode, TestNode];
  const move = (to: TestNode, maxLoadPercent: number) =>
    reshard({
      seeds: cluster.addresses,
      maxLoadPercent,
      request: () => ({
        ranges: [{ first: 0, last: movingSlots - 1 }],
        targetId: to.id,
        options: { ...defaultMoveOptions, engine: way },
      }),
    });

  return async (seed: number, perMille: number): Promise<Ran> => {
    const random = seededRandom(seed);
    // All keys in one slot, in a few, or in many.
    const used = moving.slice(0, [moving.length, 1, 8][seed % 3]);
    const keys = [
      ...Array.from({ length: movingKeys }, (_, index) => `${used[index % used.length]}key${index}`),
      ...Array.from({ length: stayingKeys }, (_, index) => `${staying[index % staying.length]}key${index}`),
    ];
    await source.send(
      keys.map((key, index) => ['SET', key, losableValue, ...(index % 10 === 0 ? ['EX', 3600] : [])]),
    );
    const stop = await startTraffic(keys, seed, source.port);
    loses = () => random.below(1000) < perMille;
    const ran = await runToEnd(move(target, seed % 5 === 4 ? 15 : 100));
    loses = () => false;
    await stop();
    if (seeds > 1) {
      for (const node of cluster.nodes) await node.call('FLUSHALL');
      await succeed(fix({ seeds: cluster.addresses }));
      await succeed(move(source, 100));
    }
    return ran;
  };
}

/** Three clients that send as fast as they can; a quarter of their commands delete one of the keys. */
async function startTraffic(
  keys: readonly string[],
  seed: number,
  port: number,
): Promise<() => Promise<unknown>> {
  let [commands, isStopped] = [0, false];
  const work = async (client: number): Promise<void> => {
    const random = seededRandom(seed * 3 + client);
    const connections = new Map<number, RawConnection>();
    for (; !isStopped; commands++) {
      const key = keys[random.below(keys.length)] as string;
      const choices = [
        ['DEL', key],
        ['SET', key, 'changed'],
        ['SET', key.replace('key', 'new'), 'added'],
        ['SET', key.replace('key', 'brief'), 'soon gone', 'PX', `${1 + random.below(200)}`],
      ];
      await follow(connections, port, choices[random.below(choices.length)] as string[]);
    }
    for (const connection of connections.values()) connection.close();
  };
  const working = Promise.all([0, 1, 2].map(work));
  await until(() => commands > 100, 'traffic');
  return () => {
    isStopped = true;
    return working;
  };
}

describeOn(allEngines, (engine) => {
  const options = { timeout: 180_000 * seeds };
  // MIGRATE takes the same path on any server.
  const testsMigrate = byDefault('redis-server').includes(engine);
  const ways = waysOf(engine, 'reshard').filter((way) => way === 'atomic' || testsMigrate);
  it.each(ways)('reports a target that silently drops keys (%s)', options, async (way) => {
    const run = await startMoves(engine, way);
    const missed: string[] = [];
    let doubts = 0;
    for (let seed = 0; seed < seeds; seed++) {
      const { code, text, account } = await run(seed, lostPerMille);
      const isLoss =
        code === 1 && text.includes('loses keys that it has acknowledged') && account?.missing.length;
      // One DEL could explain a loss in one slot. On a starved machine, clients also delete many keys between two looks.
      if (!isLoss && account?.doubt?.includes('right after their arrival')) doubts++;
      else if (!isLoss) missed.push(`seed ${seed}: exit code ${code}, ${account?.doubt} ${text}`);
    }
    if (seeds > 1)
      console.log(
        `${engine}, ${way}: ${seeds - doubts - missed.length} losses and ${doubts} doubts of ${seeds}`,
      );
    expect(missed).toEqual([]);
  });

  it.each(ways)('raises no alarm for a healthy target (%s)', options, async (way) => {
    const run = await startMoves(engine, way);
    const alarms: string[] = [];
    for (let seed = 0; seed < seeds; seed++) {
      const { code, text, account } = await run(seed, 0);
      if (code !== 0 || account?.doubt !== undefined) alarms.push(`seed ${seed}: ${account?.doubt} ${text}`);
    }
    expect(alarms).toEqual([]);
  });

  if (!testsMigrate) return;

  it('stops early if no key arrives', options, async () => {
    const { code, account } = await (await startMoves(engine, 'migrate'))(0, 1000);
    expect(code).toBe(1);
    expect(account?.leftOnSource).toBeGreaterThan(movingKeys / 2);
  });
});

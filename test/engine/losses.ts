/** The account of a move whose clients write, delete and let keys expire, and whose target may silently drop keys. */
import { ok } from 'node:assert/strict';
import { defaultMoveOptions, reshard } from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../src/testing/index.ts';
import type { RawConnection } from '../helpers/clients/raw-connection.ts';
import { until } from '../helpers/servers/servers.ts';
import type { Scenario } from '../sim/world/seeds.ts';
import type { World } from '../sim/world/world.ts';
import { follow } from './clients.ts';
import { runToEnd } from './scene.ts';

const [movingKeys, stayingKeys] = [20_000, 5000];
const movingSlots = 200;

/** Hash tags of the slots that move, and of others of the same master. */
const tags = Array.from({ length: 60_000 }, (_, number) => `{${number}}`);
const moving = tags.filter((tag) => keySlot(tag) < movingSlots);
const staying = tags.filter((tag) => keySlot(tag) >= 1000 && keySlot(tag) < 1100);

/** The seeds take turns. */
export const cases = [
  { way: 'migrate', lostPerMille: 0 },
  { way: 'atomic', lostPerMille: 0 },
  { way: 'migrate', lostPerMille: 50 },
  { way: 'atomic', lostPerMille: 50 },
  { way: 'migrate', lostPerMille: 1000 },
] as const;

export const losses: Scenario = {
  name: 'losses',
  async run(world, seed) {
    const { way, lostPerMille } = cases[seed % cases.length] ?? cases[0];
    world.network.quality = { latencyMs: world.pick([0.1, 0.3]), late: 0, split: 0 };
    const cluster = await startCluster({ masters: 2 });
    const [source, target] = cluster.nodes as [TestNode, TestNode];
    for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 20_000);
    // All keys in one slot, in a few, or in many. A move that stops still finishes its open slots.
    // In an atomic migration, a DEL at the hand-over explains the missing keys of one slot, so a loss needs many.
    const usesAll = lostPerMille === 1000 || (way === 'atomic' && lostPerMille > 0);
    const used = moving.slice(0, usesAll ? undefined : world.pick([1, 8, undefined]));
    const keys = [
      ...Array.from({ length: movingKeys }, (_, index) => `${used[index % used.length]}key${index}`),
      ...Array.from({ length: stayingKeys }, (_, index) => `${staying[index % staying.length]}key${index}`),
    ];
    await source.send(keys.map((key, index) => ['SET', key, 'v', ...(index % 10 === 0 ? ['EX', 3600] : [])]));
    await startTraffic(world, keys, source.port);
    loseKeys(world, lostPerMille);
    const { code, text, account } = await runToEnd(
      reshard({
        seeds: cluster.addresses,
        maxLoadPercent: world.random.below(5) === 0 ? 15 : 100,
        request: () => ({
          ranges: [{ first: 0, last: movingSlots - 1 }],
          targetId: target.id,
          options: { ...defaultMoveOptions, engine: way },
        }),
      }),
    );
    const result = `${way}, ${used.length} hash tags, ${lostPerMille} of 1000 lost: exit code ${code}, ${account?.doubt} ${text}`;
    if (lostPerMille === 0) {
      ok(code === 0 && account?.doubt === undefined, result);
      return { healthy: 1 };
    }
    if (lostPerMille === 1000) {
      ok(code === 1 && Number(account?.leftOnSource) > movingKeys / 2, result);
      return { stoppedEarly: 1 };
    }
    if (code === 1 && text.includes('loses keys that it has acknowledged') && account?.missing.length)
      return { losses: 1 };
    // One DEL could explain a loss in one slot.
    ok(account?.doubt?.includes('right after their arrival'), result);
    return { doubts: 1 };
  },
};

/** The name of a key in a migration of either kind, up to "key". Clients write other values than "v". */
const migrated =
  /RESTORE(?:-ASKING)?\r\n\$\d+\r\n\{\d+\}(?=key)|SET\r\n\$\d+\r\n\{\d+\}(?=key\d+\r\n\$1\r\nv\r)/g;

/** A lost key arrives under another name, so that not even the count of keys shows its loss. */
function loseKeys(world: World, perMille: number): void {
  world.network.watch((_, packet) => {
    for (const found of packet.latin1Slice().matchAll(migrated))
      if (world.random.below(1000) < perMille) packet.write('nil', found.index + found[0].length);
  });
}

/** Three clients that send as fast as they can; a quarter of their commands delete one of the keys. */
async function startTraffic(world: World, keys: readonly string[], port: number): Promise<void> {
  let commands = 0;
  const work = async (): Promise<void> => {
    for (const connections = new Map<number, RawConnection>(); ; commands++) {
      const key = world.pick(keys);
      const choices = [
        ['DEL', key],
        ['SET', key, 'changed'],
        ['SET', key.replace('key', 'new'), 'added'],
        ['SET', key.replace('key', 'brief'), 'soon gone', 'PX', `${1 + world.random.below(200)}`],
      ];
      await follow(connections, port, world.pick(choices));
    }
  };
  for (let client = 0; client < 3; client++) void work();
  await until(() => commands > 100, 'traffic');
}

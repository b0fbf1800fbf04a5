/**
 * The target of a move is restarted cleanly, beside a client that deletes and overwrites the moved keys. Nothing fails, so no
 * acknowledged deletion or write may be undone, and trib must succeed unless a moved key is absent.
 */
import assert from 'node:assert/strict';
import { Cluster } from '../servers/cluster.ts';
import { families } from '../servers/families.ts';
import type { Server } from '../servers/server.ts';
import type { Scenario } from '../world/seeds.ts';
import { startTrib } from '../world/trib.ts';
import type { Exit, World } from '../world/world.ts';
import { keyOf } from './key-of.ts';

const [slotCount, keyCount] = [6, 120];

export const cleanRestarts: Scenario = {
  name: 'clean-restarts',
  async run(world) {
    const hasAof = world.random.below(2) === 0;
    await using cluster = await Cluster.start(world, {
      ...{ count: world.pick([3, 6]), nodeTimeoutMs: 5000, databases: 1, hasAof },
      version: world.pick(families),
    });
    await cluster.form();
    const [source, target, third] = cluster.all as [Server, Server, Server];
    const client = new Client(world, source, target);
    await client.fill();
    await cluster.save();

    const stop = world.pick([undefined, undefined, 'SIGINT', 'SIGKILL'] as const);
    const line = [
      '--range',
      `0-${slotCount - 1}`,
      '--to',
      target.address,
      '--pipeline=10',
      '--rate=50',
      '--yes',
    ];
    const trib = startTrib(world, ['reshard', third.address, ...line]);
    const restartAt = 1 + world.random.below(keyCount - 1);
    while ((await client.work()) < restartAt) await world.sleep(world.random.below(100));
    if (stop !== undefined) {
      trib.kill(stop);
      await trib.exited;
      await world.sleep(1000);
    }
    for (let restarts = stop === undefined ? 1 : world.pick([1, 2]); restarts > 0; restarts--) {
      await client.work();
      await target.shutDown();
      await world.sleep(world.pick([10, 500]));
      await target.boot();
      if (stop !== undefined) await cluster.untilQuiet();
    }
    const last =
      stop === undefined ? trib : startTrib(world, ['resume', third.address, '--yes', '--if-exists']);
    while (!last.owner.isDead) {
      await client.work();
      await world.sleep(20 + world.random.below(200));
    }
    const exit = await last.exited;
    await cluster.untilQuiet();
    await client.verify(cluster, exit);
    return {
      [`exit ${exit.code}`]: 1,
      [stop === undefined ? 'live' : 'resumed']: 1,
      deletions: client.deletions,
    };
  },
};

class Client {
  deletions = 0;
  readonly #world: World;
  readonly #source: Server;
  readonly #target: Server;
  /** Of ten moved keys, it deletes the first number, and overwrites the second. */
  readonly #habit: readonly [number, number];
  readonly #values = new Map<string, string | null>();
  readonly #handled = new Set<string>();

  constructor(world: World, source: Server, target: Server) {
    this.#world = world;
    this.#source = source;
    this.#target = target;
    this.#habit = world.pick([
      [0, 0],
      [0, 3],
      [0, 10],
      [2, 0],
      [2, 8],
      [10, 0],
    ] as const);
  }

  async fill(): Promise<void> {
    for (let index = 0; index < keyCount; index++)
      this.#values.set(keyOf(index % slotCount, index), `${index}`);
    await this.#source.send(Array.from(this.#values, ([key, value]) => ['SET', key, `${value}`]));
    // A target without keys of its own can save an empty snapshot.
    if (this.#world.random.below(2) === 0) await this.#target.call('SET', keyOf(6000, 0), 'stays');
  }

  /** Handles the keys that have moved since the last call. Returns the number of all that have left the source. */
  async work(): Promise<number> {
    const has = ({ parts }: Server, key: string): boolean => parts.databases[0]?.peek(key) !== undefined;
    const moved = [...this.#values.keys()].filter((key) => !has(this.#source, key));
    const [deletes, overwrites] = this.#habit;
    for (const key of moved.filter((one) => !this.#handled.has(one))) {
      const choice = this.#world.random.below(10);
      const value = choice < deletes ? null : 'new';
      if (choice < deletes + overwrites) {
        const command = value === null ? ['DEL', key] : ['SET', key, value];
        const [, reply] = await this.#target.send([['ASKING'], command]);
        if (reply instanceof Error) break;
        this.#values.set(key, value);
        if (value === null) this.deletions++;
      }
      this.#handled.add(key);
    }
    return moved.length;
  }

  async verify(cluster: Cluster, { code, stdout, stderr }: Exit): Promise<void> {
    const text = stdout + stderr;
    for (const [key, value] of this.#values) {
      const copies = cluster.masters.flatMap(({ parts }) => {
        const entry = parts.databases[0]?.peek(key) as { value: { slice(): string } } | undefined;
        return entry?.value.slice() ?? [];
      });
      assert.deepEqual(copies, value === null ? [] : [value], `${key} is [${copies}], not ${value}: ${text}`);
    }
    assert.ok(code === 0 || (code === 1 && this.deletions > 0), `exit code ${code}: ${text}`);
  }
}

/** A simulated cluster in which a test lets something happen at a chosen batch of a move. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { Cluster, type Settings } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { type Child, currentWorld, type World } from '../world/world.ts';
import { keyOf } from './key-of.ts';

type Fault = (trib: Child) => Promise<unknown>;

export { keyOf };

type Options = Partial<Settings> & {
  range?: string;
  spares?: number;
  columns?: number;
  keepsCopies?: boolean;
};

const movingCommands = ['reshard', 'rebalance', 'drain', 'del-node', 'scale'];

/** Its moves get --no-durable, unless they have --durable. So they can lose keys, and are atomic on Valkey 9. */
export function startWithoutCopies(options: Options = {}) {
  return start({ ...options, keepsCopies: false });
}

/** Slots 0 to 3 have 20 keys each, and move in 8 batches. */
export async function start({
  range = '0-3',
  spares = 0,
  columns,
  keepsCopies = true,
  ...settings
}: Options = {}) {
  const world = currentWorld() as World;
  const cluster = await Cluster.start(world, {
    count: 6 + spares,
    version: 'redis-7.0',
    nodeTimeoutMs: 5000,
    hasAof: false,
    databases: 1,
    ...settings,
  });
  onTestFinished(async () => {
    await cluster[Symbol.asyncDispose]();
    for (const name of readdirSync(world.dir)) rmSync(join(world.dir, name), { recursive: true });
  });
  await cluster.form(cluster.all.length - spares);
  const [source, target, third] = cluster.all as [Server, Server, Server];
  for (let index = 0; index < 80; index++) await source.call('SET', keyOf(index % 4, index), index);
  await cluster.save();
  const terminal = { columns, ...(columns && { env: { NO_COLOR: '1', LANG: 'C.UTF-8' } }) };
  const flagsFor = (command: string, words: readonly string[]): string[] =>
    keepsCopies || !movingCommands.includes(command) || words.includes('--durable') ? [] : ['--no-durable'];
  /** Causes the fault when trib sends this batch. */
  const disturb = async ([command = '', ...args]: string[], batch = 0, fault?: Fault) => {
    const child = startTrib(
      world,
      [command, third.address, ...args, ...flagsFor(command, args), '--pipeline=10', '--rate=100', '--yes'],
      terminal,
    );
    const { owner, exited } = child;
    let [sent, striking] = [0, Promise.resolve<unknown>(undefined)];
    const unwatch = world.network.watch((to, packet) => {
      if (to.peer?.owner === owner && packet.includes('\nMIGRATE\r') && ++sent === batch)
        striking = Promise.resolve(fault?.(child));
    });
    const { code, stdout, stderr } = await exited.finally(unwatch);
    await striking;
    return { code, text: stdout + stderr };
  };
  const move = (flags: string[], batch?: number, fault?: Fault) =>
    disturb(['reshard', '--range', range, '--to', target.address, ...flags], batch, fault);
  const runAt = async (seed: Server, command: string, ...flags: string[]) => {
    const { code, stdout, stderr } = await startTrib(
      world,
      [command, seed.address, ...flags, ...flagsFor(command, flags)],
      terminal,
    ).exited;
    return { code, text: stdout + stderr };
  };
  const run = (command: string, ...flags: string[]) => runAt(third, command, ...flags);
  /** No replica replaces the target then, so that it returns from its files. */
  const barReplica = () =>
    cluster.replicasOf(target)[0]?.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  return {
    barReplica,
    cluster,
    source,
    target,
    third,
    disturb,
    move,
    run,
    runAt,
    stateDir: join(world.dir, 'state', 'trib'),
  };
}

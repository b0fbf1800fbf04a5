/** Starts and reads the clusters in which an earlier version has left an unfinished move. */

import { existsSync, readdirSync, readFileSync, renameSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { expect, onTestFinished } from 'vitest';
import { parseInfo } from '../../../src/protocol/text/info.ts';
import { trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { textAt } from '../../helpers/servers/clusters.ts';
import { until } from '../../helpers/servers/servers.ts';
import { at, clusterIn, copyOf, output, ports } from './data.shared.ts';

export const ask = (index: number, ...words: string[]): Promise<string> =>
  textAt(ports[index] ?? 0, ...words);
export const upTo = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => String(index + 1));

export function clientOf(index: number, options: { username?: string; password?: string } = {}): Redis {
  const client = new Redis(at(index), options);
  onTestFinished(() => client.disconnect());
  return client;
}

export async function untilReplicating(index: number): Promise<void> {
  await until(
    async () => (await ask(index, 'INFO').catch(String)).includes('master_link_status:up'),
    'the replica',
  );
}

/** Returns the slots of a node as its own line of CLUSTER NODES has them. */
export async function slotsOf(index: number): Promise<string | undefined> {
  return /myself.* connected (.*)/.exec(await ask(index, 'CLUSTER', 'NODES'))?.[1];
}

export async function expectReplica(replica: number, master: number): Promise<void> {
  expect(await ask(replica, 'INFO', 'replication')).toContain(`master_port:${ports[master]}`);
}

const nodeFoldersIn = (copy: string): string[] => readdirSync(copy).filter((one) => /^\d+$/.test(one));

/** Starts the node of a folder, and kills it after the test. */
export function startNodeIn(folder: string): void {
  const node = startTrib(['node', join(folder, 'redis.conf'), '--dir', folder]);
  onTestFinished(async () => {
    node.signal('SIGKILL');
    await node.ended;
  });
}

/** Starts the nodes of a copy, and waits until each one serves or, if it is in no cluster, answers. */
export async function startNodes(copy: string): Promise<void> {
  const folders = nodeFoldersIn(copy);
  for (const folder of folders) startNodeIn(join(copy, folder));
  const isReady = /state:ok|known_nodes:1\b|cluster support disabled/;
  for (const port of folders.map(Number))
    await until(async () => isReady.test(await textAt(port, 'CLUSTER', 'INFO').catch(String)), 'the cluster');
}

/** Starts the nodes of a copy of a fixture, and returns the environment in which trib uses its state. */
export async function startWithState(name: string) {
  const copy = clusterIn(copyOf(name));
  await startNodes(copy);
  return { copy, env: { XDG_STATE_HOME: join(copy, 'state') } };
}

export const plansIn = (state: string): string[] =>
  readdirSync(state).filter((name) => name.endsWith('.json'));

/** Writes only the files that have a match, because others may be binary. */
function replaceIn(folder: string, old: string | RegExp, text: string): void {
  for (const file of readdirSync(folder).map((name) => join(folder, name))) {
    const content = readFileSync(file, 'utf8');
    const replaced = content.replaceAll(old, text);
    if (replaced !== content) writeFileSync(file, replaced);
  }
}

/** Returns the present time as the name of a saved plan has it. */
export const timeInName = (): string => new Date().toISOString().replaceAll(/[:.]/g, '-');

/** Starts a copy of a fixture with a stopped move, and dates that move to the present. */
export async function startStoppedMove(name: string) {
  const copy = copyOf(name);
  const [state, env] = [join(copy, 'state/trib'), { XDG_STATE_HOME: join(copy, 'state') }];
  const moves = join(state, 'moves');
  if (existsSync(moves)) replaceIn(moves, '/COPY', join(copy, '..'));
  const plan = plansIn(state)[0] ?? '';
  const text = readFileSync(join(state, plan), 'utf8')
    .replaceAll('/COPY', join(copy, '..'))
    // At the recorded rate, each resume would take 7 s.
    .replace(/"keysPerSecond": ?\d+/, '"keysPerSecond": 5000')
    // The plan, its failure and the record of unsaved keys count for 24 hours.
    .replace(/(?<="failed": \{\s*"atMs": )\d+/, String(Date.now()));
  writeFileSync(join(state, plan), text);
  if (existsSync(join(state, 'unsaved')))
    replaceIn(join(state, 'unsaved'), /"atMs":\d+/g, `"atMs":${Date.now()}`);
  await startNodes(clusterIn(copy));
  // A node that is younger than the plan counts as restarted.
  renameSync(join(state, plan), join(state, plan.replace(/^[^.]+/, timeInName())));
  return { copy, state, moves, env };
}

/**
 * Writes the IDs of the running nodes into the files of a folder, by default the journal. With the recorded
 * IDs, their start would count as a restart.
 */
export async function hideRestart(copy: string, folder = 'state/trib/moves'): Promise<void> {
  for (const port of nodeFoldersIn(copy).filter((name) => existsSync(join(copy, name, 'ids')))) {
    const ids = readFileSync(join(copy, port, 'ids'), 'utf8').split(/\s/);
    const info = parseInfo(await textAt(Number(port), 'INFO'));
    for (const [line, field] of ['run_id', 'master_replid'].entries())
      replaceIn(join(copy, folder), String(ids[line]), info.get(field) ?? expect.unreachable());
  }
}

export function connect(): Cluster {
  const client = new Cluster([{ host: '127.0.0.1', port: ports[0] ?? 0 }]);
  onTestFinished(() => client.disconnect());
  return client;
}

/** All 300 strings have their values. */
export async function expectStrings(client = connect()): Promise<void> {
  for (const [prefix, numbers] of Object.entries({ key: upTo(200), '{key:4}': upTo(100) }))
    expect(await Promise.all(numbers.map((number) => client.get(`${prefix}:${number}`)))).toEqual(numbers);
}

/** A database has the ten keys that were written to the database `origin`, with values such as "old-2-7". */
export async function expectTenKeys(
  index: number,
  database: number,
  age: 'old' | 'new',
  origin = database,
): Promise<void> {
  const client = clientOf(index);
  await client.select(database);
  const values = await Promise.all(upTo(10).map((number) => client.get(`${origin}:${number}`)));
  expect(values).toEqual(upTo(10).map((number) => `${age}-${origin}-${number}`));
}

/** All 302 keys have their values and expiries. */
export async function expectMovedKeys(): Promise<void> {
  const client = connect();
  await expectStrings(client);
  const [hash, list, expiry] = ['{key:24}:hash', '{key:24}:list', 4_102_444_800_000];
  expect(await client.hgetall(hash)).toEqual({ a: '1', b: '2' });
  expect(await client.call('HPEXPIRETIME', hash, 'FIELDS', 2, 'a', 'b')).toEqual([expiry, -1]);
  expect(await client.lrange(list, 0, -1)).toEqual(['x', 'y']);
  expect(Math.abs((await client.pexpiretime(list)) - expiry)).toBeLessThan(60_000);
}

/** Resumes a move whose nodes have all restarted. No loss can be proven then, so the copies come back by the advised restore. */
export async function resumeAndRestore(env: Record<string, string>): Promise<void> {
  const { code, stdout } = await trib(['resume', at(0), '--yes', '--json'], { env });
  const next: { command: string[] }[] = JSON.parse(stdout).error?.next ?? [];
  const [, ...restore] = next.find(({ command }) => command[1] === 'restore')?.command ?? [];
  expect([code, restore[1]], stdout).toEqual([1, expect.stringContaining('not-put-back')]);
  await output([...restore, '--yes'], env);
  rmSync(restore[1] ?? '');
  await output(['resume', at(0), '--yes', '--if-exists'], env);
  // This fails if any other file of the move is left.
  const folder = dirname(restore[1] ?? '');
  if (existsSync(folder)) rmdirSync(folder);
}

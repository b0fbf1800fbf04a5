/**
 * Sets up servers to compare with random commands: a redis-server and a bundled node, which must return the same
 * replies and hold the same data, either standalone or as the same node of a cluster.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seededRandom } from '../../../src/core/random.ts';
import type { RealServer } from '../servers/engines.ts';
import { until } from '../servers/servers.ts';
import { type Standalone, startStandalone } from '../servers/standalone.ts';
import { type Pair, startPair } from './compat.ts';
import { allKeys, type Form, formsOf, RandomCommands } from './random-commands.ts';

export interface Trial extends Pair {
  /** Commands before and after those of each attempt. */
  readonly opening: readonly string[][];
  readonly closing: readonly string[][];
  /** A replica of the bundled node, which must have the same data. */
  readonly replica?: Standalone;
  /** Starts a round and returns its commands, which only depend on its number. */
  begin(round: number): Promise<string[][]>;
}

const digest = ['DEBUG', 'DIGEST'];
const commandsEach = 200;

/** Limits at which collections change their encoding: low in some rounds, the defaults in others. */
const limits: readonly (readonly [string, string, string])[] = [
  ['hash-max-listpack-entries', '3', '128'],
  ['set-max-intset-entries', '2', '512'],
  ['zset-max-listpack-entries', '3', '128'],
  ['list-max-listpack-size', '3', '-2'],
  ['stream-node-max-entries', '3', '100'],
];

/** Alternates the protocol and the limits between rounds, and returns the commands of one. */
async function beginRound(
  pair: Pair,
  forms: readonly Form[],
  changed: typeof limits,
  round: number,
): Promise<string[][]> {
  await pair.reset(round % 2 === 0 ? 2 : 3);
  const column = round % 4 < 2 ? 1 : 2;
  await pair.run([['CONFIG', 'SET', ...changed.flatMap((limit) => [limit[0], limit[column]])]]);
  const commands = new RandomCommands(forms, seededRandom(round));
  return Array.from({ length: commandsEach }, () => commands.next());
}

/** Adds a redis-server as a replica of the bundled node, and makes both reload their data from RDB and AOF. */
export async function startDataTrial(): Promise<Trial> {
  const pair = await startPair({ directives: ['--appendonly', 'yes', '--appendfsync', 'no'] });
  const replicaOf = ['--replicaof', `127.0.0.1 ${pair.node.port}`];
  const replica = await startStandalone('redis-server', replicaOf).catch(async (reason: unknown) => {
    await pair.stop();
    throw reason;
  });
  const forms = formsOf((await pair.run(['COMMAND DOCS'])).redis[0] ?? '');
  return {
    ...pair,
    replica,
    opening: [['DISCARD'], ['UNWATCH'], ['FLUSHALL']],
    closing: [
      ['DISCARD'],
      // Access all keys, because expired ones may still exist until then.
      ...[['EXISTS', ...allKeys], digest],
      ...[['DEBUG', 'RELOAD'], digest, ['DEBUG', 'LOADAOF'], digest],
    ],
    begin: (round) => beginRound(pair, forms, limits, round),
    async stop() {
      await Promise.all([pair.stop(), replica.stop()]);
    },
  };
}

/** Generic commands that treat hashes in their own way. */
const aboutHashes = new Set(['copy', 'rename', 'renamenx', 'del', 'exists']);

/** Compares hashes, whose fields may have a time to live, with a newer server. */
export async function startHashTrial(server: RealServer): Promise<Trial> {
  const pair = await startPair({ server });
  const docs = (await pair.run(['COMMAND DOCS'])).redis[0] ?? '';
  const forms = formsOf(docs).filter(
    ({ group, words }) => group === 'hash' || aboutHashes.has(words.join(' ')),
  );
  return {
    ...pair,
    opening: [['DISCARD'], ['UNWATCH'], ['FLUSHALL']],
    closing: [['DISCARD'], digest, ['DEBUG', 'RELOAD'], digest],
    begin: (round) => beginRound(pair, forms, limits.slice(0, 1), round),
  };
}

const [myself, other] = ['1'.repeat(40), '2'.repeat(40)];
/** Hash tags of slots that: belong to this node; are migrating away; belong to the other node; are being imported. */
const tags = ['{c}', '{b}', '{a}', '{d}'];
const [migratingSlot, importingSlot] = ['3300', '11298'];

/** The other node of the cluster owns the upper half of the slots, but does not exist. */
export async function startRoutingTrial(): Promise<Trial> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-routing-'));
  const pair = await startPair({ directivesOf: (engine) => clusterOfTwo(join(dir, `${engine}.conf`)) }).catch(
    (reason: unknown) => {
      rmSync(dir, { recursive: true, force: true });
      throw reason;
    },
  );
  await until(async () => {
    const { redis, node } = await pair.run(['CLUSTER INFO']);
    return [...redis, ...node].every((text) => text.includes('cluster_state:ok'));
  }, 'both to serve');
  const forms = formsOf((await pair.run(['COMMAND DOCS'])).redis[0] ?? '');
  const setSlot = (slot: string, ...words: string[]): string[] => ['CLUSTER', 'SETSLOT', slot, ...words];
  return {
    ...pair,
    opening: [
      ['DISCARD'],
      ['UNWATCH'],
      setSlot(migratingSlot, 'STABLE'),
      setSlot(importingSlot, 'STABLE'),
      ['FLUSHALL'],
    ],
    // A reload removes expired keys.
    closing: [['DISCARD'], ['DEBUG', 'RELOAD'], digest],
    async begin(round) {
      await pair.reset(round % 2 === 0 ? 2 : 3);
      const random = seededRandom(round);
      const commands = new RandomCommands(forms, random, tags);
      const next = (): string[][] =>
        random.below(5) === 0 ? [['ASKING'], commands.next()] : [commands.next()];
      // Open the slots after some keys exist.
      return Array.from({ length: commandsEach }, (_, at) => {
        if (at === 50) return [setSlot(migratingSlot, 'MIGRATING', other)];
        return at === 60 ? [setSlot(importingSlot, 'IMPORTING', other)] : next();
      }).flat();
    },
    async stop() {
      await pair.stop();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/** Writes the nodes.conf of a node that is already in a cluster, and returns the directives to use it. */
function clusterOfTwo(file: string): string[] {
  const lines = [
    `${myself} 127.0.0.1:1@10001 myself,master - 0 0 1 connected 0-8191`,
    `${other} 127.0.0.1:2@10002 master - 0 0 2 connected 8192-16383`,
    'vars currentEpoch 2 lastVoteEpoch 0',
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  // The long timeout keeps the other node from being marked as failing.
  return ['--cluster-enabled', 'yes', '--cluster-config-file', file, '--cluster-node-timeout', '600000'];
}

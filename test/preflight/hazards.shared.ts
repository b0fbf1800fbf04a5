/**
 * Each hazard against each command that it can affect, with MIGRATE and atomic migration. The result must be a refusal
 * before any change, a clean stop, or success, and every key is compared. The tiers run a sample of the
 * commands, and `npm run test:long -- hazards` runs all.
 */

import { expect, it } from 'vitest';
import { fix, type MoveOptions, type OperationOptions } from '../../src/index.ts';
import type { TestNode } from '../../src/testing/index.ts';
import {
  type CommandName,
  infoOf,
  limit,
  movingCommands,
  type Ran,
  runToEnd,
  Scene,
  succeed,
  waysOf,
  worksOn,
} from '../engine/scene.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { byDefault, isRedis6, type TestEngine } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

interface Hazard {
  readonly name: string;
  readonly commands: readonly CommandName[];
  readonly appliesTo?: (engine: TestEngine, way: MoveOptions['engine']) => boolean;
  readonly hasReplicas?: true;
  readonly hasLargeKey?: true;
  /** The source gets this eviction policy first, because a backup records it. */
  readonly sourcePolicy?: string;
  /** "prompt": while trib waits for the approval. "late": after the last preflight. Default: before the command. */
  readonly when?: 'prompt' | 'late';
  readonly cause: (scene: Scene) => Promise<unknown>;
  readonly options?: OperationOptions;
  /** "refused" changes nothing. */
  readonly result: 'refused' | 'stopped' | 'done';
  readonly code?: number;
  readonly says?: RegExp;
  /** Evicted keys may be missing, as many as the account says. */
  readonly evicts?: true;
  readonly afterwards?: (scene: Scene, ran: Ran) => Promise<unknown>;
}

const moves: CommandName[] = [...movingCommands, 'fix'];
const writes: CommandName[] = [...moves, 'import', 'restore'];
const promotions: CommandName[] = ['replace-node', 'failover'];
const withMigrate: Hazard['appliesTo'] = (_, way) => way === 'migrate';

const credentials = { username: 'operator', password: 'secret' };
const asUser = { credentials, sourceCredentials: credentials };
const addUser = (nodes: readonly TestNode[], ...rules: string[]): Promise<unknown> =>
  Promise.all(
    nodes.map((node) => node.call('ACL', 'SETUSER', 'operator', 'on', '>secret', '~*', '+@all', ...rules)),
  );
const replicaOf = ({ cluster, target }: Scene): TestNode => cluster.replicasOf(target)[0] as TestNode;

/** The keys take about 3 MB. A replica has them already. */
const tighten = (policy: string) => (scene: Scene) =>
  limit(scene.target, scene.target.role === 'replica' ? -1_500_000 : 1_500_000, policy);

async function fillCache({ target }: Scene): Promise<void> {
  await limit(target, 6_000_000, 'allkeys-lru');
  for (let index = 0; (await infoOf(target, 'evicted_keys')) === 0;)
    await target.send(Array.from({ length: 40 }, () => ['SET', `{a}${index++}`, 'c'.repeat(5000)]));
  // Otherwise each new connection would evict a key.
  await limit(target, 450_000, 'allkeys-lru');
}

async function stallReplica(scene: Scene): Promise<void> {
  replicaOf(scene).pause();
  await scene.target.call('SET', '{a}', 'not on the replica');
}

const hazards: readonly Hazard[] = [
  {
    name: 'a limit with enough room',
    commands: [...writes, ...promotions],
    cause: ({ target }) => limit(target, 9_000_000, 'allkeys-lru'),
    result: 'done',
  },
  {
    name: 'a target that would evict',
    commands: [...writes, ...promotions],
    cause: tighten('allkeys-lru'),
    result: 'refused',
    says: /would evict keys.*--allow-eviction/s,
  },
  {
    name: 'a target that would be full',
    commands: [...writes, ...promotions],
    cause: tighten('noeviction'),
    result: 'refused',
    says: /maxmemory is .* would refuse writes/,
  },
  {
    name: 'a limit that is set during the prompt',
    commands: writes,
    when: 'prompt',
    cause: tighten('allkeys-lru'),
    result: 'refused',
    says: /would evict/,
  },
  {
    name: 'evictions that were allowed',
    commands: writes,
    appliesTo: withMigrate,
    cause: tighten('allkeys-lru'),
    options: { allowEviction: true },
    result: 'done',
    says: /warning: .*will evict/,
    evicts: true,
  },
  {
    name: 'a full cache',
    commands: [...moves, 'restore'],
    sourcePolicy: 'allkeys-lru',
    cause: fillCache,
    result: 'done',
    says: /warning: .*will evict keys .*, about \d+/,
    evicts: true,
  },
  {
    name: 'a full cache as the target of keys that their source cannot evict',
    commands: moves,
    cause: fillCache,
    result: 'refused',
    says: /keeps under noeviction.*--allow-eviction/s,
  },
  {
    name: 'a full cache as the target of keys that are then deleted',
    commands: ['import'],
    cause: fillCache,
    result: 'refused',
    says: /--allow-eviction/,
  },
  {
    name: 'unexpected evictions',
    commands: writes,
    when: 'late',
    async cause(scene) {
      await scene.target.send(Array.from({ length: 100 }, (_, index) => ['SET', `{a}${index}`, 'c']));
      await tighten('allkeys-lru')(scene);
    },
    result: 'stopped',
    code: 1,
    // Redis's atomic import can be above the limit before it evicts.
    says: /has evicted \d+ keys|out of memory \(maxmemory\): it uses/,
    evicts: true,
  },
  {
    name: 'an unexpected lack of memory',
    commands: writes,
    when: 'late',
    cause: tighten('noeviction'),
    result: 'stopped',
    code: 1,
    says: /maxmemory/,
  },
  {
    name: 'a target that refuses writes',
    commands: writes,
    cause: ({ target }) => target.call('CONFIG', 'SET', 'min-replicas-to-write', 1),
    result: 'refused',
    says: /min-replicas-to-write/,
  },
  ...['proto-max-bulk-len', 'client-query-buffer-limit'].map(
    (setting): Hazard => ({
      name: `a key above ${setting}`,
      commands: writes,
      appliesTo: withMigrate,
      hasLargeKey: true,
      cause: ({ target }) => target.call('CONFIG', 'SET', setting, '1mb'),
      result: 'refused',
      says: new RegExp(`large0" .* exceeds ${setting}`),
    }),
  ),
  {
    name: 'a large key that the preflight misses',
    commands: writes,
    appliesTo: withMigrate,
    hasLargeKey: true,
    when: 'late',
    cause: ({ target }) => target.call('CONFIG', 'SET', 'proto-max-bulk-len', '1mb'),
    options: { client: { retryTimeoutMs: 100 } },
    result: 'stopped',
    code: 5,
    says: /large0" .* exceeds proto-max-bulk-len/,
  },
  {
    name: 'a missing function library',
    commands: [...moves, 'import', 'replace-node'],
    appliesTo: (engine) => !isRedis6(engine),
    cause: ({ source }) =>
      source.call(
        'FUNCTION',
        'LOAD',
        "#!lua name=shop\nredis.register_function('price', function() return 7 end)",
      ),
    result: 'done',
    afterwards: async ({ target }) => expect(await target.call('FCALL', 'price', 0)).toBe(7),
  },
  {
    // The releases that this crashes are refused: see server-bugs.test.ts. The bundled node reports one of them.
    name: 'a blocked consumer of a stream',
    commands: moves.filter((command) => command !== 'fix'),
    appliesTo: withMigrate,
    async cause(scene) {
      const stream = scene.keyOf(0, 'stream');
      await scene.source.call('XGROUP', 'CREATE', stream, 'group', '$', 'MKSTREAM');
      const consumer = await RawConnection.open(scene.source.port);
      const read = ['XREADGROUP', 'GROUP', 'group', 'name', 'BLOCK', '0', 'STREAMS', stream, '>'];
      void Promise.allSettled([consumer.pipeline([read])]).then(() => consumer.close());
      await until(async () => (await infoOf(scene.source, 'blocked_clients')) === 1, 'the consumer to block');
    },
    result: 'done',
  },
  {
    name: 'a missing ACL user',
    commands: [...moves, 'import', ...promotions],
    cause: ({ source }) => addUser([source]),
    result: 'done',
    says: /warning: .* lacks the ACL user operator/,
  },
  {
    name: 'a missing permission on one node',
    commands: [...writes, ...promotions],
    appliesTo: (engine) => !isRedis6(engine),
    async cause({ servers, source, target }) {
      await addUser(servers);
      const deny = (node: TestNode, ...rules: string[]) => node.call('ACL', 'SETUSER', 'operator', ...rules);
      await deny(target, '-restore', '-restore-asking', '-cluster|failover');
      // Each family knows only its own command.
      await Promise.allSettled([deny(source, '-cluster|migrateslots'), deny(target, '-cluster|migration')]);
    },
    options: asUser,
    result: 'refused',
    code: 4,
    says: /NOPERM/,
  },
  {
    name: 'a denied CONFIG',
    commands: writes,
    appliesTo: withMigrate,
    cause: ({ servers }) => addUser(servers, '-config'),
    options: asUser,
    result: 'done',
    says: /unknown: proto-max-bulk-len/,
  },
  {
    name: 'a replica that keeps up',
    commands: writes,
    hasReplicas: true,
    cause: async () => {},
    result: 'done',
    async afterwards({ cluster, data }) {
      const counts = await Promise.all(
        cluster.nodes.slice(2).map((node) => node.call('DBSIZE').catch(() => 0)),
      );
      expect(counts).toContain(data.size);
    },
  },
  {
    name: 'a stalled replica',
    commands: writes,
    hasReplicas: true,
    when: 'late',
    cause: stallReplica,
    options: { replicaTimeoutMs: 300 },
    result: 'stopped',
    code: 6,
    says: /--ignore-lagging-replicas/,
  },
  {
    name: 'a stalled replica that is ignored',
    commands: ['import', 'restore'],
    hasReplicas: true,
    when: 'late',
    cause: stallReplica,
    options: { ignoreLaggingReplicas: true },
    result: 'done',
  },
  {
    name: 'a dead replica',
    commands: ['reshard', 'import', 'restore'],
    hasReplicas: true,
    cause: (scene) => replicaOf(scene).kill(),
    result: 'done',
    says: /note: .* has no live replica/,
  },
];

async function undergo(hazard: Hazard, command: CommandName, scene: Scene): Promise<void> {
  const { when, result, code = result === 'done' ? 0 : 5 } = hazard;
  if (hazard.hasLargeKey) await scene.addLargeKey();
  if (hazard.sourcePolicy) await scene.source.call('CONFIG', 'SET', 'maxmemory-policy', hazard.sourcePolicy);
  await scene.prepare();
  if (when === undefined) await hazard.cause(scene);
  // A plan records which nodes were full caches when it was made.
  if (hazard.cause === fillCache && command === 'apply') await scene.prepare();
  const before = await scene.state();
  const evictedBefore = await infoOf(scene.target, 'evicted_keys');
  const ran = await runToEnd(
    scene.begin({
      ...hazard.options,
      async approve() {
        if (when === 'prompt') await hazard.cause(scene);
        return true;
      },
      async savePlan() {
        if (when === 'late') await hazard.cause(scene);
        return undefined;
      },
    }),
  );
  expect(ran.code, ran.text).toBe(code);
  if (hazard.says !== undefined) expect(ran.text).toMatch(hazard.says);
  if (result === 'refused') {
    expect(ran.events.map(({ type }) => type)).not.toContain('step-started');
    expect(await scene.state()).toBe(before);
  }
  await scene.target.call('CONFIG', 'SET', 'maxmemory', 0);
  const evicted = (await infoOf(scene.target, 'evicted_keys')) - evictedBefore;
  if (!hazard.evicts) expect(evicted).toBe(0);
  else if (!ran.text.includes('it uses')) expect(ran.account?.evicted).toBeGreaterThan(0);
  for (const node of scene.cluster.nodes) if (node.isPaused) node.resume();
  // The files of a restore keep what it did not write.
  if (result === 'done' || scene.source !== scene.target)
    expect((await scene.lostKeys()).length).toBeLessThanOrEqual(evicted);
  if (result === 'stopped' && (await scene.state()).includes('[')) {
    expect(ran.text).toContain('--roll-back');
    await succeed(fix({ seeds: scene.seeds, rollBack: true, includeMoving: true }));
    expect((await scene.lostKeys()).length).toBeLessThanOrEqual(evicted);
  }
  if (result !== 'refused') expect(await scene.state()).not.toContain('[');
  await hazard.afterwards?.(scene, ran);
}

/** The commands that move slots share most of their code, so they take turns. */
function isInSample(engine: TestEngine, command: CommandName, turn: number): boolean {
  if (command === 'reshard' || process.env['TRIB_HAZARDS'] === 'all') return true;
  if (engine === 'redis-server') return command === 'import' || command === 'restore';
  return engine === 'bundled' && (promotions.includes(command) || command === moves[turn % moves.length]);
}

/**
 * MIGRATE takes the same path on any server, but for a move that stops on Valkey, whose replicas copy open slots and
 * whose roll-back differs.
 */
function isWayInSample(engine: TestEngine, way: MoveOptions['engine'], { result }: Hazard): boolean {
  if (way === 'atomic' || (engine === 'valkey-9' && result === 'stopped')) return true;
  return byDefault('bundled', 'redis-server').includes(engine);
}

/** The quick cases are those of a reshard without replicas. */
export function itSurvivesHazards(engine: TestEngine, cases: 'quick' | 'slow'): void {
  if (engine === 'bundled') simulated();
  for (const [turn, hazard] of hazards.entries()) {
    for (const command of hazard.commands.filter(
      (each) => worksOn(engine, each) && isInSample(engine, each, turn),
    )) {
      for (const way of waysOf(engine, command).filter(
        (each) => hazard.appliesTo?.(engine, each) !== false && isWayInSample(engine, each, hazard),
      )) {
        const isQuick = command === 'reshard' && !hazard.hasReplicas;
        if (isQuick !== (cases === 'quick')) continue;
        it.concurrent(`${hazard.name}: ${command} (${way}) is ${hazard.result}`, async ({
          onTestFinished,
        }) => {
          const { hasReplicas } = hazard;
          // Few large keys cost less, but a stalled replica stops a move only after thousands.
          const sizes = hasReplicas ? {} : { keys: 600, valueBytes: 5000 };
          await undergo(
            hazard,
            command,
            await Scene.start({ engine, command, way, hasReplicas, ...sizes }, onTestFinished),
          );
        });
      }
    }
  }
}

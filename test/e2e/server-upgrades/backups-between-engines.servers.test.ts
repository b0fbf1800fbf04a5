/** Restores backups of each server to clusters of all others. docs/reference/data-types.md lists the results. */

import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { backup } from '../../../src/operations/backup/run.ts';
import { type RestoreOptions, restore } from '../../../src/operations/restore/run.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { loadAllTypesIntoCluster } from '../../helpers/data/all-types.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { type ReadableKey, readData } from '../../helpers/data/readable-data.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { expectRejection } from '../../helpers/programs/events-of.ts';
import { type LiveCluster, startCluster, textsOf } from '../../helpers/servers/clusters.ts';
import {
  isRedis6,
  needs,
  serversAnd,
  type TestEngine,
  titleOf,
  withFieldExpiry,
  withVectorSets,
} from '../../helpers/servers/engines.ts';

const seed = 20_251_218;
const keyCount = 44;
const library = "#!lua name=mylib\nredis.register_function('answer', function() return 42 end)";
const laterMs = Math.ceil(Date.now() / 1000) * 1000 + 7_200_000;

/** Keys that only some servers support, each in its own backup. */
const specialKeys = {
  'fields with times to live': {
    made: withFieldExpiry,
    held: withFieldExpiry,
    database: 0,
    commands: [
      ['HSET', 'special', 'f', 'v', 'g', 'w', 'h', 'x'],
      ['HPEXPIREAT', 'special', laterMs, 'FIELDS', 2, 'f', 'h'],
    ],
    reason: 'does not support hashes whose fields have times to live',
  },
  'a vector set': {
    made: withVectorSets,
    held: withVectorSets,
    database: 0,
    commands: [['VADD', 'special', 'VALUES', 3, 1, 2, 3, 'a']],
    reason: 'does not have the type vectorset',
  },
  'an array': {
    made: ['redis-8.8'],
    held: ['redis-8.8'],
    database: 0,
    commands: [
      ['ARINSERT', 'special', 'x', 12, 3.5],
      ['ARSET', 'special', 90, 'y'.repeat(100)],
    ],
    reason: 'does not support arrays',
  },
  'a stream with an idempotent producer': {
    made: ['redis-8.6', 'redis-8.8'],
    held: ['redis-8.6', 'redis-8.8'],
    database: 0,
    commands: [
      ['XADD', 'special', '1-1', 'f', 'v'],
      ['XCFGSET', 'special', 'IDMP-DURATION', 7200],
      ['XADD', 'special', 'IDMP', 'p', 'i', '*', 'f', 'v'],
    ],
    reason: 'does not support streams with idempotent producers',
  },
  'a stream with a released entry': {
    made: ['redis-8.8'],
    held: ['redis-8.8'],
    database: 0,
    commands: [
      ['XADD', 'special', '1-1', 'f', 'v'],
      ['XGROUP', 'CREATE', 'special', 'readers', 0],
      ['XREADGROUP', 'GROUP', 'readers', 'c', 'STREAMS', 'special', '>'],
      ['XNACK', 'special', 'readers', 'FAIL', 'IDS', 1, '1-1'],
    ],
    reason: 'does not support streams with entries that XNACK released',
  },
  'a key of database 2': {
    made: ['valkey-9'],
    held: ['valkey-9'],
    database: 2,
    commands: [['SET', 'special', 'elsewhere']],
    reason: 'does not have database 2',
  },
} as const satisfies Record<string, SpecialKey>;

interface SpecialKey {
  readonly made: readonly TestEngine[];
  readonly held: readonly TestEngine[];
  readonly database: number;
  readonly commands: readonly (readonly (string | number)[])[];
  readonly reason: string;
}

type SpecialName = keyof typeof specialKeys;
const specialNames = Object.keys(specialKeys) as readonly SpecialName[];

interface Scene {
  readonly live: LiveCluster;
  readonly data: ReadonlyMap<string, ReadableKey>;
  readonly special: Map<SpecialName, ReadonlyMap<string, ReadableKey>>;
}

/** Redis 6.0 has no functions; the others have formats of their own. */
const engines: readonly TestEngine[] = [
  'bundled',
  ...serversAnd('redis-6', 'redis-7.4', 'redis-8.6', 'valkey-8'),
];

const hasFunctions = (engine: TestEngine): boolean => !isRedis6(engine);
const directivesOf = (engine: TestEngine): [string, string][] => [
  ['repl-diskless-sync-delay', '0'],
  ...(engine === 'valkey-9' ? [['cluster-databases', '4'] satisfies [string, string]] : []),
];

describe('Backups between servers', needs(...engines), () => {
  const work = tempDir();
  const scenes = new Map<TestEngine, Scene>();
  const sceneOf = (engine: TestEngine): Scene => {
    const scene = scenes.get(engine);
    if (scene === undefined) throw new Error(`no cluster of ${engine}`);
    return scene;
  };

  beforeAll(async () => {
    const started = await Promise.allSettled(engines.map(prepare));
    for (const result of started) if (result.status === 'rejected') throw result.reason;
  }, 180_000);
  afterAll(async () => {
    await Promise.all([...scenes.values()].map(({ live }) => live.stop()));
  });
  afterEach(() => Promise.all([...scenes.values()].map(({ live }) => textsOf(live, 'FLUSHALL'))));

  async function prepare(engine: TestEngine): Promise<void> {
    const live = await startCluster(1, { engine, directives: directivesOf(engine) });
    const scene: Scene = { live, data: new Map(), special: new Map() };
    scenes.set(engine, scene);
    await loadAllTypesIntoCluster(live.ports[0] ?? 0, keyCount, laterMs, seed);
    if (hasFunctions(engine)) await textsOf(live, 'FUNCTION', 'LOAD', library);
    await save(engine, 'all types');
    scenes.set(engine, { ...scene, data: await readData(live.ports) });
    if (hasFunctions(engine)) await textsOf(live, 'FUNCTION', 'FLUSH');
    for (const name of specialNames) {
      const { made, commands, database } = specialKeys[name] as SpecialKey;
      if (!made.includes(engine)) continue;
      await textsOf(live, 'FLUSHALL');
      const port = (await ownerPorts(live.ports[0] ?? 0))[keySlot('special')] ?? 0;
      using connection = await RawConnection.open(port);
      await connection.text('SELECT', database);
      for (const command of commands) await connection.text(...command);
      await save(engine, name);
      scene.special.set(name, await readData(live.ports, database));
    }
    await textsOf(live, 'FLUSHALL');
  }

  const dirOf = (engine: TestEngine, name: string): string => join(work, `${engine} ${name}`);
  const seedsOf = ({ ports }: LiveCluster) => [{ host: '127.0.0.1', port: ports[0] ?? 0 }];

  async function save(engine: TestEngine, name: string): Promise<void> {
    for await (const event of backup({ seeds: seedsOf(sceneOf(engine).live), dir: dirOf(engine, name) }))
      if (event.type === 'finished') expect(event.ok).toBe(true);
  }

  /** Result for the keys. */
  async function bring(
    from: TestEngine,
    name: string,
    to: TestEngine,
    options: Partial<RestoreOptions> = {},
  ) {
    let keys = {};
    const request = { seeds: seedsOf(sceneOf(to).live), dir: dirOf(from, name), ...options };
    for await (const event of restore(request)) {
      if (event.type === 'keys-settled') keys = event;
      if (event.type === 'finished') expect(event.ok).toBe(true);
    }
    return keys;
  }

  const pairs = engines.flatMap((from) =>
    engines.map((to) => [titleOf(from), titleOf(to), from, to] as const),
  );

  it.each(pairs)('%s to %s restores all types, twice', async (_from, _to, from, to) => {
    const options = { functions: hasFunctions(to) };
    const { data } = sceneOf(from);
    expect(data.size).toBe(keyCount);
    expect(await bring(from, 'all types', to, options)).toMatchObject({ written: keyCount, already: 0 });
    expect(await readData(sceneOf(to).live.ports)).toEqual(data);
    // Existing keys are recognised in the format of the other server.
    expect(await bring(from, 'all types', to, options)).toMatchObject({ written: 0, already: keyCount });
  });

  const specials = specialNames.flatMap((name) =>
    engines
      .filter((from) => (specialKeys[name].made as readonly TestEngine[]).includes(from))
      .flatMap((from) => engines.map((to) => [name, titleOf(from), titleOf(to), from, to] as const)),
  );

  it.each(specials)(
    '%s of %s to %s are restored, or refused before any change',
    async (name, _from, _to, from, to) => {
      const { held, reason, database } = specialKeys[name] as SpecialKey;
      const { ports } = sceneOf(to).live;
      if (held.includes(to)) {
        expect(await bring(from, name, to)).toMatchObject({ written: 1 });
        expect(await readData(ports, database)).toEqual(sceneOf(from).special.get(name));
        return;
      }
      await expectRejection(bring(from, name, to), 'unsafe', new RegExp(`${reason}[^:]*:\\n    - special$`));
      expect(await textsOf(sceneOf(to).live, 'DBSIZE')).toEqual(['0']);
    },
  );

  if (engines.includes('redis-6') && engines.includes('redis-server'))
    it('Functions are refused by Redis 6.0 unless they are skipped', async () => {
      await expectRejection(bring('redis-server', 'all types', 'redis-6'), 'unsafe', 'does not support');
      expect(await textsOf(sceneOf('redis-6').live, 'DBSIZE')).toEqual(['0']);
    });
});

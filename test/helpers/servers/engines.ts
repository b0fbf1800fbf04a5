/**
 * Repeats tests on several engines: the bundled node, the redis-server on the PATH, and the servers of
 * scripts/install-servers.sh.
 */
import { join, resolve } from 'node:path';
import { format } from 'node:util';
import { describe } from 'vitest';
import { simulated } from '../../sim/world/vitest.ts';
import { inTier, isInTier, needs } from '../../tiers/needs.ts';
import {
  earlyServers,
  knownServers,
  type RealServer,
  selectedEngines,
  type TestEngine,
  titleOf,
} from '../../tiers/servers.ts';

export { earlyServers, inTier, isInTier, knownServers, needs, type RealServer, type TestEngine, titleOf };

const folder = process.env['TRIB_SERVERS'] ?? resolve(import.meta.dirname, '../../../.servers');
const defaultServers: readonly RealServer[] = ['redis-server', 'redis-8.8', 'valkey-9'];

/** The servers for a test that holds on any: those of TRIB_ENGINES, or else the default ones and `different`. */
export function serversAnd(...different: readonly RealServer[]): readonly RealServer[] {
  const wanted = selectedEngines ?? [...defaultServers, ...different];
  return knownServers.filter((server) => wanted.includes(server));
}

export const allServers = serversAnd();
export const allEngines: readonly TestEngine[] = ['bundled', ...allServers];

/** False with TRIB_ENGINES, and in the searches of `npm run test:long`. */
const takesSamples = selectedEngines === undefined && process.env['TRIB_LONG'] === undefined;

/** The engines for a test that holds on any, but takes no other path there than on those of `sample`. */
export function byDefault(...sample: readonly TestEngine[]): readonly TestEngine[] {
  return takesSamples ? sample : allEngines;
}

/** Lets `engines` take turns at the numbered cases of a table. False if the case is left to another of them. */
export function hasTurn(engine: TestEngine, turn: number, engines = allEngines): boolean {
  return !takesSamples || !engines.includes(engine) || engine === engines[turn % engines.length];
}

/** Returns the path of a server's program, or its name on the PATH. */
export function programOf(server: RealServer): string {
  if (server === 'redis-server') return server;
  return join(folder, server, 'bin', server.startsWith('valkey') ? 'valkey-server' : 'redis-server');
}

/** Options for `startCluster` of trib/testing: bundled nodes run in this process, real servers in their own. */
export function on(engine: TestEngine): { readonly engine?: string } {
  return engine === 'bundled' ? {} : { engine: programOf(engine) };
}

/** The engines that have vector sets, and those whose hash fields can expire. */
export const withVectorSets: readonly TestEngine[] = ['bundled', 'redis-8', 'redis-8.6', 'redis-8.8'];
export const withFieldExpiry: readonly TestEngine[] = [...withVectorSets, 'redis-7.4', 'valkey-9'];

/** Both ends of a link between two servers, with the bundled node at one end or at both. */
export const pairsWithBundled: readonly (readonly [TestEngine, TestEngine])[] = [
  ['bundled', 'redis-server'],
  ['redis-server', 'bundled'],
  ['bundled', 'bundled'],
];

/** True for Redis 6.0 and 6.2. */
export function isRedis6(engine: string): boolean {
  return engine.startsWith('redis-6');
}

/** Returns the directives that allow DEBUG. Redis 6 has none and always allows it. */
export function allowDebug(engine: TestEngine | 'bundled-process'): readonly string[] {
  return isRedis6(engine) ? [] : ['--enable-debug-command', 'yes'];
}

/** Defines the tests for each engine; in a file named *.engines.test.ts, for each engine of the running tier. */
export function describeOn<Engine extends TestEngine>(
  engines: readonly Engine[],
  tests: (engine: Engine) => void,
): void {
  for (const engine of inTier(engines)) describe(`on ${titleOf(engine)}`, needs(engine), () => tests(engine));
}

/** Like `describeOn`, for combinations of engines. Each %s in `title` stands for one of them. */
export function describeOnEach<Engines extends TestEngine[]>(
  combinations: readonly Readonly<Engines>[],
  title: string,
  tests: (...engines: Engines) => void,
): void {
  for (const engines of inTier(combinations))
    describe(format(title, ...engines), needs(...engines), () => tests(...engines));
}

/** Options for clusters that behave like Redis 7.0. */
export type Redis7 =
  { readonly engine: 'redis-server' } | { readonly engine: 'bundled'; readonly version: 'redis-7.0' };

/**
 * Defines the tests for Redis 7.0, and for bundled nodes limited to that release: slots move with MIGRATE on both.
 * `slow`: as if each test asked `runsSlowTests`.
 */
export function describeOnRedis7(
  title: string,
  tests: (redis7: Redis7) => void,
  { slow = false } = {},
): void {
  const engines = (['bundled', 'redis-server'] as const).filter((engine) => !slow || runsSlowTests(engine));
  describe(title, () => {
    describeOn(engines, (engine) =>
      tests(engine === 'bundled' ? { engine, version: 'redis-7.0' } : { engine }),
    );
  });
}

/**
 * Defines tests of trib's own logic, on simulated nodes that are limited to Redis 7.0. With TRIB_ENGINES and in long
 * runs they are repeated on that server.
 */
export function describeSimulated(title: string, tests: (redis7: Redis7) => void): void {
  describe(title, () => {
    describeOn(['bundled'], (engine) => {
      simulated();
      tests({ engine, version: 'redis-7.0' });
    });
    if (!takesSamples) describeOn(['redis-server'], (engine) => tests({ engine }));
  });
}

/** False for bundled nodes, by default. For a slow test that shows nothing on them that it does not show on real servers. */
export function runsSlowTests(engine: TestEngine): boolean {
  return !takesSamples || engine !== 'bundled';
}

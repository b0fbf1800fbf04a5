/** Holds every exported operation to what docs/library.md promises for all of them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import * as trib from '../../src/index.ts';
import { parseTopologyFile } from '../../src/operations/topology/file.ts';
import { parseAddress } from '../../src/protocol/text/addresses.ts';
import type { Scene } from '../e2e/every-command/commands.ts';
import { withScene } from '../e2e/every-command/plain-scene.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { textsOf } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

type Common = trib.OperationOptions & { readonly seeds: string };
type Start = (common: Common) => trib.Operation<trib.Result>;
type Table = Record<string, (scene: Scene) => Start | Promise<Start>>;

const options = trib.defaultMoveOptions;
const at = (scene: Scene, index: number) => parseAddress(scene.addressOf(index));
const sourceOf = ({ source }: Scene) => ({ host: '127.0.0.1', port: source.port });
const layoutOf = (scene: Scene, replicas: number, ...indexes: number[]) =>
  parseTopologyFile(JSON.stringify({ replicas, nodes: indexes.map(scene.addressOf) }), 'layout');
const reshard =
  ({ live }: Scene): Start =>
  (common) =>
    reshardWith(common, {
      request: () => ({ slots: 2, sourceIds: 'all', targetId: live.idOf(0), options }),
    });

/** Programs derive the options of their own wrappers in this way, so it has to compile. */
type ReshardOptions = Omit<Parameters<typeof trib.reshard>[0], 'seeds'>;
const reshardWith = (common: Parameters<Start>[0], own: ReshardOptions) =>
  trib.reshard({ ...common, ...own });

async function backupOf({ seeds, live }: Scene): Promise<string> {
  const dir = join(live.dir, 'backup');
  await eventsOf(trib.backup({ seeds, dir }));
  return dir;
}

const withoutPlan: Table = {
  aclDiff: () => trib.aclDiff,
  backup:
    ({ live }) =>
    (common) =>
      trib.backup({ ...common, dir: join(live.dir, 'backup') }),
  call: () => (common) => trib.call({ ...common, command: ['PING'], only: 'all' }),
  check: () => trib.check,
  clients: () => trib.clients,
  top: () => (common) => trib.top({ ...common, measureMs: 100 }),
  slowlog: () => trib.slowlog,
  configDiff: () => trib.configDiff,
  async diff(scene) {
    const layout = await layoutOf(scene, 1, 0, 1, 2, 3, 4, 5);
    return (common) => trib.diff({ ...common, layout });
  },
  exportLayout: () => trib.exportLayout,
  keys: () => trib.keys,
  locate: () => (common) => trib.locate({ ...common, keys: ['a'] }),
  releaseSource: (scene) => (common) => trib.releaseSource({ ...common, source: [sourceOf(scene)] }),
  surveyCluster: () => trib.surveyCluster,
  async verify(scene) {
    const dir = await backupOf(scene);
    return (common) => trib.verify({ ...common, source: { dir } });
  },
  wait: () => (common) => trib.wait({ ...common, for: ['replicas'], timeoutMs: 5000 }),
};

const withPlan: Table = {
  async aclSync({ live }) {
    await live.call(0, 'ACL', 'SETUSER', 'app', 'on', '>secret');
    return (common) => trib.aclSync({ ...common, from: live.idOf(0) });
  },
  addNode: (scene) => (common) =>
    trib.addNode({
      ...common,
      newNode: at(scene, 6),
      request: () => ({ as: 'master', masterId: undefined }),
    }),
  async apply(scene) {
    const events = await eventsOf(reshard(scene)({ seeds: scene.seeds, dryRun: true }));
    const plan = events.find((event) => event.type === 'planned')?.plan as trib.Plan;
    return (common) => trib.apply({ ...common, plan });
  },
  async applyLayout(scene) {
    const layout = await layoutOf(scene, 2, 0, 1, 2, 3, 4, 5, 6, 7, 8);
    return (common) => trib.applyLayout({ ...common, layout });
  },
  configSet: () => (common) => trib.configSet({ ...common, name: 'hz', value: '20' }),
  create: (scene) => (common) =>
    trib.create({ ...common, nodes: [6, 7, 8].map((index) => at(scene, index)), replicas: 0 }),
  async createFrom(scene) {
    const layout = await layoutOf(scene, 0, 6, 7, 8);
    return (common) => trib.createFrom({ ...common, layout });
  },
  deleteKeys: () => (common) => trib.deleteKeys({ ...common, match: '*1*' }),
  async delFailedNodes({ live }) {
    await live.kill(5);
    await until(async () => (await live.linesOf(0)).some((line) => line.includes(',fail ')), 'the FAIL flag');
    return trib.delFailedNodes;
  },
  delNode: (scene) => (common) =>
    trib.delNode({ ...common, request: () => ({ nodeId: scene.addressOf(4), drain: false, options }) }),
  drain: (scene) => (common) =>
    trib.drain({ ...common, request: () => ({ nodeId: scene.addressOf(1), options }) }),
  failover: (scene) => (common) =>
    trib.failover({ ...common, request: () => ({ replicaId: scene.addressOf(4), way: 'force' }) }),
  async fix({ live }) {
    await live.call(0, 'CLUSTER', 'SETSLOT', 0, 'MIGRATING', live.idOf(1));
    return trib.fix;
  },
  async importKeys(scene) {
    await scene.source.client.call('SET', 'new', '1');
    return (common) => trib.importKeys({ ...common, source: sourceOf(scene) });
  },
  rebalance: (scene) => (common) => {
    const weights = new Map([[scene.addressOf(0), 1.1]]);
    return trib.rebalance({
      ...common,
      request: () => ({ by: 'slots', weights, thresholdPercent: 1, useEmptyMasters: false, options }),
    });
  },
  replaceNode: (scene) => (common) =>
    trib.replaceNode({ ...common, newNode: at(scene, 6), oldId: () => scene.addressOf(4) }),
  replicate: (scene) => (common) =>
    trib.replicate({ ...common, replica: scene.addressOf(4), master: scene.addressOf(0) }),
  reshard,
  scale: (scene) => (common) => trib.scale({ ...common, add: [at(scene, 6)], replicas: 0 }),
  restart: () => (common) => trib.restart({ ...common, restartNode: () => expect.unreachable() }),
  async restore(scene) {
    const dir = await backupOf(scene);
    return (common) => trib.restore({ ...common, dir });
  },
  setTimeoutOfNodes: () => (common) => trib.setTimeoutOfNodes({ ...common, timeoutMs: 4000 }),
  async sync(scene) {
    await scene.source.client.call('SET', 'new', '1');
    return (common) => trib.sync({ ...common, source: [sourceOf(scene)], match: 'new', until: 'caught-up' });
  },
};

it('every export is in the manual, and every operation in a table of this file', () => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/library.md'), 'utf8');
  expect(Object.keys(trib).filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
  const functions = Object.entries(trib).filter(
    ([name, value]) => typeof value === 'function' && /^[a-z]/.test(name),
  );
  const others = functions.map(([name]) => name).filter((name) => !(name in withPlan || name in withoutPlan));
  expect(others.sort()).toEqual(['parsePlan', 'serialisePlan', 'startNode']);
});

describe('an operation', () => {
  const succeeded = { type: 'finished', outcome: 'done', ok: true };

  it.each(Object.entries(withoutPlan))('ends with "finished": %s', (_, prepare) =>
    withScene(async (scene) => {
      const start = await prepare(scene);
      expect((await eventsOf(start({ seeds: scene.seeds }))).at(-1)).toMatchObject(succeeded);
    }),
  );

  it.each(Object.entries(withoutPlan))('resolves with all its fields: %s', (name, prepare) =>
    withScene(async (scene) => {
      const result = await (await prepare(scene))({ seeds: scene.seeds });
      expect(result).toMatchObject(succeeded);
      if (name !== 'releaseSource') expect(Object.values(result)).not.toContain(undefined);
    }),
  );

  it.each(Object.entries(withPlan))('obeys dryRun, approve, signal and savePlan: %s', (name, prepare) =>
    withScene(async (scene) => {
      const start = await prepare(scene);
      const endOf = async (common: trib.OperationOptions) =>
        (await eventsOf(start({ seeds: scene.seeds, ...common }))).at(-1);
      const state = () =>
        Promise.all([
          scene.live.fingerprint(0, 6),
          // That scene has a node that does not answer.
          ...(name === 'delFailedNodes'
            ? []
            : [textsOf(scene.live, 'DBSIZE'), textsOf(scene.live, 'CONFIG', 'GET', '*')]),
        ]);
      const before = await state();
      expect(await endOf({ dryRun: true })).toMatchObject({ outcome: 'planned' });
      expect(await endOf({ approve: async () => false })).toMatchObject({ outcome: 'declined', ok: false });
      const stopped = await endOf({ signal: AbortSignal.abort() }).catch(({ code }) => ({ outcome: code }));
      expect(stopped).toMatchObject({ outcome: 'interrupted' });
      const { seeds } = scene;
      expect(await start({ seeds, dryRun: true })).toMatchObject({ outcome: 'planned', plan: {} });
      expect(await start({ seeds, approve: async () => false })).toMatchObject({ outcome: 'declined' });
      expect(await start({ seeds, signal: AbortSignal.abort() }).catch(({ code }) => code)).toBe(
        'interrupted',
      );
      expect(await state()).toEqual(before);
      // restart.test.ts has nodes that can be restarted.
      if (name === 'restart') return;
      const savePlan = vi.fn(async () => undefined);
      expect(await endOf({ savePlan })).toMatchObject(succeeded);
      expect(savePlan).toHaveBeenCalledTimes(name === 'sync' ? 0 : 1);
    }),
  );

  it.each(['backup', 'releaseSource'])('%s stops in a dry run', (name) =>
    withScene(async (scene) => {
      const start = (await withoutPlan[name]?.(scene)) as Start;
      expect((await eventsOf(start({ seeds: scene.seeds, dryRun: true }))).at(-1)).toMatchObject({
        outcome: 'planned',
      });
    }),
  );

  it.each(['call', 'backup', 'releaseSource'])('%s obeys signal', (name) =>
    withScene(async (scene) => {
      const start = (await withoutPlan[name]?.(scene)) as Start;
      const events = await eventsOf(start({ seeds: scene.seeds, signal: AbortSignal.abort() }));
      expect(events.at(-1)).toMatchObject({ outcome: 'interrupted' });
    }),
  );

  it('call goes to all nodes by default', () =>
    withScene(async ({ seeds }) => {
      const events = await eventsOf(trib.call({ seeds, command: ['PING'] }));
      expect(events.filter(({ type }) => type === 'replied')).toHaveLength(6);
    }));

  it.each([['DBSIZE'], ['CONFIG', 'GET', 'hz'], ['cluster', 'info']])(
    'call reads in a dry run: %s',
    (...command) =>
      withScene(async ({ seeds }) => {
        const events = await eventsOf(trib.call({ seeds, command, only: 'masters', dryRun: true }));
        expect(events[0]).toMatchObject({ type: 'replied', ok: true });
      }),
  );

  it('call changes nothing in a dry run', () =>
    withScene(async ({ seeds, live }) => {
      const events = await eventsOf(
        trib.call({ seeds, command: ['FLUSHALL'], only: 'masters', dryRun: true }),
      );
      expect(events).toMatchObject([{ outcome: 'planned' }]);
      expect(await live.call(0, 'DBSIZE')).toBeGreaterThan(0);
    }));
});

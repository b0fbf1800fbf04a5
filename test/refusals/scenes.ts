/** Each operation that changes servers, on a small cluster, with what must hold after its success. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import * as trib from '../../src/index.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, startSentinel, startServer, type TestNode } from '../../src/testing/index.ts';
import { read, runToEnd, succeed } from '../engine/scene.ts';
import { until } from '../helpers/servers/servers.ts';

export interface Scene {
  /** The servers whose commands can fail. */
  readonly nodes: readonly TestNode[];
  begin(options: trib.OperationOptions): AsyncGenerator<trib.TribEvent, void>;
  /** Throws unless the operation has done all its work. */
  expectDone(): Promise<unknown>;
  /** The keys that no client finds, after a repair if the operation has failed. */
  lostKeys(hasFailed: boolean): Promise<string[]>;
}

type Cleanup = (stop: () => unknown) => void;

/** The first master has only these, so that emptying it is quick. The last has no key. */
const fewSlots = 4;
const tags = [0, 1, 2, 9000].map((slot) => {
  let number = 0;
  while (keySlot(`${number}`) !== slot) number++;
  return `{${number}}`;
});
const keysNamed = (name: string): string[] =>
  tags.flatMap((tag) => [1, 2, 3].map((index) => `${tag}${name}${index}`));
const keys = keysNamed('key');
const library = "#!lua name=kept\nredis.register_function('one', function() return 1 end)";
const config = { appendonly: 'no', 'cluster-node-timeout': '1000', 'repl-diskless-sync-delay': '0' };

const addressOf = ({ host, port }: TestNode): trib.Address => ({ host, port });
const moveOptions = (engine: trib.MoveOptions['engine']): trib.MoveOptions => ({
  ...trib.defaultMoveOptions,
  engine,
});
const ownLine = async (node: TestNode): Promise<string> =>
  /.*myself.*/.exec(String(await node.call('CLUSTER', 'NODES')))?.[0] ?? '';
const slotsOf = async (node: TestNode): Promise<string> =>
  (await ownLine(node)).split(' ').slice(8).join(' ');
const settingOf = async (node: TestNode, name: string): Promise<unknown> =>
  ((await node.call('CONFIG', 'GET', name)) as string[])[1];

async function lacking(port: number, wanted: readonly string[]): Promise<string[]> {
  const found = await read(port, wanted);
  return wanted.filter((key) => found.get(key) !== key);
}

/** Two masters with a replica each, and an empty node. A node needs long to load its first function. */
async function startShards(onEnd: Cleanup, hasFunction = false) {
  const cluster = await startCluster({ masters: 2, replicas: 1, spares: 1, config });
  onEnd(() => cluster.stop());
  const [small, large] = cluster.nodes as [TestNode, TestNode];
  const spare = cluster.spares[0] as TestNode;
  const taken = [fewSlots, 8191];
  await large.send([
    ['CLUSTER', 'DELSLOTSRANGE', ...taken],
    ['CLUSTER', 'ADDSLOTSRANGE', ...taken],
    ['CLUSTER', 'BUMPEPOCH'],
  ]);
  await cluster.ready();
  const nodes = [...cluster.nodes, spare];
  // No node may be suspected on a busy machine.
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-node-timeout', 5000);
  for (const key of keys) await cluster.masterOf(key).call('SET', key, key);
  for (const master of hasFunction ? [small, large] : []) await master.call('FUNCTION', 'LOAD', library);
  await cluster.ready();
  const seeds = [addressOf(large)];
  const scene = (
    begin: Scene['begin'],
    expectDone: () => Promise<unknown>,
    more: Partial<Pick<Scene, 'nodes' | 'lostKeys'>> = {},
  ): Scene => ({
    nodes,
    begin,
    async expectDone() {
      await expectDone();
      for (const node of nodes) {
        expect(await settingOf(node, 'cluster-replica-no-failover')).toBe('no');
        expect(await settingOf(node, 'cluster-allow-replica-migration')).toBe('yes');
        expect(await slotsOf(node)).not.toContain('[');
      }
    },
    async lostKeys(hasFailed) {
      if (hasFailed) await runToEnd(trib.fix({ seeds, includeMoving: true, joinTimeoutMs: 5000 }));
      return lacking(large.port, keys);
    },
    ...more,
  });
  const expectGone = async (node: TestNode, id: string): Promise<void> => {
    for (const other of cluster.nodes.filter((each) => each !== node))
      expect(await other.call('CLUSTER', 'NODES')).not.toContain(id);
    expect(
      String(await node.call('CLUSTER', 'NODES'))
        .trim()
        .split('\n'),
    ).toHaveLength(1);
  };
  const expectEmptied = async (): Promise<void> =>
    expect([await slotsOf(small), await slotsOf(large)]).toEqual(['', '0-16383']);
  const replica = cluster.replicasOf(small)[0] as TestNode;
  return { cluster, small, large, replica, spare, nodes, seeds, scene, expectGone, expectEmptied };
}

function reshardWith(engine: trib.MoveOptions['engine']) {
  return async (onEnd: Cleanup): Promise<Scene> => {
    const { scene, seeds, small, large } = await startShards(onEnd);
    const request = () => ({
      ranges: [{ first: 1, last: 3 }],
      targetId: large.id,
      options: moveOptions(engine),
    });
    return scene(
      (options) => trib.reshard({ ...options, seeds, request }),
      async () => expect([await slotsOf(small), await slotsOf(large)]).toEqual(['0', '1-16383']),
    );
  };
}

function fixWith(rollBack: boolean) {
  return async (onEnd: Cleanup): Promise<Scene> => {
    const { scene, seeds, cluster, small, large } = await startShards(onEnd);
    await cluster.openSlot(keys[0] as string, large, { moved: keys.slice(0, 2) });
    return scene(
      (options) => trib.fix({ ...options, seeds, rollBack, includeMoving: true }),
      async () => expect(await slotsOf(small)).toBe(rollBack ? '0-3' : '1-3'),
    );
  };
}

async function startSource(onEnd: Cleanup, wanted: readonly string[]): Promise<TestNode> {
  const source = await startServer({ config: { 'repl-diskless-sync-delay': '0' } });
  onEnd(() => source.stop());
  await source.send(wanted.map((key) => ['SET', key, key]));
  return source;
}

function folder(onEnd: Cleanup): string {
  const dir = mkdtempSync(join(tmpdir(), 'trib-test-'));
  onEnd(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

function sentinelsWith(isChosen: boolean) {
  return async (onEnd: Cleanup): Promise<Scene> => {
    const group = await startSentinel({
      replicas: isChosen ? 2 : 1,
      config: { 'repl-diskless-sync-delay': '0' },
    });
    onEnd(() => group.stop());
    const { master, replicas, sentinels } = group;
    for (const sentinel of sentinels) {
      await sentinel.call('SENTINEL', 'DEBUG', 'info-period', 1000);
      await sentinel.call('SENTINEL', 'SET', group.name, 'down-after-milliseconds', 10_000);
    }
    const isMaster = async (node: TestNode): Promise<boolean> =>
      String(await node.call('ROLE')).startsWith('master');
    // An application that keeps its connection to the old master.
    let [confirmed, isWriting] = [0, true];
    const write = async (): Promise<void> => {
      while (isWriting) {
        const reply = await master.call('INCR', 'counter').catch(() => undefined);
        if (reply === undefined) return;
        confirmed = Number(reply);
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
    };
    const writing = write();
    onEnd(() => {
      isWriting = false;
    });
    const replica = isChosen ? `${replicas[1]?.host}:${replicas[1]?.port}` : undefined;
    return {
      nodes: [master, ...replicas, ...sentinels],
      begin: (options) =>
        trib.failover({
          ...options,
          joinTimeoutMs: 15_000,
          seeds: sentinels.slice(0, 1).map(addressOf),
          request: () => ({ spread: true }),
          ofGroup: () => ({ replica, force: false }),
        }),
      async expectDone() {
        expect([await isMaster(master), await isMaster(replicas.at(-1) as TestNode)]).toEqual([false, true]);
        for (const node of replicas) expect(await settingOf(node, 'replica-priority')).toBe('100');
      },
      async lostKeys() {
        const flags = async (): Promise<string> =>
          String(await sentinels[0]?.call('SENTINEL', 'MASTER', group.name));
        const promoted = async (): Promise<TestNode | undefined> => {
          for (const node of replicas) if (await isMaster(node)) return node;
          return undefined;
        };
        await until(
          async () => (await promoted()) !== undefined || !(await flags()).includes('failover_in_progress'),
          'the failover',
        );
        isWriting = false;
        await writing;
        const kept = Number(await ((await promoted()) ?? master).call('GET', 'counter'));
        return kept < confirmed ? ['counter'] : [];
      },
    };
  };
}

function createWith(serving: Pick<trib.CreateOptions, 'serveAtOnce' | 'waitServing'>) {
  return async (onEnd: Cleanup): Promise<Scene> => {
    const cluster = await startCluster({ masters: 0, spares: 6, config: config });
    onEnd(() => cluster.stop());
    const nodes = cluster.spares;
    return {
      nodes,
      begin: (options) =>
        trib.create({
          ...options,
          joinTimeoutMs: 10_000,
          nodes: nodes.map(addressOf),
          replicas: 1,
          ...serving,
        }),
      async expectDone() {
        const lines = await Promise.all(nodes.map(ownLine));
        expect(lines.filter((line) => /master.* connected \d+-\d+$/.test(line))).toHaveLength(3);
        expect(lines.filter((line) => line.includes('slave'))).toHaveLength(3);
        await succeed(trib.check({ seeds: nodes.slice(0, 1).map(addressOf) }));
      },
      lostKeys: async () => [],
    };
  };
}

/** Unless its name says otherwise, an operation has the defaults of the command line. */
export const scenes: Readonly<Record<string, (onEnd: Cleanup) => Promise<Scene>>> = {
  create: createWith({ serveAtOnce: true }),
  'create without a hand-over': createWith({ waitServing: true }),
  async 'add-node as a master'(onEnd) {
    const { scene, seeds, spare, cluster } = await startShards(onEnd, true);
    return scene(
      (options) =>
        trib.addNode({
          ...options,
          seeds,
          newNode: addressOf(spare),
          request: () => ({ as: 'master', masterId: undefined }),
        }),
      async () => {
        for (const node of cluster.nodes) expect(await node.call('CLUSTER', 'NODES')).toContain(spare.id);
      },
    );
  },
  async 'add-node as a replica'(onEnd) {
    const { scene, seeds, spare, small } = await startShards(onEnd);
    return scene(
      (options) =>
        trib.addNode({
          ...options,
          seeds,
          newNode: addressOf(spare),
          request: () => ({ as: 'replica', masterId: small.id }),
        }),
      async () => expect(await ownLine(spare)).toContain(`slave ${small.id}`),
    );
  },
  async 'del-node'(onEnd) {
    const { scene, seeds, replica, expectGone } = await startShards(onEnd);
    const { id } = replica;
    const request = () => ({ nodeId: id, drain: false, options: moveOptions('auto') });
    return scene(
      (options) => trib.delNode({ ...options, seeds, request }),
      () => expectGone(replica, id),
    );
  },
  async 'del-node --drain with MIGRATE'(onEnd) {
    const { scene, seeds, small, expectGone, expectEmptied } = await startShards(onEnd);
    const { id } = small;
    const request = () => ({ nodeId: id, drain: true, options: moveOptions('migrate') });
    return scene(
      (options) => trib.delNode({ ...options, seeds, request }),
      () => expectGone(small, id).then(expectEmptied),
    );
  },
  async drain(onEnd) {
    const { scene, seeds, small, expectEmptied } = await startShards(onEnd);
    const request = () => ({ nodeId: small.id, options: moveOptions('auto') });
    return scene((options) => trib.drain({ ...options, seeds, request }), expectEmptied);
  },
  async rebalance(onEnd) {
    const { scene, seeds, small, large } = await startShards(onEnd);
    const weights = new Map([
      [small.id, 1],
      [large.id, 16_383],
    ]);
    const request = () => ({
      by: 'slots' as const,
      weights,
      thresholdPercent: 0,
      useEmptyMasters: false,
      options: moveOptions('auto'),
    });
    return scene(
      (options) => trib.rebalance({ ...options, seeds, request }),
      async () => expect(await slotsOf(small)).toMatch(/^\d$/),
    );
  },
  'reshard with MIGRATE': reshardWith('migrate'),
  'reshard with atomic migration': reshardWith('atomic'),
  async 'apply of a plan'(onEnd) {
    const scene = await reshardWith('auto')(onEnd);
    const { events } = await succeed(scene.begin({ dryRun: true }));
    const plan = events.find((event) => event.type === 'planned')?.plan as trib.Plan;
    return { ...scene, begin: (options) => trib.apply({ ...options, plan }) };
  },
  async 'apply of a topology file'(onEnd) {
    const { scene, nodes, large, expectEmptied } = await startShards(onEnd);
    const layout: trib.Layout = {
      masters: undefined,
      replicas: undefined,
      nodes: nodes.map((node) => ({
        address: addressOf(node),
        role: node === large ? 'master' : 'replica',
        ...{ zone: undefined, replicaOf: undefined, weight: 1 },
      })),
    };
    return scene(
      (options) => trib.applyLayout({ ...options, layout, allowFewMasters: true, serveAtOnce: true }),
      async () => {
        await expectEmptied();
        for (const node of nodes)
          if (node !== large) expect(await ownLine(node)).toContain(`slave ${large.id}`);
      },
    );
  },
  async 'replace-node'(onEnd) {
    const { scene, seeds, small, spare, expectGone } = await startShards(onEnd);
    const { id } = small;
    return scene(
      (options) => trib.replaceNode({ ...options, seeds, oldId: () => id, newNode: addressOf(spare) }),
      async () => {
        await expectGone(small, id);
        expect(await slotsOf(spare)).toBe('0-3');
      },
    );
  },
  async failover(onEnd) {
    const { scene, seeds, replica } = await startShards(onEnd);
    return scene(
      (options) =>
        trib.failover({ ...options, seeds, request: () => ({ replicaId: replica.id, way: 'manual' }) }),
      async () => expect(await slotsOf(replica)).toBe('0-3'),
    );
  },
  async restart(onEnd) {
    const { scene, seeds, cluster, small } = await startShards(onEnd);
    const restarted = new Set<number>();
    const restartNode = async ({ port }: trib.NodeToRestart): Promise<void> => {
      const node = cluster.nodes.find((each) => each.port === port) as TestNode;
      await node.kill();
      await node.restart();
      restarted.add(port);
    };
    return scene(
      (options) =>
        trib.restart({ ...options, seeds, restartNode, restartTimeoutMs: 10_000, joinTimeoutMs: 15_000 }),
      async () => expect([restarted.size, await slotsOf(small)]).toEqual([4, '0-3']),
    );
  },
  async 'set-timeout'(onEnd) {
    const { scene, seeds, cluster } = await startShards(onEnd);
    return scene(
      (options) => trib.setTimeoutOfNodes({ ...options, seeds, timeoutMs: 6789 }),
      async () => {
        for (const node of cluster.nodes) expect(await settingOf(node, 'cluster-node-timeout')).toBe('6789');
      },
    );
  },
  async 'delete-keys'(onEnd) {
    const { scene, seeds, cluster } = await startShards(onEnd);
    const old = keysNamed('old');
    for (const key of old) await cluster.masterOf(key).call('SET', key, key);
    return scene(
      (options) => trib.deleteKeys({ ...options, seeds, match: '*old*', type: 'string', noTtl: true }),
      async () => expect(await lacking(seeds[0]?.port ?? 0, old)).toEqual(old),
    );
  },
  async 'config set'(onEnd) {
    const { scene, seeds, cluster } = await startShards(onEnd);
    return scene(
      (options) => trib.configSet({ ...options, seeds, name: 'hz', value: '20' }),
      async () => {
        for (const node of cluster.nodes) expect(await settingOf(node, 'hz')).toBe('20');
      },
    );
  },
  async 'acl sync'(onEnd) {
    const { scene, seeds, cluster, small, large } = await startShards(onEnd);
    await small.call('ACL', 'SETUSER', 'app', 'on', '>secret');
    await large.call('ACL', 'SETUSER', 'former');
    return scene(
      (options) => trib.aclSync({ ...options, seeds, from: small.id, prune: true }),
      async () => {
        for (const node of cluster.nodes) expect(await node.call('ACL', 'USERS')).toEqual(['app', 'default']);
      },
    );
  },
  'fix of an open slot': fixWith(false),
  'fix --roll-back': fixWith(true),
  async 'fix of an unassigned slot'(onEnd) {
    const { scene, seeds, cluster } = await startShards(onEnd);
    for (const node of cluster.nodes) await node.call('CLUSTER', 'DELSLOTS', 1);
    return scene(
      (options) => trib.fix({ ...options, seeds }),
      () => succeed(trib.check({ seeds })),
    );
  },
  async import(onEnd) {
    const { scene, seeds, nodes, large } = await startShards(onEnd);
    const imported = keysNamed('imported');
    // One key is on both sides.
    const source = await startSource(onEnd, [...imported, keys[0] as string]);
    return scene(
      (options) => trib.importKeys({ ...options, seeds, source: addressOf(source) }),
      async () => expect([await lacking(large.port, imported), await source.call('DBSIZE')]).toEqual([[], 0]),
      {
        nodes: [...nodes, source],
        lostKeys: async () => lacking(source.port, await lacking(large.port, [...keys, ...imported])),
      },
    );
  },
  async backup(onEnd) {
    const { scene, seeds, cluster, large } = await startShards(onEnd);
    const dir = folder(onEnd);
    return scene(
      (options) => trib.backup({ ...options, seeds, dir }),
      async () => {
        for (const key of keys) await cluster.masterOf(key).call('DEL', key);
        await succeed(trib.restore({ seeds, dir }));
        expect(await lacking(large.port, keys)).toEqual([]);
      },
    );
  },
  async restore(onEnd) {
    const { scene, seeds, cluster, large } = await startShards(onEnd, true);
    const dir = folder(onEnd);
    await succeed(trib.backup({ seeds, dir }));
    for (const key of keys.slice(1)) await cluster.masterOf(key).call('DEL', key);
    await large.call('FUNCTION', 'FLUSH');
    return scene(
      (options) => trib.restore({ ...options, seeds, dir }),
      async () =>
        expect([await lacking(large.port, keys), await large.call('FCALL', 'one', 0)]).toEqual([[], 1]),
      { lostKeys: () => lacking(large.port, keys.slice(0, 1)) },
    );
  },
  async 'sync --cutover'(onEnd) {
    const { scene, seeds, nodes, large, small } = await startShards(onEnd);
    const copied = keysNamed('copied');
    const source = await startSource(onEnd, copied);
    const request = {
      seeds,
      source: [addressOf(source)],
      until: 'cutover',
      replaceTarget: true,
      stateDir: folder(onEnd),
    } as const;
    return scene(
      (options) => trib.sync({ ...options, ...request }),
      async () => {
        expect(await lacking(large.port, copied)).toEqual([]);
        expect(Number(await small.call('DBSIZE')) + Number(await large.call('DBSIZE'))).toBe(copied.length);
        await expect(source.call('SET', 'late', 'write')).rejects.toThrow('NOREPLICAS');
      },
      { nodes: [...nodes, source], lostKeys: () => lacking(source.port, copied) },
    );
  },
  async 'sync --release'(onEnd) {
    const scene = await (scenes['sync --cutover'] as (onEnd: Cleanup) => Promise<Scene>)(onEnd);
    await succeed(scene.begin({}));
    const source = scene.nodes.at(-1) as TestNode;
    return {
      ...scene,
      begin: (options) => trib.releaseSource({ ...options, source: [addressOf(source)] }),
      expectDone: () => source.call('SET', 'late', 'write'),
    };
  },
  'failover by Sentinels': sentinelsWith(false),
  'failover by Sentinels to a named replica': sentinelsWith(true),
};

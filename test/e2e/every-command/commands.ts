/** The commands that connect to a cluster, each with what must hold after its success. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import manifest from '../../../oclif.manifest.json' with { type: 'json' };
import { nodeById } from '../../../src/cluster/model/topology.ts';
import { type DatasetKey, loadDataset, makeDataset } from '../../helpers/data/dataset.ts';
import { expectNoErrors, expectNothingLost } from '../../helpers/data/intact.ts';
import { expectDone, type Ran } from '../../helpers/programs/run.ts';
import { type LiveCluster, slotCountsOf, textsOf } from '../../helpers/servers/clusters.ts';
import type { Standalone } from '../../helpers/servers/standalone.ts';

/** The names of all commands that connect to existing nodes. `profile` only saves the flags for that. */
export const connecting = Object.entries(manifest.commands)
  .filter(([name, { flags }]) => 'proxy' in flags && name !== 'profile')
  .map(([name]) => name)
  .sort();

/** Three masters, their replicas, and three empty nodes. */
export const [members, spares] = [6, 3];

export interface Scene {
  readonly live: LiveCluster;
  readonly dataset: readonly DatasetKey[];
  /** A server outside the cluster. */
  readonly source: Standalone;
  /** The cluster, as the operator names it in this network. */
  readonly seeds: string;
  /** The flags that name the source. */
  readonly from: readonly string[];
  /** The address of a node in this network. */
  addressOf(index: number): string;
}

export interface Use {
  readonly words: readonly string[];
  readonly afterSuccess: (ran: Ran) => Promise<unknown> | unknown;
}

const home = ({ live }: Scene): string => live.addresses[0] ?? '';
const port = ({ live }: Scene): number => live.ports[0] ?? 0;

/** The output names every one of the first `count` nodes. */
const listing = (command: string, count: number) => (scene: Scene) => ({
  words: [command, scene.seeds, '--json'],
  afterSuccess: ({ stdout }: Ran) => {
    for (let index = 0; index < count; index++) expect(stdout).toContain(scene.live.idOf(index));
  },
});

/** Puts other keys on the source, and returns them. */
async function fillSource({ source }: Scene): Promise<DatasetKey[]> {
  const keys = makeDataset(300, 38, Date.now()).map(({ key, value, slot }) => ({
    ...{ key, value, slot },
    expireAtMs: undefined,
  }));
  await source.client.pipeline(keys.map(({ key, value }) => ['SET', key, value]));
  return keys;
}

async function layoutFile(scene: Scene): Promise<string> {
  const file = join(scene.live.dir, 'cluster.yaml');
  let text = await expectDone('export', home(scene));
  for (const [index, address] of scene.live.addresses.entries())
    text = text.replaceAll(address, scene.addressOf(index));
  writeFileSync(file, text);
  return file;
}

const slotCounts = async ({ live }: Scene): Promise<number[]> => (await slotCountsOf(live)).slice(0, 3);
export const roleOf = async ({ live }: Scene, index: number): Promise<string | undefined> =>
  nodeById(await live.topology(), live.idOf(index))?.role;
const move = (scene: Scene): string[] => [
  '--from',
  scene.live.idOf(1),
  '--to',
  scene.live.idOf(0),
  '--slots',
  '300',
];

export const commands = {
  check: listing('check', members),
  info: listing('info', 3),
  nodes: listing('nodes', members),
  slots: listing('slots', 3),
  wait: ({ seeds }) => ({
    words: ['wait', seeds, '--for', 'replicas', '--timeout', '3000'],
    afterSuccess: ({ stdout }) => expect(stdout).toContain('ready'),
  }),
  watch: ({ seeds, live }) => ({
    words: ['watch', seeds, '--once', '--json'],
    afterSuccess: ({ stdout }) => expect(stdout).toContain(live.idOf(1)),
  }),
  pace: ({ seeds }) => ({
    words: ['pace', seeds, '--json'],
    afterSuccess: ({ stdout }) => expect(JSON.parse(stdout).jobs).toEqual([]),
  }),
  top: ({ seeds }) => ({
    words: ['top', seeds, '--measure', '1', '--json'],
    afterSuccess: ({ stdout }) => expect(JSON.parse(stdout).nodes).toHaveLength(members),
  }),
  slowlog: ({ seeds }) => ({
    words: ['slowlog', seeds, '--json'],
    afterSuccess: ({ stdout }) => expect(JSON.parse(stdout).unavailable).toEqual([]),
  }),
  clients: ({ seeds }) => ({
    words: ['clients', seeds, '--json'],
    afterSuccess: ({ stdout }) => expect(JSON.parse(stdout).nodes).toHaveLength(members),
  }),
  async keys({ seeds, live }) {
    await live.call(1, 'SET', 'c', 'value');
    return {
      words: ['keys', seeds, '--match', 'c'],
      afterSuccess: ({ stdout }) => expect(stdout).toBe('c\n'),
    };
  },
  async 'delete-keys'({ seeds, live }) {
    await live.call(1, 'SET', '{c}old', 'value');
    return {
      words: ['delete-keys', seeds, '--match', '*old', '--yes'],
      afterSuccess: async () => expect(await live.call(1, 'EXISTS', '{c}old')).toBe(0),
    };
  },
  async locate({ seeds, live }) {
    await live.call(1, 'SET', 'c', 'value');
    return {
      words: ['locate', seeds, 'c', '--json'],
      afterSuccess: ({ stdout }) => expect(stdout).toMatch(/"length": ?5/),
    };
  },
  call: ({ seeds, live }) => ({
    words: ['call', seeds, 'CONFIG', 'SET', 'maxmemory-samples', '7'],
    afterSuccess: async () =>
      expect(
        (await textsOf(live, 'CONFIG', 'GET', 'maxmemory-samples')).filter((text) => text.includes('7')),
      ).toHaveLength(members),
  }),
  config: ({ seeds, live }) => ({
    words: ['config', 'set', seeds, 'hz', '77', '--yes'],
    afterSuccess: async () =>
      expect((await textsOf(live, 'CONFIG', 'GET', 'hz')).filter((text) => text.includes('77'))).toHaveLength(
        members,
      ),
  }),
  acl: ({ seeds }) => ({
    words: ['acl', 'diff', seeds],
    afterSuccess: ({ stdout }) => expect(stdout).toContain(`the same on ${members} nodes`),
  }),
  'set-timeout': ({ seeds, live }) => ({
    words: ['set-timeout', seeds, '3456', '--yes'],
    afterSuccess: async () =>
      expect(
        (await textsOf(live, 'CONFIG', 'GET', 'cluster-node-timeout')).filter((text) =>
          text.includes('3456'),
        ),
      ).toHaveLength(members),
  }),
  export: (scene) => ({
    words: ['export', scene.seeds],
    afterSuccess: ({ stdout }) =>
      expect(stdout.match(/127\.0\.0\.1:\d+/g)?.length).toBeGreaterThanOrEqual(members),
  }),
  diff: async (scene) => ({
    words: ['diff', await layoutFile(scene), '--json'],
    afterSuccess: ({ stdout }) => expect(JSON.parse(stdout).differences).toEqual([]),
  }),
  create: ({ addressOf, live }) => ({
    words: ['create', ...[6, 7, 8].map(addressOf), '--yes'],
    afterSuccess: () => expectNoErrors(live.ports[6] ?? 0),
  }),
  'add-node': (scene) => ({
    words: [
      'add-node',
      scene.addressOf(6),
      scene.seeds,
      '--replica',
      '--master-id',
      scene.live.idOf(1),
      '--yes',
    ],
    afterSuccess: async () => expect(await roleOf(scene, 6)).toBe('replica'),
  }),
  scale: (scene) => ({
    words: ['scale', scene.seeds, '--add', `${scene.addressOf(6)},${scene.addressOf(7)}`, '--yes'],
    afterSuccess: async () =>
      expect([await roleOf(scene, 6), await roleOf(scene, 7)].sort()).toEqual(['master', 'replica']),
  }),
  'del-node': (scene) => ({
    words: ['del-node', scene.seeds, scene.live.idOf(4), '--yes'],
    afterSuccess: async () => expect(await roleOf(scene, 4)).toBeUndefined(),
  }),
  'replace-node': (scene) => ({
    words: ['replace-node', scene.seeds, scene.live.idOf(1), scene.addressOf(6), '--yes'],
    afterSuccess: async () =>
      expect([await roleOf(scene, 1), await roleOf(scene, 6)]).toEqual([undefined, 'master']),
  }),
  replicate: (scene) => ({
    words: ['replicate', scene.seeds, scene.live.idOf(4), scene.live.idOf(0), '--yes'],
    afterSuccess: async () => expect(await roleOf(scene, 4)).toBe('replica'),
  }),
  failover: (scene) => ({
    words: ['failover', scene.seeds, scene.live.idOf(4), '--yes'],
    afterSuccess: async () => expect(await roleOf(scene, 4)).toBe('master'),
  }),
  // Nodes of a test cannot be restarted by a shell command.
  restart: ({ seeds }) => ({
    words: ['restart', seeds, '--dry-run', '--json'],
    afterSuccess: ({ stdout }) => expect(stdout.match(/"kind": ?"restart"/g)).toHaveLength(members),
  }),
  reshard: (scene) => ({
    words: ['reshard', scene.seeds, ...move(scene), '--yes'],
    afterSuccess: async () => expect(await slotCounts(scene)).toEqual([5761, 5162, 5461]),
  }),
  async rebalance(scene) {
    await expectDone('reshard', home(scene), ...move(scene), '--yes');
    return {
      words: ['rebalance', scene.seeds, '--yes'],
      afterSuccess: async () => expect((await slotCounts(scene)).sort()).toEqual([5461, 5461, 5462]),
    };
  },
  drain: (scene) => ({
    words: ['drain', scene.seeds, scene.live.idOf(1), '--yes'],
    afterSuccess: async () => expect(await slotCounts(scene)).toEqual([8192, 0, 8192]),
  }),
  async fix(scene) {
    const { live } = scene;
    const slot = scene.dataset.find((key) => key.slot > 5460 && key.slot < 10_923)?.slot ?? 0;
    await live.call(0, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', live.idOf(1));
    await live.call(1, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', live.idOf(0));
    return { words: ['fix', scene.seeds, '--yes'], afterSuccess: () => expectNoErrors(port(scene)) };
  },
  async apply(scene) {
    const file = join(scene.live.dir, 'plan.json');
    await expectDone('reshard', home(scene), ...move(scene), '--dry-run', '--plan', file);
    return {
      words: ['apply', file, scene.seeds, '--yes'],
      afterSuccess: async () => expect(await slotCounts(scene)).toEqual([5761, 5162, 5461]),
    };
  },
  backup: (scene) => ({
    words: ['backup', scene.seeds, join(scene.live.dir, 'backup')],
    afterSuccess: () => expectDone('verify', home(scene), '--from', join(scene.live.dir, 'backup')),
  }),
  async restore(scene) {
    const dir = join(scene.live.dir, 'backup');
    await expectDone('backup', home(scene), dir);
    await expectDone('call', home(scene), '--masters', 'FLUSHALL');
    return {
      words: ['restore', dir, scene.seeds, '--yes'],
      afterSuccess: () => expectNothingLost(port(scene), scene.dataset),
    };
  },
  async import(scene) {
    const keys = await fillSource(scene);
    return {
      words: ['import', scene.seeds, ...scene.from, '--copy', '--replace', '--yes'],
      afterSuccess: () => expectNothingLost(port(scene), keys),
    };
  },
  async sync(scene) {
    const keys = await fillSource(scene);
    return {
      words: ['sync', scene.seeds, ...scene.from, '--cutover', '--replace-target', '--yes'],
      async afterSuccess({ stdout }) {
        expect(stdout).toContain(`trib sync ${scene.from.join(' ')} --release`);
        await expectNothingLost(port(scene), keys);
      },
    };
  },
  async verify(scene) {
    await expectDone('call', home(scene), '--masters', 'FLUSHALL');
    await loadDataset(port(scene), await fillSource(scene));
    return {
      words: ['verify', scene.seeds, ...scene.from],
      afterSuccess: ({ stdout }) => expect(stdout).toContain('300 keys'),
    };
  },
} satisfies Record<string, (scene: Scene) => Use | Promise<Use>>;

/** These replace the keys of the cluster. */
export const withOtherKeys = ['restore', 'import', 'sync', 'verify'];

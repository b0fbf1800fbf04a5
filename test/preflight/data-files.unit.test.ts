/**
 * The set-ups in which the guards of shared data files must fire, and those in which they must stay silent.
 */

import { describe, expect, it, onTestFinished } from 'vitest';
import { findSharedFiles, withVolumes } from '../../src/cluster/checks/data-files.ts';
import type { ClusterNode, Topology } from '../../src/cluster/model/topology.ts';
import type { OperationOptions } from '../../src/context/options.ts';
import { shownResult } from '../../src/events/shown-events.ts';
import { defaultMoveOptions, PLAN_VERSION, type Plan, type Step } from '../../src/plan/plan.ts';
import { replicateStep } from '../../src/plan/steps/replicate.ts';
import { refTo } from '../../src/plan/steps/step-kind.ts';
import { askDataFiles, dataFilesRule } from '../../src/preflight/data-files.ts';
import type { Facts } from '../../src/preflight/facts.ts';
import { bulk, bulkArray } from '../../src/protocol/resp/encode.ts';
import { emptyFiles } from '../../src/steps/empty-files.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { clusterOf, idOf, threeMasters, viewOf } from '../helpers/fakes/views.ts';
import { plain } from '../helpers/programs/plain.ts';

/**
 * The settings of node `n`, with its IP in the cluster and its process ID. "CONFIG: denied" hides the
 * settings.
 */
type SetUp = (n: number) => Record<string, string | undefined>;
const lock = 'cluster-config-file';

/** Three masters with keys, and node 4 without slots. Unless the set-up differs, all run in one folder. */
async function start(setUp: SetUp, appendonlyOfSpare = 'yes') {
  const members = [...threeMasters, { number: 4 }];
  const cluster = clusterOf(members);
  const received: string[] = [];
  const starting = members.map(async ({ number: n }): Promise<ClusterNode> => {
    const { ip = '10.0.0.1', pid = `${100 + n}`, CONFIG, ...own } = setUp(n);
    const appendonly = n === 4 ? appendonlyOfSpare : 'yes';
    const usual = { dir: '/data', save: '', dbfilename: 'dump.rdb', appendfilename: 'a.aof', appendonly };
    const pairs = Object.entries({ ...usual, [lock]: `nodes-${n}.conf`, ...own }).filter(
      ([, value]) => value !== undefined,
    );
    const server = await scriptedServer(([command = '']) => {
      received.push(command);
      if (command !== 'CONFIG') return bulk(`process_id:${pid}\r\naof_enabled:1`);
      return CONFIG === undefined ? bulkArray(pairs.flat()) : `-${CONFIG}\r\n`;
    }, idOf(n));
    onTestFinished(() => server.stop());
    const view = viewOf(n, members, {
      keyCount: n === 4 ? 0 : 100,
      settings: CONFIG === undefined ? new Map(pairs) : new Map(),
      info: new Map([['process_id', pid]]),
    });
    return { ...(cluster.nodes[n - 1] as ClusterNode), ip, address: server.address, view };
  });
  const nodes = await Promise.all(starting);
  const [master, , , spare] = nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  return { topology: { ...cluster, nodes }, master, spare, received };
}

async function objections(
  step: Step,
  topology: Topology,
  options: OperationOptions,
  operation: 'create' | 'replicate' = 'replicate',
) {
  const { seed } = topology;
  const plan = {
    version: PLAN_VERSION,
    operation,
    seed,
    options: defaultMoveOptions,
    steps: [step],
  } as Plan;
  const dataFiles = await askDataFiles(plan, topology, { pool: testPool(), options });
  const facts: Partial<Facts> = { plan, topology, options, dataFiles };
  return (dataFilesRule.judge(facts as Facts) ?? []).map(shownResult);
}

const oneFolder: SetUp = () => ({});
const containers: SetUp = () => ({ pid: '1' });
const denied = 'NOPERM no permissions';

describe.each<[string, 'separate' | 'unknown' | 'shared', SetUp, OperationOptions?]>([
  ['one folder for each node', 'separate', (n) => ({ dir: `/data/${n}` })],
  ['one folder, and a file name for each', 'separate', (n) => ({ appendfilename: `${n}.aof` })],
  ['one folder, and an appenddirname for each', 'separate', (n) => ({ appenddirname: `${n}` })],
  ['a bridge network', 'separate', (n) => ({ ip: `172.17.0.${n}`, pid: '1' })],
  ['pods whose process IDs differ', 'separate', (n) => ({ ip: `10.1.${n}.7` })],
  ['pods that deny CONFIG', 'separate', (n) => ({ ip: `10.1.${n}.7`, pid: '1', CONFIG: denied })],
  ['the host network and nodes.conf', 'separate', () => ({ pid: '1', [lock]: 'nodes.conf' })],
  ['the same, and process IDs that differ', 'separate', () => ({ [lock]: 'nodes.conf' })],
  ['the host network and nodes-PORT.conf', 'unknown', containers],
  ['the host network and Redis 6', 'unknown', () => ({ pid: '1', [lock]: undefined })],
  ['one host whose ACL denies CONFIG', 'unknown', () => ({ CONFIG: denied })],
  ['one host that has renamed CONFIG', 'unknown', () => ({ CONFIG: "ERR unknown command 'CONFIG'" })],
  ['one folder', 'shared', oneFolder],
  ['one folder and Redis 6', 'shared', () => ({ [lock]: undefined })],
  ['one folder at several loopback addresses', 'shared', (n) => ({ ip: `127.0.0.${n}` })],
  ['equal paths and separateVolumes', 'separate', oneFolder, { separateVolumes: true }],
  ['the host network and separateVolumes', 'separate', containers, { separateVolumes: true }],
  ['denied CONFIG and separateVolumes', 'separate', () => ({ CONFIG: denied }), { separateVolumes: true }],
])('With %s, the files are %s', (_, files, setUp, options = {}) => {
  const ifShared = (...items: object[]): object[] => (files === 'shared' ? items : []);
  const refusal = {
    outcome: 'refused',
    message: expect.stringContaining('would overwrite the append only file'),
    remedy: expect.stringMatching(/add --separate-volumes\.$/),
  };

  it('for check', async () => {
    const { topology } = await start(setUp);
    expect(findSharedFiles(withVolumes(topology, options.separateVolumes))).toMatchObject(
      ifShared({ kind: 'shared-data-file' }),
    );
  });

  it('for a new replica of a master with keys', async () => {
    const { topology, master, spare } = await start(setUp);
    expect(await objections(replicateStep(spare, master), topology, options)).toMatchObject(
      ifShared({ outcome: 'warning' }, refusal),
    );
  });

  it('for a node that turns on appendonly', async () => {
    const { topology, spare } = await start(setUp, 'no');
    const targets = [{ node: refTo(spare), old: 'no' }];
    const step: Step = {
      kind: 'set-config',
      name: 'appendonly',
      value: 'yes',
      targets,
      rewrite: false,
      downtime: false,
    };
    expect(await objections(step, topology, options)).toMatchObject(ifShared(refusal));
  });

  it('for a node that was reset', async () => {
    const { topology, spare, received } = await start(setUp);
    const events: unknown[] = [];
    const restarts = { topology, earlier: [], copied: new Set<string>(), vet: async () => [] };
    const { separateVolumes } = options;
    await emptyFiles(
      spare,
      stepContext(testPool(), {
        options: { separateVolumes },
        restarts,
        emit: (event) => events.push(event),
      }),
    );
    const left = { message: expect.stringMatching(/was not emptied.*--separate-volumes would empty/) };
    // Nodes with separate append only files can still share their RDB file.
    const ofAof = plain(events).filter((event) => !JSON.stringify(event).includes('The RDB file'));
    expect(ofAof).toMatchObject(files === 'separate' ? [] : [left]);
    expect(received.includes('BGREWRITEAOF')).toBe(files === 'separate');
  });
});

const snapshots = { appendonly: 'no', save: '3600 1' };

it.each<[string, string[], SetUp]>([
  ['one append only file', ['refused'], oneFolder],
  ['one RDB file', ['refused'], () => snapshots],
  ['one RDB file on loopback', ['warning'], () => ({ ...snapshots, ip: '127.0.0.1' })],
  ['one RDB file that none loads', ['warning'], (n) => ({ save: '3600 1', appendfilename: `${n}.aof` })],
  ['equal paths in containers', [], () => ({ ...snapshots, pid: '1' })],
  ['a folder for each', [], (n) => ({ ...snapshots, dir: `/data/${n}` })],
])('create judges masters with %s: %j', async (_, outcomes, setUp) => {
  const { topology } = await start(setUp);
  const meet: Step = { kind: 'meet', nodes: topology.nodes.map(refTo) };
  expect((await objections(meet, topology, {}, 'create')).map(({ outcome }) => outcome)).toEqual(outcomes);
});

it('allowDataLoss turns the refusal of a replica into a warning', async () => {
  const { topology, master, spare } = await start(oneFolder);
  expect(await objections(replicateStep(spare, master), topology, { allowDataLoss: true })).toMatchObject([
    { outcome: 'warning' },
    { outcome: 'warning', message: expect.stringContaining('would overwrite') },
  ]);
});

it('A replica that writes no append only file is not refused', async () => {
  const { topology, master, spare } = await start(oneFolder, 'no');
  expect(await objections(replicateStep(spare, master), topology, {})).toEqual([]);
});

describe('A node that takes over from a master', () => {
  const outcomesOf = async (node: ClusterNode, master: ClusterNode, topology: Topology) => {
    const step: Step = { kind: 'take-over', node: refTo(node), master: refTo(master) };
    return (await objections(step, topology, {})).map(({ outcome }) => outcome);
  };

  it('is refused if it would overwrite the append only file of another master', async () => {
    const { topology, master, spare } = await start(oneFolder);
    expect(await outcomesOf(spare, master, topology)).toEqual(['warning', 'refused']);
  });

  it('gets only a warning if it shares the file with the master that it replaces', async () => {
    const { topology, master, spare } = await start((n) => ({ dir: `/data/${n === 4 ? 1 : n}` }));
    expect(await outcomesOf(spare, master, topology)).toEqual(['warning']);
  });

  it('is not refused after it has taken over', async () => {
    const { topology, master, spare } = await start(oneFolder);
    expect(await outcomesOf(master, spare, topology)).not.toContain('refused');
  });
});

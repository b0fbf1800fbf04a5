import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type DataFiles,
  filesOf,
  hostKey,
  looksPrivate,
  sharedFiles,
} from '../../../src/cluster/checks/data-files.ts';
import type { ClusterNode } from '../../../src/cluster/model/topology.ts';
import { bulk, bulkArray } from '../../../src/protocol/resp/encode.ts';
import { askOwners } from '../../../src/survey/data-files.ts';
import { scriptedServer } from '../../helpers/fakes/scripted-server.ts';
import { testPool } from '../../helpers/fakes/step-context.ts';
import { clusterOf, idOf } from '../../helpers/fakes/views.ts';

type Fields = Record<string, string | undefined>;
const lock = 'cluster-config-file';

function filesAt(port: number, fields: Fields): DataFiles {
  const usual = { dir: '/data', save: '60 1', dbfilename: 'dump.rdb', appendfilename: 'a.aof' };
  const all = { ...usual, host: '127.0.0.1', process_id: `${port}`, [lock]: `${port}.conf`, ...fields };
  const map = new Map(Object.entries(all));
  return filesOf(
    { id: `${port}`, address: { host: all.host, port } },
    hostKey('', all.host),
    map,
    map,
  ) as DataFiles;
}

it.each<[string, number, Fields, Fields]>([
  ['in one folder', 1, {}, {}],
  ['with both kinds of files', 2, { appendonly: 'yes' }, {}],
  ['at two loopback addresses', 1, {}, { host: '127.0.0.2' }],
  ['of Redis 6', 1, { [lock]: undefined }, {}],
  ['in containers', 0, { [lock]: 'nodes.conf' }, {}],
  ['of Redis 6 in containers', 0, { [lock]: undefined, process_id: '1' }, {}],
  ['in containers that lock different names', 0, { process_id: '1' }, {}],
  ['on two hosts', 0, {}, { host: '10.0.0.2' }],
  ['in two folders', 0, {}, { dir: '/other' }],
  ['with their own names', 0, { appendonly: 'yes' }, { dbfilename: 'b.rdb', appenddirname: 'b' }],
  ['that write no file', 0, { save: '' }, {}],
])('Two nodes %s share %i files', (_, count, both, second) => {
  expect(sharedFiles([filesAt(7000, both), filesAt(7001, { ...both, ...second })])).toHaveLength(count);
});

it.each<[Fields, boolean]>([
  [{}, false],
  [{ dir: '/data/17000' }, false],
  [{ dir: '/data/7000' }, true],
  [{ [lock]: 'nodes.conf' }, true],
])('The file of a node with %j looks private: %s', (fields, expected) => {
  expect(looksPrivate(filesAt(7000, fields), 'RDB file')).toBe(expected);
});

describe('The other owners of the files of node 1', () => {
  /** Starts a server with these settings. Without any, it denies CONFIG. */
  async function addressOf(number: number, fields: Fields | undefined) {
    const usual = { dir: '/data', save: '60 1', dbfilename: 'dump.rdb', appendfilename: 'a.aof' };
    const settings = Object.entries({ ...usual, [lock]: `${number}.conf`, ...fields }).flat();
    const server = await scriptedServer(([command]) => {
      if (command === 'INFO') return bulk(`process_id:${number}`);
      return fields === undefined ? '-NOPERM no permissions\r\n' : bulkArray(settings);
    }, idOf(number));
    onTestFinished(() => server.stop());
    return server.address;
  }

  /** Returns the numbers of the owners. Without `ips`, all nodes have the same IP in the cluster. */
  async function ownersAmong(settings: readonly (Fields | undefined)[], ips: readonly string[] = []) {
    const cluster = clusterOf(settings.map((_, at) => ({ number: at + 1 })));
    const nodes = await Promise.all(
      cluster.nodes.map(async (node, at) => ({
        ...node,
        ip: ips[at] ?? node.ip,
        address: await addressOf(at + 1, settings[at]),
      })),
    );
    const owners = await askOwners({ pool: testPool(), options: {} }, nodes[0] as ClusterNode, {
      ...cluster,
      nodes,
    });
    const numberOf = ({ id }: { id: string }): number => Number.parseInt(id, 10);
    return {
      ofRdb: owners.known('RDB file').map(({ node }) => numberOf(node)),
      ofAof: owners.known('append only file').map(({ node }) => numberOf(node)),
      possible: owners.possible('RDB file').map(numberOf),
    };
  }

  it.each<[string, (Fields | undefined)[], object]>([
    [
      'include a node without save points, which still loads the RDB file',
      [{}, { save: '' }],
      { ofRdb: [2] },
    ],
    [
      'include only the writers of the append only file',
      [{}, {}, { appendonly: 'yes' }],
      { ofRdb: [2, 3], ofAof: [3] },
    ],
    ['do not include a node with another folder', [{}, { dir: '/other', appendonly: 'yes' }], {}],
    ['may include a node that denies CONFIG', [{}, undefined], { possible: [2] }],
    ['do not include such a node if the files look private', [{ [lock]: 'nodes.conf' }, undefined], {}],
    ['may include every node of the host if node 1 denies CONFIG', [undefined, {}], { possible: [2] }],
  ])('%s', async (_, settings, expected) => {
    expect(await ownersAmong(settings)).toEqual({ ofRdb: [], ofAof: [], possible: [], ...expected });
  });

  it('do not include the nodes of another host', async () => {
    const owners = await ownersAmong([{}, {}, {}], ['10.0.0.1', '10.0.0.2', '10.0.0.2']);
    expect(owners).toEqual({ ofRdb: [], ofAof: [], possible: [] });
  });
});

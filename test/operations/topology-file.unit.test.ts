import { describe, expect, it } from 'vitest';
import { parseTopologyFile } from '../../src/operations/topology/file.ts';
import { expectRejection } from '../helpers/programs/events-of.ts';

const parse = (text: string) => parseTopologyFile(text, 'cluster.yaml');

describe('topology files', () => {
  it('are not parsed if they are long and have no nodes', async () => {
    await expect(parse('['.repeat(100_000))).rejects.toThrow('is not a topology file: "nodes" is missing.');
  });

  it('list nodes with optional roles, zones and weights', async () => {
    const text = `
# Two fixed masters, the rest as it fits.
masters: 2
replicas: 1
nodes:
  - address: 10.0.0.1:7000
    zone: a
    weight: 1.5
  - { address: 10.0.0.2:7000, role: master }
  - address: "[::1]:7000"
    replica-of: 10.0.0.1:7000
    zone: 2
  - db.example:7000
`;
    expect(await parse(text)).toEqual({
      masters: 2,
      replicas: 1,
      nodes: [
        {
          address: { host: '10.0.0.1', port: 7000 },
          zone: 'a',
          role: 'master',
          replicaOf: undefined,
          weight: 1.5,
        },
        {
          address: { host: '10.0.0.2', port: 7000 },
          zone: undefined,
          role: 'master',
          replicaOf: undefined,
          weight: 1,
        },
        {
          address: { host: '::1', port: 7000 },
          zone: '2',
          role: 'replica',
          replicaOf: { host: '10.0.0.1', port: 7000 },
          weight: 1,
        },
        {
          address: { host: 'db.example', port: 7000 },
          zone: undefined,
          role: undefined,
          replicaOf: undefined,
          weight: 1,
        },
      ],
    });
  });

  it('can be JSON, and can use anchors', async () => {
    expect((await parse('{"nodes": ["a:1", {"address": "b:2", "zone": "z"}]}')).nodes).toHaveLength(2);
    const anchored = await parse(
      'nodes:\n  - &first { address: "a:1", zone: z }\n  - { address: "b:2", zone: z }\n',
    );
    expect(anchored.nodes.map(({ zone }) => zone)).toEqual(['z', 'z']);
  });

  it('support merge keys; own fields take precedence', async () => {
    const { nodes } = await parse(`
nodes:
  - &first { address: a:1, zone: 1.10, role: master }
  - { <<: *first, address: b:1 }
  - &third
    <<: *first
    address: c:1
    zone: 1.1
  - { <<: [*third, { weight: 2 }], address: d:1 }
`);
    expect(nodes.map(({ address, zone, weight }) => [address.host, zone, weight])).toEqual([
      ['a', '1.10', 1],
      ['b', '1.10', 1],
      ['c', '1.1', 1],
      ['d', '1.1', 2],
    ]);
    await expect(parse('nodes:\n  - { <<: 3, address: a:1 }\n')).rejects.toThrow(
      'line 2: a merged value must be a mapping of fields',
    );
  });

  it('accept quoted numbers and no-break spaces, as copied from spreadsheets and web pages', async () => {
    const layout = await parse('masters:\u00a0"1"\nnodes:\n  - { address: a:1, weight: "1.5" }\n  - b:1\n');
    expect([layout.masters, layout.nodes[0]?.weight]).toEqual([1, 1.5]);
  });

  it.each<[string, string]>([
    ['replicas:1\rnodes: [a:1]\r', 'line 1: the name of a field needs a colon and a space after it'],
    ['replicas:1\nnodes: [a:1]\n', 'line 1: the name of a field needs a colon and a space after it'],
    ['nodes:\n  - a:1\nmasters:1\n', 'line 3: a quote, a bracket, a comma, or the space after a colon'],
    ['nodes:\n  - a:1\n  - address:10.0.0.1:1\n', 'line 3: "address:10.0.0.1:1" is not an address'],
    [
      'nodes:\n  - address: a:1\n    zone:b\n',
      'line 3: a quote, a bracket, a comma, or the space after a colon',
    ],
    ['nodes:\n  - { address: a:1, role:master }\n', 'line 2: missing space after "role:"'],
  ])('report a missing space with its line: %j', async (text, message) => {
    await expect(parse(text)).rejects.toThrow(message);
  });

  it.each<[string, string, string]>([
    ['nothing', '', 'cluster.yaml, line 1: the file is empty.'],
    ['a list', '- a:1\n', 'line 1: the file must be a mapping of fields.'],
    ['a syntax error', 'nodes:\n  - { address: a:1\n  - b:2\n', 'line 3: '],
    ['a tab', 'nodes:\n\t- a:1\n', 'line 2: a tab is used for indentation'],
    ['a field twice', 'nodes: [a:1]\nnodes: [b:1]\n', 'line 2: this field is set twice.'],
    ['two documents', 'nodes: [a:1]\n---\nnodes: [b:1]\n', 'line 2: a second document begins here'],
    ['marks of Markdown', '```yaml\nnodes: [a:1]\n```\n', 'line 1: this line is Markdown'],
    [
      'a field without a value',
      'nodes:\n  - address: a:1\n    replica-of:\n',
      'line 3: "replica-of" has no value.',
    ],
    [
      'a zone in another encoding',
      'nodes:\n  - { address: a:1, zone: Z\ufffdrich }\n',
      'line 2: "zone" contains characters that are not UTF-8.',
    ],
    ['no nodes', 'masters: 3\n', 'line 1: "nodes" is missing.'],
    ['an empty list', 'masters: 1\nnodes: []\n', 'line 2: "nodes" must be a list of nodes.'],
    ['an unknown field', 'nodes:\n  - a:1\nslots: 3\n', 'line 3: unknown field "slots".'],
    [
      'an unknown field of a node',
      'nodes:\n  - address: a:1\n    wieght: 3\n',
      'line 3: unknown field "wieght".',
    ],
    ['a node without an address', 'nodes:\n  - a:1\n  - zone: z\n', 'line 3: a node has no address.'],
    [
      'what is no address',
      'nodes:\n  - a:1\n  - nonsense\n',
      'line 3: "nonsense" is not an address of a node.',
    ],
    ['IPv6 without quotes', 'nodes:\n  - address: [::1]:7000\n', 'line 2: '],
    [
      'an address twice',
      'nodes:\n  - a:1\n  - b:1\n  - address: a:1\n',
      'line 4: a:1 is listed more than once.',
    ],
    [
      'a replica of an unknown node',
      'nodes:\n  - a:1\n  - address: b:1\n    replica-of: c:1\n',
      'line 4: b:1 is a replica of c:1, which is not in the file.',
    ],
    [
      'a replica of a replica',
      'nodes:\n  - a:1\n  - { address: b:1, replica-of: a:1 }\n  - { address: c:1, replica-of: b:1 }\n',
      'line 4: c:1 is a replica of b:1, which is a replica itself.',
    ],
    [
      'a replica of itself',
      'nodes:\n  - a:1\n  - { address: b:1, replica-of: b:1 }\n',
      'line 3: b:1 is a replica of b:1, which is a replica itself.',
    ],
    [
      'a master that is a replica',
      'nodes:\n  - a:1\n  - { address: b:1, role: master, replica-of: a:1 }\n',
      'line 3: b:1 cannot be both master and replica.',
    ],
    [
      'a weight of a replica',
      'nodes:\n  - { address: b:1, role: replica, weight: 1 }\n',
      '"weight" is only for masters.',
    ],
    [
      'a weight that is none',
      'nodes:\n  - { address: b:1, weight: much }\n',
      'line 2: "weight" must be a number, 0 or more, not "much".',
    ],
    [
      'a negative weight',
      'nodes:\n  - { address: b:1, weight: -1 }\n',
      'line 2: "weight" must be a number, 0 or more, not -1.',
    ],
    [
      'a role that is none',
      'nodes:\n  - { address: b:1, role: boss }\n',
      'line 2: "role" must be master or replica, not "boss".',
    ],
    [
      'a number that is none',
      'replicas: many\nnodes: [a:1]\n',
      'line 1: "replicas" must be a whole number, 0 or more, not "many".',
    ],
    [
      'no masters',
      'nodes: [a:1]\nmasters: 0\n',
      'line 2: "masters" must be a whole number, 1 or more, not 0.',
    ],
    ['more masters than nodes', 'nodes: [a:1, b:1]\nmasters: 3\n', 'line 2: 3 masters requested, but only 2'],
  ])('report %s with its line', async (_, text, message) => {
    await expectRejection(parse(text), 'usage', message);
  });
});

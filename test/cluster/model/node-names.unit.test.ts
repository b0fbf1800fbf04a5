import { describe, expect, it } from 'vitest';
import { ShownNames } from '../../../src/cli/views/shown-names.ts';
import { cutName } from '../../../src/cli/views/terminal/columns.ts';
import { nodesCalled, shortNames } from '../../../src/cluster/model/node-names.ts';
import { advice } from '../../../src/core/advice.ts';
import { rendered } from '../../../src/core/render.ts';
import { say } from '../../../src/core/text.ts';
import { mention } from '../../../src/protocol/text/addresses.ts';
import { threeMasters, topologyOf, viewOf } from '../../helpers/fakes/views.ts';

/** "hostname[:port]", with the IDs db0, db1 and so on. */
const nodesOf = (...names: string[]) =>
  names.map((name, at) => {
    const [hostname = '', port = '6379'] = name.split(':');
    return { id: `db${at}`.padEnd(40, '0'), hostname, address: { host: `10.0.0.${at}`, port: Number(port) } };
  });

it.each([
  [
    ['r-0.r.svc', 'r-1.r.svc', ''],
    ['r-0', 'r-1'],
  ],
  [
    ['r-0.a.svc', 'r-0.b.svc'],
    ['r-0.a', 'r-0.b'],
  ],
  [
    ['r-0.r-headless.shop.svc.cluster.local', 'vm.example.com'],
    ['r-0', 'vm'],
  ],
  [
    ['x.lan:1', 'x.lan:2', 'y.lan:1'],
    ['x:1', 'x:2', 'y'],
  ],
  [
    ['db1.lan', 'db7.lan'],
    ['db1:6379', 'db7'],
  ],
  [['10.0.0.1', '11.0.0.1'], []],
])('The short names of %j are %j, and each finds its node', (hostnames, expected) => {
  const nodes = nodesOf(...hostnames);
  expect([...shortNames(nodes).values()]).toEqual(expected);
  for (const [id, name] of shortNames(nodes))
    expect(nodesCalled(nodes, name).map((node) => node.id)).toEqual([id]);
});

it('A dead node has its hostname if any peer knows it', () => {
  const knowing = viewOf(2, threeMasters);
  const lines = knowing.lines.map((line) => ({ ...line, hostname: `r-${line.port}` }));
  expect(topologyOf([viewOf(1, threeMasters), { ...knowing, lines }]).nodes[2]?.hostname).toBe('r-7003');
});

it('A name that a table has cut can be typed', () => {
  const nodes = nodesOf('checkout-sessions-redis-cluster-12.svc', 'checkout-sessions-redis-cluster-2.svc');
  expect(nodesCalled(nodes, 'checkout...luster-12')).toEqual([nodes[0]]);
});

describe('names on a terminal', () => {
  const names = new ShownNames();
  names.learn({ nodes: nodesOf('r-0.svc', 'r-1.svc', 'r-2.svc', 'r-2.svc') });

  it('replace mentions, but no address in a command or in foreign text', () => {
    const [address, other] = ['10.0.0.0:6379', '10.0.0.1:6379'];
    const text = say`${mention(address)}, ${mention(other)}: ${advice`trib check ${address}`} has the key ${address}`;
    expect(rendered(names.inText(text))).toBe(
      'r-0, r-1: `trib check 10.0.0.0:6379` has the key 10.0.0.0:6379',
    );
  });

  it('keep the address once in a problem, and always for namesakes', () => {
    expect(
      rendered(
        names.inText(
          names.inProblem(say`${mention('10.0.0.0:6379')} is down. Start ${mention('10.0.0.0:6379')}.`),
        ),
      ),
    ).toBe('r-0 (10.0.0.0:6379) is down. Start r-0.');
    expect(rendered(names.inText(names.inText(mention('10.0.0.3:6379'))))).toBe('r-2 (10.0.0.3:6379)');
  });

  it('show the address of each node that shares its name', () => {
    expect(rendered(names.inText(say`${mention('10.0.0.2:6379')} and ${mention('10.0.0.3:6379')}`))).toBe(
      'r-2 (10.0.0.2:6379) and r-2 (10.0.0.3:6379)',
    );
  });

  it('keep the addresses in a problem of two nodes, but not of three', () => {
    const own = new ShownNames();
    own.learn({ nodes: nodesOf('r-0.svc', 'r-1.svc', 'r-2.svc') });
    expect(rendered(own.inProblem(say`${mention('10.0.0.0:6379')}, ${mention('10.0.0.1:6379')}`))).toBe(
      'r-0 (10.0.0.0:6379), r-1 (10.0.0.1:6379)',
    );
    expect(
      rendered(
        own.inProblem(
          say`${mention('10.0.0.0:6379')}, ${mention('10.0.0.1:6379')}, ${mention('10.0.0.2:6379')}`,
        ),
      ),
    ).toBe('r-0, r-1, r-2');
  });

  it('do not replace an address that nodes with different names share', () => {
    const own = new ShownNames();
    const address = { host: '10.0.0.9', port: 6379 };
    own.learn({ nodes: nodesOf('r-0.svc', 'r-1.svc').map((node) => ({ ...node, address })) });
    expect(rendered(own.inText(mention('10.0.0.9:6379')))).toBe('10.0.0.9:6379');
  });

  it('are dropped when the nodes no longer announce them', () => {
    const own = new ShownNames();
    own.learn({ nodes: nodesOf('r-0.svc', 'r-1.svc') });
    own.learn({ nodes: nodesOf('', '') });
    expect(rendered(own.inText(mention('10.0.0.0:6379')))).toBe('10.0.0.0:6379');
  });

  it('stay with an old ID that has lost its address', () => {
    const own = new ShownNames();
    own.learn({ nodes: nodesOf('r-0.svc:0', 'r-1.svc') });
    expect(rendered(own.inText(say`Node ${mention('db000000...')} is gone.`))).toBe(
      'Node r-0 (db000000...) is gone.',
    );
  });

  it('are short for a pod that has returned empty', () => {
    const own = new ShownNames();
    const outsiders = [{ id: 'new', hostname: 'r-0.svc', address: { host: 'r-0.svc', port: 6379 } }];
    own.learn({ nodes: nodesOf('r-0.svc', 'r-1.svc'), outsiders });
    expect(rendered(own.inProblem(say`${mention('r-0.svc:6379')} is not a member.`))).toBe(
      'r-0 (new ID) is not a member.',
    );
  });

  it('are not marked as new at the address of a member', () => {
    const own = new ShownNames();
    const address = { host: 'r-0.svc', port: 6379 };
    const nodes = nodesOf('r-0.svc', 'r-1.svc').map((node, at) => (at === 0 ? { ...node, address } : node));
    own.learn({ nodes, outsiders: [{ id: 'new', hostname: 'r-0.svc', address }] });
    expect(rendered(own.inText(mention('r-0.svc:6379')))).toBe('r-0');
  });

  it('are not given to a new node on a host with several members', () => {
    const own = new ShownNames();
    const outsiders = [{ id: 'new', hostname: 'x.lan', address: { host: 'x.lan', port: 3 } }];
    own.learn({ nodes: nodesOf('x.lan:1', 'x.lan:2'), outsiders });
    expect(rendered(own.inText(say`x.lan:3`))).toBe('x.lan:3');
  });

  it('keep their number and port when they are cut', () => {
    expect(cutName('redis-12.headless.svc.local:6379', 20)).toBe('redis-12.hea...:6379');
    expect(cutName('checkout-sessions-redis-cluster-12', 20)).toBe('checkout...luster-12');
  });
});

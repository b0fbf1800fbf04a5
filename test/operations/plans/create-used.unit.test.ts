/** What `create` says about nodes that are in use, and when `--if-not-exists` accepts their cluster. */

import { describe, expect, it } from 'vitest';
import { answeringNodes, type NodeView, type Topology } from '../../../src/cluster/model/topology.ts';
import { nothingChanged } from '../../../src/core/advice.ts';
import { TribError } from '../../../src/core/errors.ts';
import { seededRandom } from '../../../src/core/random.ts';
import { rendered } from '../../../src/core/render.ts';
import { type CreateRequest, castOf } from '../../../src/operations/create/plan.ts';
import {
  haveNoCluster,
  refuseBroken,
  remarksOn,
  whyNotReady,
} from '../../../src/operations/create/plan-existing.ts';
import { nodesAt, refuseAnyUsed } from '../../../src/operations/create/plan-used.ts';
import { changed, ref } from '../../helpers/fakes/plans.ts';
import {
  clusterOf,
  type Member,
  mastersWith,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';
import { healthy, nodeOf, sixAnd, withDead, withOpenSlot, withSilent, withView } from './refusals.shared.ts';

const request: CreateRequest = { replicas: 0, waitServing: false, serveAtOnce: true };
const short = (text: string): string => text.replaceAll('127.0.0.1:', '');
const alone = (number: number, slots = '', keyCount = 0): NodeView =>
  viewOf(number, [{ number, slots }], { keyCount });
const met = (members: readonly Member[], keyCount = 0): NodeView[] =>
  members.map(({ number }) => viewOf(number, members, { keyCount }));

/** Returns what a refusal says, without the hosts, or undefined if there is no refusal. */
function refusalOf(work: () => void) {
  try {
    work();
    return undefined;
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    const hint = short(error.hint ?? '');
    return {
      error,
      cause: short(error.message.split('\n').at(-1) ?? ''),
      hint,
      isUnchanged: hint.startsWith(nothingChanged),
      commands: hint.match(/(?<=`)(?:trib|redis-cli) [^`]*/g) ?? [],
    };
  }
}

describe('create on used nodes', () => {
  function refusal(topology: Topology, options: Partial<CreateRequest> = {}, file?: string) {
    const asked = { ...request, ...options };
    const ports = answeringNodes(topology).map(({ address }) => address);
    return refusalOf(() =>
      refuseAnyUsed(topology, {
        addresses: ports.sort((a, b) => a.port - b.port),
        file,
        request: asked,
        castOf: (nodes) => castOf(nodes, asked, seededRandom(1)),
      }),
    );
  }
  const create = 'trib create 7001 7002 7003';
  const erase = `${create} --reset --allow-data-loss`;
  const halfMade = topologyOf([alone(1, '0-5460'), alone(2), alone(3)]);

  it('accepts empty nodes', () => {
    expect(refusal(topologyOf([alone(1), alone(2), alone(3)]))).toBeUndefined();
  });

  it('takes the nodes in the order of the addresses, and only those that have answered', () => {
    const addresses = [3, 6, 1].map((number) => ref(number).address);
    expect(nodesAt(addresses, withSilent([6])).map(({ address }) => address.port)).toEqual([7003, 7001]);
  });

  it('advises finishing a half-made cluster', () => {
    expect(refusal(halfMade)).toMatchObject({
      error: { code: 'unsafe', reason: 'not-empty' },
      cause: expect.stringContaining('half made'),
      commands: [`${create} --if-not-exists`],
    });
  });

  it.each<[string, Partial<CreateRequest>]>([
    ['--allow-few-masters', { allowFewMasters: true }],
    ['--wait', { waitServing: true, serveAtOnce: false }],
    ['--no-wait', { serveAtOnce: false }],
  ])('keeps %s in the command that it advises', (flag, options) => {
    expect(refusal(halfMade, options)?.commands).toEqual([`${create} ${flag} --if-not-exists`]);
  });

  it('keeps the number of replicas, unless a file has the roles', () => {
    expect(refusal(healthy, { replicas: 1 })?.commands[0]).toBe(
      `${create} 7004 7005 7006 --replicas 1 --if-not-exists`,
    );
    expect(refusal(healthy, { replicas: 1 }, 'a.yaml')?.commands[0]).toBe(
      'trib create a.yaml --if-not-exists',
    );
  });

  it('advises using a cluster of the wanted shape, and --allow-data-loss only if it has keys', () => {
    expect(refusal(clusterOf(threeMasters))).toMatchObject({
      cause: 'These nodes already form a cluster, with 3 masters and 0 replicas.',
      commands: [`${create} --if-not-exists`, `${create} --reset`],
    });
    expect(refusal(clusterOf(threeMasters, { keyCount: 1 }))?.commands).toEqual([
      `${create} --if-not-exists`,
      erase,
    ]);
  });

  it('advises a look at a cluster of another shape before its keys are deleted', () => {
    const reset = `${create} 7004 7005 7006 --reset`;
    expect(refusal(healthy)?.commands).toEqual([reset]);
    expect(refusal(withView(healthy, 1, { keyCount: 1 }))?.commands).toEqual([
      'trib check 7001',
      `${reset} --allow-data-loss`,
    ]);
  });

  it('advises rebuilding a cluster from separate nodes that have loaded keys', () => {
    expect(refusal(topologyOf([alone(1, '5', 1), alone(2, '9', 1), alone(3)]))).toMatchObject({
      cause: expect.stringContaining('2 nodes have keys but know no other node'),
      commands: ['trib fix 7001 7002', erase],
    });
  });

  it('advises building the cluster around the only node with keys, before the reset that deletes them', () => {
    expect(refusal(topologyOf([alone(1, '9000-12000', 4), alone(2), alone(3)]))).toMatchObject({
      cause: expect.stringContaining('7001 has 4 keys and knows no other node'),
      commands: ['trib fix 7001', 'trib scale 7001 --add 7002,7003 --replicas 0', erase],
    });
  });

  it('advises a reset for slots that fit no new cluster', () => {
    expect(refusal(topologyOf([alone(1, '9000-12000'), alone(2), alone(3)]))).toMatchObject({
      cause: expect.stringContaining('slots or roles that do not fit'),
      commands: [`${create} --reset`],
    });
  });

  it('advises adding the empty nodes to a cluster that has keys', () => {
    const single = topologyOf([alone(1, '0-16383', 1), alone(2), alone(3)]);
    expect(refusal(single)?.commands).toEqual(['trib scale 7001 --add 7002,7003 --replicas 0', erase]);
    expect(refusal(single, {}, 'a.yaml')?.commands[0]).toBe('trib apply a.yaml');
    const pair = met(mastersWith('0-9000', '9001-16383'), 1);
    expect(refusal(topologyOf([...pair, alone(3)]))?.commands).toEqual(['trib add-node 7003 7001', erase]);
  });

  it('advises a look or a repair if no node can be added', () => {
    const besideUsed = topologyOf([alone(1, '0-16383', 1), alone(2, '7'), alone(3)]);
    expect(refusal(besideUsed)?.commands).toEqual(['trib check 7001', erase]);
    expect(refusal(clusterOf(mastersWith('0-9000', '9001', '9002'), { keyCount: 1 }))).toMatchObject({
      cause: '7001 belongs to a cluster that has keys.',
      commands: ['trib check 7001,7002,7003,HOST:PORT', 'trib fix 7001,7002,7003', erase],
    });
  });

  /** Adds an empty node to the given ones, so that they are not all members of one cluster. */
  const withEmpty = (topology: Topology): Topology => ({
    ...topology,
    nodes: [...topology.nodes, ...topologyOf([alone(7)]).nodes],
  });

  it('advises --if-not-exists if the cluster of these nodes has only grown', () => {
    expect(refusal(withSilent([6]))?.commands).toEqual([
      'trib create 7001 7002 7003 7004 7005 --if-not-exists',
    ]);
  });

  it('offers taking a node out of a running cluster only as an alternative, with --drain if it has slots', () => {
    expect(refusal(withEmpty(withSilent([6])))?.error.next).toMatchObject([{ alternative: true }]);
    expect(refusal(withEmpty(withSilent([6])))).toMatchObject({
      cause: expect.stringContaining('nodes that you have not named: 7006.'),
      hint: expect.stringContaining('give all its nodes to trib create --reset'),
      commands: ['trib del-node 7006 7001 --drain'],
    });
    expect(refusal(withEmpty(withSilent([1, 2, 3])))?.commands).toEqual(['trib del-node 7001 7004']);
  });

  it('names a peer that the node reaches', () => {
    const members = sixAnd({ number: 4, replicaOf: 1, link: 'disconnected' }, { number: 5, flags: 'fail' });
    expect(refusal(withEmpty(withSilent([4, 5, 6], members)))?.commands).toEqual([
      'trib del-node 7006 7001 --drain',
    ]);
  });

  it('advises a reset of the rest of a dead cluster only if no node has keys', () => {
    const rest = withDead([4, 5, 6]);
    expect(refusal(rest)?.commands).toEqual([
      ...[1, 2, 3].map((number) => expect.stringMatching(`700${number} cluster reset$`)),
      `${create} --reset`,
    ]);
    expect(refusal(withView(rest, 2, { keyCount: 1 }))).toMatchObject({
      hint: expect.stringContaining('may have the only copy of their keys'),
      error: { remedies: [{}, { discards: expect.any(String) }] },
      commands: ['trib check 7001', `${create} --reset`],
    });
  });
});

describe('create --if-not-exists', () => {
  it('finds no cluster only among separate nodes of which none has all slots', () => {
    const haveNone = (...views: NodeView[]) => haveNoCluster(topologyOf(views).nodes, topologyOf(views));
    expect(haveNone(alone(1, '0-16382'), alone(2))).toBe(true);
    expect(haveNone(alone(1, '0-16383'), alone(2))).toBe(false);
    expect(haveNone(...met(mastersWith('', '')), alone(3))).toBe(false);
  });

  it('accepts a whole cluster, even of one node or with an open slot', () => {
    for (const cluster of [healthy, withOpenSlot, topologyOf([alone(1, '0-16383')])]) {
      expect(refusalOf(() => refuseBroken(cluster.nodes, cluster, false))).toBeUndefined();
      expect(whyNotReady(cluster.nodes, cluster, { ...request, waitServing: true })).toEqual([]);
    }
  });

  it('advises adding a node outside the cluster only if that is empty', () => {
    const beside = (...views: NodeView[]) =>
      refusalOf(() => refuseBroken([nodeOf(topologyOf(views), 7)], healthy, false))?.commands;
    expect(beside(alone(7))).toEqual(['trib add-node 7007 7001 --replica --if-not-exists']);
    for (const views of [[alone(7, '1')], [alone(7, '', 1)], met([{ number: 7 }, { number: 8 }])])
      expect(beside(...views)).toEqual(['trib check 7007']);
  });

  it('refuses a member that has forgotten the others, and says whether it has changed anything', () => {
    const cluster = withView(healthy, 6, alone(6));
    for (const hasRepaired of [true, false])
      expect(refusalOf(() => refuseBroken(cluster.nodes, cluster, hasRepaired))).toMatchObject({
        cause: 'The cluster of 7001 exists, but without 7006.',
        error: { reason: 'refused' },
        isUnchanged: !hasRepaired,
      });
  });

  const lacks = (cluster: Topology, options: Partial<CreateRequest> = {}): string[] =>
    whyNotReady(cluster.nodes, cluster, { replicas: 1, waitServing: false, ...options })
      .map(rendered)
      .map(short);

  it('waits for a node that refuses clients, unless it is not to wait', () => {
    const down = withView(healthy, 2, { state: 'fail' });
    expect(lacks(down)).toEqual([]);
    for (const options of [{ serveAtOnce: true }, { waitServing: true }])
      expect(lacks(down, options)).toEqual([expect.stringContaining('7002')]);
  });

  it('waits for the link of a replica only with --wait', () => {
    const behind = withView(healthy, 4, { masterLinkUp: false });
    expect(lacks(behind, { serveAtOnce: true })).toEqual([]);
    expect(lacks(behind, { waitServing: true })).toEqual([
      expect.stringMatching(/^replica 7004 is not ready/),
    ]);
  });

  it('waits for a silent node, and for a master that loads', () => {
    expect(lacks(withSilent([6]))).toEqual(['7006 does not answer']);
    expect(lacks(withSilent([3], threeAndThree, 'loading'))).toContain('7003 is loading its data');
  });

  it('waits until each node knows all nodes, their roles and the masters of all slots', () => {
    const seeing = (members: Member[]) => lacks(withView(healthy, 2, viewOf(2, members)));
    expect(seeing(threeAndThree.slice(0, 5))).toContainEqual(expect.stringMatching(/^7002 (?!.*role).*7006/));
    expect(seeing(sixAnd({ number: 6 }))).toEqual(['7002 does not know the role of 7006']);
    expect(seeing(sixAnd({ number: 1, slots: '1-5460' }))).toEqual(['7002 knows no master for 1 slot']);
  });

  it('is not ready while the nodes form two clusters, even if the named ones agree', () => {
    const others = threeMasters.map((one) => ({ ...one, number: one.number + 3 }));
    const cluster = topologyOf([...met(threeMasters, 9), ...met(others, 9)]);
    expect(plain(whyNotReady([nodeOf(cluster, 1)], cluster, { replicas: 0, waitServing: false }))).toEqual([
      expect.stringMatching(/clusters.*[^.]$/),
    ]);
  });

  it('warns of masters with too few replicas and of silent members, and of nothing else', () => {
    const remarks = (cluster: Topology, replicas: number) =>
      remarksOn(cluster, { ...request, replicas })
        .map(rendered)
        .map(short);
    expect([...remarks(healthy, 1), ...remarks(clusterOf(threeMasters), 0)]).toEqual([]);
    expect(remarks(clusterOf(changed(threeAndThree, { number: 6, replicaOf: 1 })), 1)).toEqual([
      'Masters with fewer than 1 replica: 7003.',
    ]);
    expect(remarks(withSilent([6]), 1)).toEqual(['Members that do not answer: 7006. See: `trib check 7001`']);
  });

  it('advises adding replicas to a cluster that has none, and changes nothing', () => {
    expect(refusalOf(() => remarksOn(clusterOf(threeMasters), { ...request, replicas: 1 }))).toMatchObject({
      error: { reason: 'too-few-nodes' },
      isUnchanged: true,
      commands: ['trib add-node NEW_HOST:PORT 7001 --replica --if-not-exists'],
    });
  });
});

import { describe, expect, it } from 'vitest';
import { remedyLines } from '../../../src/cli/views/check-lines.ts';
import type { Finding } from '../../../src/cluster/findings/finding.ts';
import { findProblems, hasErrors } from '../../../src/cluster/findings/health.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { plainText } from '../../../src/core/render.ts';
import type { ShownFinding } from '../../../src/events/shown-events.ts';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import {
  clusterOf,
  idOf,
  type Member,
  mastersWith,
  threeAndThree,
  threeMasters,
  topologyOf,
  type ViewOptions,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

function only(topology: Topology, kind: Finding['kind']): ShownFinding {
  const found = shownProblems(topology).filter((finding) => finding.kind === kind);
  expect(found).toHaveLength(1);
  return found[0] as ShownFinding;
}

const changed = (number: number, change: Partial<Member>): Member[] =>
  threeAndThree.map((member) => (member.number === number ? { ...member, ...change } : member));

describe('findProblems', () => {
  it('reports nothing for a healthy cluster', () => {
    expect(findProblems(clusterOf(threeAndThree))).toEqual([]);
  });

  it('reports slots without a master', () => {
    const finding = only(clusterOf(changed(2, { slots: '5461-10000' })), 'uncovered-slots');
    expect(finding).toMatchObject({ severity: 'error', slots: [{ first: 10001, last: 10922 }] });
    expect(finding.message).toBe('922 slots have no master: 10001-10922.');
  });

  it('reports open slots on both ends', () => {
    const members = changed(1, { slots: `0-5460 [7->-${idOf(2)}] [9->-${idOf(2)}]` });
    const both = members.map((member) =>
      member.number === 2 ? { ...member, slots: `5461-10922 [7-<-${idOf(1)}]` } : member,
    );
    const found = findProblems(clusterOf(both)).filter(({ kind }) => kind === 'open-slots');
    expect(plain(found.map(({ message }) => message))).toEqual([
      'Node 127.0.0.1:7001 has slots in migrating state 7,9.',
      'Node 127.0.0.1:7002 has slots in importing state 7.',
    ]);
  });

  it('reports the view of each node in a disagreement', () => {
    const moved = mastersWith('0-5459', '5460-10922', '10923-16383');
    const topology = topologyOf([viewOf(1, threeMasters), viewOf(2, moved), viewOf(3, threeMasters)]);
    expect(only(topology, 'disagreement').message).toBe(
      'Nodes disagree about slots 5460: of 127.0.0.1:7001 according to 127.0.0.1:7001, 127.0.0.1:7003; of 127.0.0.1:7002 according to 127.0.0.1:7002.',
    );
    expect(only(topology, 'multiple-owners').message).toBe(
      'Slots 5460 are claimed by 127.0.0.1:7001 and 127.0.0.1:7002.',
    );
  });

  it('reports unreachable and failing nodes', () => {
    const members = changed(5, { flags: 'fail' });
    const views = [1, 2, 3, 4, 6].map((number) => viewOf(number, members));
    const silences = [{ address: { host: '127.0.0.1', port: 7005 }, reason: 'connection refused.' }];
    const topology = topologyOf(views, silences);
    expect(only(topology, 'unreachable').message).toBe(
      'Node 127.0.0.1:7005 is unreachable: connection refused.',
    );
    expect(only(topology, 'failing').nodes).toEqual([idOf(5)]);
    expect(hasErrors(findProblems(topology))).toBe(true);
  });

  it('reports nodes that others do not know', () => {
    const without = threeAndThree.filter(({ number }) => number !== 3);
    const views = threeAndThree.map(({ number }) => viewOf(number, number === 5 ? without : threeAndThree));
    expect(only(topologyOf(views), 'unknown-node').message).toBe(
      'Node 127.0.0.1:7003 is not known to 127.0.0.1:7005.',
    );
  });

  it('reports replicas of unknown masters, disconnected replicas and masters without replicas', () => {
    expect(only(clusterOf(changed(5, { replicaOf: 77 })), 'unknown-master').severity).toBe('error');
    const unlinked = threeAndThree.map(({ number }) =>
      viewOf(number, threeAndThree, number === 6 ? { masterLinkUp: false } : {}),
    );
    expect(only(topologyOf(unlinked), 'replica-without-link').severity).toBe('warning');
    expect(only(clusterOf(changed(5, { replicaOf: 1 })), 'master-without-replica')).toMatchObject({
      severity: 'warning',
      nodes: [idOf(2)],
    });
    expect(only(clusterOf(threeMasters), 'master-without-replica').severity).toBe('note');
  });

  describe('with dead nodes', () => {
    const without = (members: readonly Member[], dead: readonly number[], version = '7.0.15'): Topology => {
      const flagged = members.map((one) => (dead.includes(one.number) ? { ...one, flags: 'fail' } : one));
      return topologyOf(
        flagged.flatMap(({ number, flags }) => (flags ? [] : viewOf(number, flagged, { version }))),
        dead.map((number) => ({ address: { host: '127.0.0.1', port: 7000 + number }, reason: 'refused' })),
      );
    };
    const replacements = (topology: Topology) =>
      shownProblems(topology)
        .flatMap(({ remedies = [] }) => remedies)
        .flatMap(({ command }) => (command?.includes('replace-node') ? command : []));

    it('names a master that has no live replica', () => {
      expect(only(without(threeAndThree, [5]), 'master-without-replica')).toMatchObject({
        severity: 'warning',
        message: 'Master without a live replica: 127.0.0.1:7002.',
      });
      const spare = without([...threeAndThree, { number: 7, replicaOf: 2, epoch: 2 }], [5]);
      for (const topology of [spare, without(threeAndThree, [2, 5])])
        expect(findProblems(topology).map(({ kind }) => kind)).not.toContain('master-without-replica');
    });

    it('advises replace-node only where that command works', () => {
      const line = (port: number) =>
        `trib replace-node 127.0.0.1:7001 127.0.0.1:${port} NEW_HOST:PORT --copy-setup`;
      const withFormerMaster = [...threeAndThree, { number: 7 }];
      expect(replacements(without(threeAndThree, [5]))).toEqual([line(7005)]);
      expect(replacements(without(withFormerMaster, [7], '7.2.4'))).toEqual([line(7007)]);
      expect(replacements(without(withFormerMaster, [7]))).toEqual([]);
      expect(replacements(without(threeAndThree, [3, 5]))).toEqual([]);
    });
  });

  it('reports broken links, colliding epochs and nodes that refuse clients', () => {
    const views = threeAndThree.map(({ number }) =>
      viewOf(number, number === 4 ? changed(2, { link: 'disconnected' }) : threeAndThree),
    );
    expect(only(topologyOf(views), 'broken-link').message).toBe(
      'The bus port 17002 of 127.0.0.1:7002 is not connected to 127.0.0.1:7004.',
    );
    expect(only(clusterOf(changed(2, { epoch: 1 })), 'epoch-collision').severity).toBe('note');
    expect(only(clusterOf(threeAndThree, { state: 'fail' }), 'not-serving').severity).toBe('warning');
  });

  it('lists errors first', () => {
    const found = findProblems(clusterOf(changed(2, { slots: '5461-10000', epoch: 1 })));
    expect(found.map(({ severity }) => severity)).toEqual(['error', 'note']);
  });
});

describe('a state that passes by itself', () => {
  const causes = (members: readonly Member[], options: ViewOptions): string[] =>
    findProblems(clusterOf(members, options)).flatMap(({ kind, severity, causedBy }) =>
      causedBy ? [] : `${severity} ${kind}`,
    );
  const awaiting = { masterLinkUp: false, replication: { copies: 1 }, info: new Map() };

  it('is one note for all replicas that await their copy', () => {
    expect(causes(threeAndThree, awaiting)).toEqual(['note replica-without-link']);
  });

  it.each([
    ['keeps failing', { info: new Map([['sync_full', '5']]) }],
    ['has not begun', { replication: {} }],
    ['follows a long absence', { replication: { copies: 1, downSeconds: 100 } }],
  ])('is not a synchronization that %s', (_, options) => {
    expect(causes(threeAndThree, { ...awaiting, ...options })).toEqual(
      Array(3).fill('warning replica-without-link'),
    );
  });

  it('is not the copy of another replica', () => {
    expect(causes([...threeAndThree, { number: 7, replicaOf: 1 }], awaiting)).toContain(
      'warning replica-without-link',
    );
  });

  it('is a master that refuses clients only if it is empty', () => {
    expect(causes(threeMasters, { state: 'fail' })).toContain('note not-serving');
    expect(causes(threeMasters, { state: 'fail', keyCount: 1 })).toContain('warning not-serving');
  });
});

it('prints a shared remedy once', () => {
  const lines = remedyLines(findProblems(clusterOf(threeAndThree, { masterLinkUp: false, info: new Map() })));
  expect(lines.filter((line) => plainText(line).includes('trib wait'))).toHaveLength(1);
});

it('accepts the silence of a master that pings rarely', () => {
  const settings = new Map([['repl-ping-replica-period', '50']]);
  expect(findProblems(clusterOf(threeAndThree, { settings, replication: { silentSeconds: 45 } }))).toEqual(
    [],
  );
});

it('advises slots for empty masters only if that makes three voters', () => {
  const shard = [
    { number: 1, slots: '0-16383' },
    { number: 2, replicaOf: 1 },
  ];
  const cureWith = (...empty: Member[]) => only(clusterOf([...shard, ...empty]), 'no-failover-majority').cure;
  expect(cureWith({ number: 3 })).toContain('--add NEW_HOST:PORT,NEW_HOST:PORT --replicas 1');
  expect(cureWith({ number: 3 }, { number: 4 })).toContain('--use-empty-masters');
});

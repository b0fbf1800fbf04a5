import { describe, expect, it } from 'vitest';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { slotsLeftOnReplicas } from '../../../src/cluster/slots/replica-slots.ts';
import { planFix } from '../../../src/operations/fix/plan.ts';
import { refuseNewMembers } from '../../../src/plan/obstacles.ts';
import { defaultMoveOptions, describeStep } from '../../../src/plan/plan.ts';
import { clusterOf, idOf, type Member, threeAndThree } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

/** The cluster with other slots for some members, in the format of CLUSTER NODES. */
function withSlots(slots: Readonly<Record<number, string>>): Member[] {
  return threeAndThree.map((member) => ({ ...member, slots: slots[member.number] ?? member.slots ?? '' }));
}

describe('Open slots of replicas', () => {
  it('are ignored while the master has them open too', () => {
    const cluster = clusterOf(
      withSlots({ 1: `0-5460 [7->-${idOf(2)}]`, 4: `[7->-${idOf(2)}]`, 2: `5461-10922 [7-<-${idOf(1)}]` }),
    );
    expect(slotsLeftOnReplicas(cluster)).toEqual([]);
    const open = findProblems(cluster).filter(({ slots }) => slots.length > 0);
    expect(open.map(({ kind, nodes }) => [kind, nodes])).toEqual([
      ['open-slots', [idOf(1)]],
      ['open-slots', [idOf(2)]],
    ]);
  });

  it('are reported and closed if only the replica has them, without preventing other changes', () => {
    const cluster = clusterOf(withSlots({ 5: `[7-<-${idOf(1)}] [9-<-${idOf(1)}]` }));
    expect(findProblems(cluster).filter(({ kind }) => kind === 'open-on-replica')).toMatchObject([
      { severity: 'warning', nodes: [idOf(5)], slots: [{ first: 7 }, { first: 9 }] },
    ]);
    expect(() => refuseNewMembers(cluster, 'adding a node')).not.toThrow();
    const request = { searchOwners: false, withUnreachable: false, options: defaultMoveOptions };
    const { steps } = planFix(cluster, { keys: new Map() }, request);
    expect(plain(steps.map(describeStep)[0])).toBe(
      'close slots 7,9 on replica 127.0.0.1:7005, as on its master 127.0.0.1:7002',
    );
  });
});

import { describe, expect, it } from 'vitest';
import { type SlotFacts, unreadablePair } from '../../../src/cluster/slots/slot-facts.ts';
import type { TribError } from '../../../src/core/errors.ts';
import { rendered } from '../../../src/core/render.ts';
import { type FixRequest, planFix } from '../../../src/operations/fix/plan.ts';
import { whyStale } from '../../../src/plan/assess.ts';
import { defaultMoveOptions, describeStep } from '../../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../../src/plan/plan-file.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const request: FixRequest = { searchOwners: false, withUnreachable: false, options: defaultMoveOptions };

/** Keys by slot: "5: 1x3 2x1" means three on node 1 and one on node 2. */
function factsOf(...lines: string[]): SlotFacts {
  return {
    keys: new Map(
      lines.map((line) => {
        const [slot = '', counts = ''] = line.split(': ');
        const held = counts.split(' ').map((count): [string, number] => {
          const [node, keys] = count.split('x').map(Number);
          return [idOf(node ?? 0), keys ?? 0];
        });
        return [Number(slot), new Map(held)];
      }),
    ),
  };
}

/** The three masters with other slots for some of them; the first answers first. */
function mastersWith(slots: Readonly<Record<number, string>>): Member[] {
  return threeMasters.map((member) => ({ ...member, slots: slots[member.number] ?? member.slots ?? '' }));
}

function words(members: readonly Member[], facts: SlotFacts, options: Partial<FixRequest> = {}): string[] {
  const plan = planFix(clusterOf(members), facts, { ...request, ...options });
  // Every plan can be saved and loaded, and fits the cluster for which it was made.
  expect(parsePlan(serialisePlan(plan))).toEqual(plan);
  expect(whyStale(plan, clusterOf(members))).toEqual([]);
  return plan.steps
    .map((step) => rendered(describeStep(step)).replaceAll('127.0.0.1:700', 'N'))
    .filter((text) => !text.startsWith('wait'));
}

describe('planFix', () => {
  it('has no steps for a healthy cluster', () => {
    expect(planFix(clusterOf(threeMasters), factsOf(), request).steps).toEqual([]);
  });

  it('waits for nodes with outdated views, and moves keys one by one', () => {
    const views = threeAndThree.map(({ number }) =>
      viewOf(
        number,
        number === 6
          ? threeAndThree.map((member) => ({
              ...member,
              ...(member.number === 1 ? { slots: '1-5460' } : {}),
            }))
          : threeAndThree,
      ),
    );
    const plan = planFix(topologyOf(views), factsOf(), request);
    expect(plan.steps.map(({ kind }) => kind)).toEqual(['wait-agreement']);
    expect(plan.options.engine).toBe('migrate');
  });

  it('completes a half-moved slot', () => {
    const members = mastersWith({
      1: `0-5460 [5->-${idOf(2)}]`,
      2: `5461-10922 [5-<-${idOf(1)}]`,
    });
    for (const keys of [factsOf(), factsOf('5: 1x2'), factsOf('5: 1x2 2x1'), factsOf('5: 2x1')])
      expect(words(members, keys)).toEqual(['move slots 5 from N1 to N2']);
  });

  it('reopens the end that lost its state, and closes moves that have not begun', () => {
    const migrating = mastersWith({ 1: `0-5460 [5->-${idOf(2)}]` });
    expect(words(migrating, factsOf('5: 1x1 2x1'))).toEqual([
      'open slots 5: migrating on N1, importing on N2',
      'move slots 5 from N1 to N2',
    ]);
    expect(words(migrating, factsOf('5: 1x1'))).toEqual(['clear the migrating state of slots 5 on N1']);
    const importing = mastersWith({ 2: `5461-10922 [5-<-${idOf(1)}]` });
    expect(words(importing, factsOf('5: 1x1 2x1'))).toEqual([
      'open slots 5: migrating on N1, importing on N2',
      'move slots 5 from N1 to N2',
    ]);
    expect(words(importing, factsOf('5: 1x1'))).toEqual(['clear the importing state of slots 5 on N2']);
  });

  it('continues with the master that a named target now replicates', () => {
    const members: Member[] = [
      ...mastersWith({ 1: `0-5460 [5->-${idOf(4)}]` }),
      { number: 4, replicaOf: 2, epoch: 2 },
    ];
    expect(words(members, factsOf('5: 1x1 2x1'))).toEqual([
      'open slots 5: migrating on N1, importing on N2',
      'move slots 5 from N1 to N2',
    ]);
    const unknown = mastersWith({ 1: `0-5460 [5->-${idOf(9)}]` });
    expect(words(unknown, factsOf('5: 1x1'))).toEqual(['clear the migrating state of slots 5 on N1']);
  });

  it('gives the slot to one of several importing nodes, and gathers the keys of the others there', () => {
    const members = mastersWith({
      2: `5461-10922 [5-<-${idOf(1)}]`,
      3: `10923-16383 [5-<-${idOf(1)}]`,
    });
    expect(words(members, factsOf('5: 1x1 2x1 3x7'))).toEqual([
      'open slots 5: migrating on N1, importing on N3',
      'move slots 5 from N1 to N3',
      'move misplaced keys of slots 5 from N2 to their owner N3',
    ]);
  });

  it('assigns unclaimed slots to the holders of their keys, open on both if there are two', () => {
    const members = mastersWith({ 1: '0-4 7-5460' });
    expect(words(members, factsOf('5: 2x1', '6: 1x1 3x4 2x2'))).toEqual([
      'assign the unassigned slots 5 to N2',
      'assign the unassigned slots 6 to N2, migrating to N3',
      'notify N1, N3 that slots 5-6 belong to N2',
      'move slots 6 from N2 to N3',
      'move misplaced keys of slots 6 from N1 to their owner N3',
    ]);
  });

  it('assigns slots without keys to the masters with the fewest slots, in long runs', () => {
    const members = mastersWith({ 1: '', 2: '', 3: '' });
    expect(words(members, factsOf()).slice(0, 3)).toEqual([
      'assign the unassigned slots 0-5461 to N1',
      'assign the unassigned slots 5462-10922 to N2',
      'assign the unassigned slots 10923-16383 to N3',
    ]);
  });

  it('assigns slots between those of one master to it', () => {
    const members = mastersWith({ 1: '0-100 103-5460' });
    expect(words(members, factsOf())[0]).toBe('assign the unassigned slots 101-102 to N1');
  });

  it('returns a slot to the master that the others see as its owner', () => {
    const views = threeMasters.map(({ number }) =>
      viewOf(number, number === 2 ? mastersWith({ 2: '5461-10000 10002-10922' }) : threeMasters),
    );
    const plan = planFix(topologyOf(views), factsOf(), request);
    expect(plan.steps[0]).toMatchObject({ kind: 'take-slots', node: { id: idOf(2) } });
  });

  it('keeps the claim of the highest epoch, with the keys of the others reachable', () => {
    const members = mastersWith({ 1: '0-5460', 2: '5 5461-10922' });
    expect(words(members, factsOf('5: 1x3'))).toEqual([
      'drop the claim of N1 to slots 5, which belong to N2',
      'move slots 5 from N2 to N1',
    ]);
    expect(words(members, factsOf('5: 2x3'))).toEqual([
      'drop the claim of N1 to slots 5, which belong to N2',
      'move misplaced keys of slots 5 from N1 to their owner N2',
    ]);
  });

  it('gathers misplaced keys of healthy slots only if requested', () => {
    const strays = factsOf('5: 1x1 3x2', '6000: 2x9');
    expect(words(threeMasters, strays)).toEqual([]);
    expect(words(threeMasters, strays, { searchOwners: true })).toEqual([
      'move misplaced keys of slots 5 from N3 to their owner N1',
    ]);
  });

  it('gathers misplaced keys of a master before it gives up its last slot and becomes a replica', () => {
    const members = mastersWith({
      1: `5 [5->-${idOf(2)}]`,
      2: `0-4 6-10922 [5-<-${idOf(1)}]`,
    });
    expect(words(members, factsOf('5: 1x1 2x1', '12000: 1x4'))).toEqual([
      'move misplaced keys of slots 12000 from N1 to their owner N3',
    ]);
    expect(words(members, factsOf('5: 1x1 2x1'))).toEqual(['move slots 5 from N1 to N2']);
  });
});

describe('Unreachable masters', () => {
  const silent = (given: readonly Member[], number: number, link: Member['link'] = 'disconnected') => {
    const members = given.map((member) => (member.number === number ? { ...member, link } : member));
    const others = members.filter((member) => member.number !== number);
    return topologyOf(others.map((member) => viewOf(member.number, members)));
  };

  it('prevent a repair', () => {
    expect(() => planFix(silent(threeMasters, 3), factsOf(), request)).toThrowError(
      expect.objectContaining({
        code: 'unsafe',
        message: 'These masters are unreachable and may hold the only copy of some keys: 127.0.0.1:7003.',
      } satisfies Partial<TribError>),
    );
  });

  it('keep their slots while other nodes reach them', () => {
    expect(() =>
      planFix(silent(threeMasters, 3, 'connected'), factsOf(), { ...request, withUnreachable: true }),
    ).toThrowError(
      '127.0.0.1:7003 does not answer trib, but 127.0.0.1:7001 is connected to it. Reassigning its slots would lose their keys.',
    );
  });

  it('are replaced by their replicas if requested, or lose their slots if they have none', () => {
    const wanted = { ...request, withUnreachable: true };
    const promoted = planFix(silent(threeAndThree, 3), factsOf(), wanted);
    expect(plain(promoted.steps.map(describeStep)[0])).toBe(
      'promote 127.0.0.1:7006 to replace its master 127.0.0.1:7003 (takeover)',
    );
    const { steps } = planFix(silent(threeMasters, 3), factsOf(), wanted);
    expect(steps.flatMap((step) => (step.kind === 'take-slots' ? step.slots : []))).toEqual([
      { first: 10923, last: 13653 },
      { first: 13654, last: 16383 },
    ]);
  });

  it('A slot stays on its source, with all keys, if the target cannot read them', () => {
    const open = mastersWith({ 1: `0-5460 [5->-${idOf(2)}]`, 2: `5461-10922 [5-<-${idOf(1)}]` });
    const unreadable = new Set([unreadablePair(idOf(1), idOf(2))]);
    expect(words(open, { ...factsOf('5: 1x3'), unreadable })).toEqual([
      'clear the migrating state of slots 5 on N1',
      'clear the importing state of slots 5 on N2',
    ]);
    expect(words(open, { ...factsOf('5: 1x3 2x1'), unreadable })).toEqual([
      'return the keys of slots 5 from N2 to N1; these slots are not served meanwhile',
    ]);
    // Nothing has to be read.
    expect(words(open, { ...factsOf(), unreadable })).toContain('move slots 5 from N1 to N2');
  });
});

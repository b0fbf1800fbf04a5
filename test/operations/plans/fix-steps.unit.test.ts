/** The steps of `fix` for rare states of slots and shards. The common ones are in fix.unit.test.ts. */
import { describe, expect, it } from 'vitest';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { type Outage, planRecovery, type Recovery } from '../../../src/cluster/outages/recovery.ts';
import { type SlotFacts, unreadablePair } from '../../../src/cluster/slots/slot-facts.ts';
import { type FixRequest, planFix } from '../../../src/operations/fix/plan.ts';
import { recoverySteps, refuseRecovery } from '../../../src/operations/fix/plan-recovery.ts';
import { refuseEscalation } from '../../../src/operations/fix/plan-scope.ts';
import { defaultMoveOptions, plainPlan, type Step } from '../../../src/plan/plan.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { changed, move, range, ref } from '../../helpers/fakes/plans.ts';
import {
  clusterOf,
  idOf,
  type Member,
  threeAndThree,
  threeMasters,
  topologyOf,
  viewOf,
} from '../../helpers/fakes/views.ts';
import {
  healthy,
  markedAsFailed,
  nodeOf,
  sixAnd,
  valkey8,
  withDead,
  withSilent,
  withView,
} from './refusals.shared.ts';

/** The number of keys by slot and node. */
type Keys = Record<number, Record<number, number>>;

function fix(topology: Topology, keys: Keys = {}, given: Partial<FixRequest & Omit<SlotFacts, 'keys'>> = {}) {
  const counts = Object.entries(keys).map(
    ([slot, held]) =>
      [
        Number(slot),
        new Map(Object.entries(held).map(([node, count]) => [idOf(Number(node)), count])),
      ] as const,
  );
  const request = { searchOwners: false, withUnreachable: false, options: defaultMoveOptions, ...given };
  const { steps } = planFix(topology, { keys: new Map(counts), ...given }, request);
  return steps.filter(({ kind }) => kind !== 'wait-agreement');
}

const to = (node: number, slot = 5): string => `[${slot}->-${idOf(node)}]`;
const from = (node: number, slot = 5): string => `[${slot}-<-${idOf(node)}]`;
/** Three masters, with these additions to their slots. */
const adding = (...more: string[]): Member[] =>
  threeMasters.map((member, at) => ({ ...member, slots: `${member.slots} ${more[at] ?? ''}` }));
const cluster = (...more: string[]): Topology => clusterOf(adding(...more));
const withFirst = (slots: string, ...more: string[]): Topology =>
  clusterOf(changed(adding('', ...more), { number: 1, slots }));
const slot5 = new SlotSet([5]);
const unreadable = new Set([unreadablePair(idOf(1), idOf(2))]);

const between =
  (kind: Step['kind']) =>
  (source: number, target: number, slots = '5') => ({ ...move(source, target, slots), kind });
const [open, gather, rollBack] = [between('open-slots'), between('gather-keys'), between('roll-back')];
const close = (node: number, state: string, other: number, slots = '5') => ({
  kind: 'close-slots',
  node: ref(node),
  state,
  otherId: idOf(other),
  slots: range(slots),
});
const take = (node: number, slots = '5', target?: number) => ({
  kind: 'take-slots',
  node: ref(node),
  slots: range(slots),
  target: target && ref(target),
});
const drop = (node: number, owner: number, opens: boolean, slots = '5') => ({
  kind: 'drop-claim',
  node: ref(node),
  owner: ref(owner),
  slots: range(slots),
  opens,
});
const announce = (owner: number, nodes: number[], slots = '5') => ({
  kind: 'announce-slots',
  owner: ref(owner),
  slots: range(slots),
  nodes: nodes.map(ref),
});

describe('The repair of an open slot', () => {
  const half = cluster(to(2), from(1));
  const both = { 5: { 1: 1, 2: 1 } };

  it('returns the keys with --roll-back', () => {
    expect(fix(half, both, { rollBack: true })).toEqual([rollBack(2, 1)]);
  });

  it('does not happen for a slot that is to be left alone', () => {
    for (const more of [{}, { rollBack: true }, { unreadable }])
      expect(fix(half, both, { leave: slot5, ...more })).toEqual([]);
  });

  it('rolls back to the owner after a failover of the target, and gathers other keys there', () => {
    const replaced = clusterOf([...adding(to(4)), { number: 4, replicaOf: 2 }]);
    expect(fix(replaced, { 5: { 1: 1, 2: 1, 3: 1 } }, { rollBack: true })).toEqual([
      open(1, 2),
      rollBack(2, 1),
      gather(3, 1),
    ]);
  });

  it('never makes a node with old copies the owner, and does not roll them back', () => {
    for (const rollBack of [false, true])
      expect(fix(cluster('', from(1)), both, { withOldCopies: slot5, rollBack })).toEqual([gather(2, 1)]);
  });

  it('continues towards the master that the owner names, even if another has more keys', () => {
    expect(fix(cluster(to(2), from(1), from(1)), { 5: { 3: 9 } })).toEqual([move(1, 2, '5'), gather(3, 2)]);
  });

  it('closes a move whose target imports from another master and has no keys', () => {
    expect(fix(cluster(to(2), from(3)))).toEqual([close(1, 'migrating', 2), close(2, 'importing', 3)]);
  });

  it('closes a move to a replica of the owner itself', () => {
    const own = clusterOf([...adding(to(4)), { number: 4, replicaOf: 1 }]);
    expect(fix(own, { 5: { 1: 1 } })).toEqual([close(1, 'migrating', 4)]);
  });

  it('takes no holder of keys for the target because another node imports the slot', () => {
    expect(fix(cluster('', from(1)), { 5: { 3: 1 } })).toEqual([close(2, 'importing', 1), gather(3, 1)]);
    expect(fix(cluster('', to(3)), { 5: { 2: 1 } })).toEqual([gather(2, 1)]);
  });

  it('closes MIGRATING on the target, where it would take effect after the move', () => {
    expect(fix(cluster(to(2), `${from(1)} ${to(3)}`))).toEqual([close(2, 'migrating', 3), move(1, 2, '5')]);
  });

  it('moves on to a promoted replica only if the named target is gone', () => {
    const promoted = (topology: Topology): Topology =>
      withView(
        topology,
        3,
        viewOf(3, threeMasters, { replication: { former: { id: 'old', offset: 1000 } } }),
      );
    const keys = { 5: { 3: 1 } };
    expect(fix(promoted(cluster(to(9))), keys)).toEqual([open(1, 3), move(1, 3, '5')]);
    expect(fix(cluster(to(9)), keys)).toEqual([close(1, 'migrating', 9), gather(3, 1)]);
    expect(fix(promoted(cluster(to(2))), keys)).toEqual([close(1, 'migrating', 2), gather(3, 1)]);
    expect(fix(promoted(cluster()), keys, { searchOwners: true })).toEqual([gather(3, 1)]);
  });

  it('first closes each import by which a Valkey could take the slot on its own', () => {
    const valkey = (topology: Topology) => withView(withView(topology, 2, valkey8), 3, valkey8);
    const keys = { 5: { 2: 2, 3: 1 } };
    const two = cluster(to(2), from(1), from(1));
    expect(fix(valkey(two), keys)).toEqual([close(3, 'importing', 1), ...fix(two, keys)]);
    expect(fix(valkey(cluster(to(2), from(3))), both)).toEqual([
      close(2, 'importing', 3),
      open(1, 2),
      move(1, 2, '5'),
    ]);
    expect(fix(valkey(withFirst('0-4 6-5460', from(1))), both)[0]).toEqual(close(2, 'importing', 1));
    expect(fix(valkey(cluster('', to(3))), { 5: { 2: 1 } })).toEqual([gather(2, 1)]);
  });

  it('closes a slot that is open only on a replica', () => {
    expect(fix(clusterOf(sixAnd({ number: 5, replicaOf: 2, slots: from(1) })))).toEqual([
      { kind: 'close-on-replica', replica: ref(5), master: ref(2), slots: range('5') },
    ]);
  });

  it('joins slots into one step only between the same nodes', () => {
    const three = cluster(`${to(2)} ${to(2, 6)} ${to(3, 7)}`);
    expect(fix(three)).toEqual([close(1, 'migrating', 2, '5-6'), close(1, 'migrating', 3, '7')]);
    expect(fix(three, { 5: { 2: 1 }, 6: { 2: 1 }, 7: { 3: 1 } })).toEqual([
      open(1, 2, '5-6'),
      open(1, 3, '7'),
      move(1, 2, '5-6'),
      move(1, 3, '7'),
    ]);
  });

  it('judges each pair of masters by its own states', () => {
    const two = cluster(`${to(2)} ${to(3, 7)}`, from(1), from(1, 7));
    expect(fix(two)).toEqual([move(1, 2, '5'), move(1, 3, '7')]);
  });
});

describe('The repair of claims', () => {
  it('reopens only the slots of which the losing master has keys, and notifies the others', () => {
    const steps = fix(cluster('', '5-6', '7'), { 5: { 1: 1 } });
    expect(stepsOf(steps, 'drop-claim')).toEqual([
      drop(1, 2, true),
      drop(1, 2, false, '6'),
      drop(1, 3, false, '7'),
    ]);
    expect(stepsOf(steps, 'open-slots')).toEqual([]);
  });

  it('opens a slot for an importing master while it drops the claim of a third', () => {
    const steps = fix(cluster('', '5', from(2)), { 5: { 3: 1 } });
    expect(steps.slice(0, 2)).toEqual([drop(1, 2, false), open(2, 3)]);
    expect(steps.slice(-2)).toEqual([move(2, 3, '5'), gather(1, 3)]);
  });

  it('moves an unassigned slot to the holder that imports it, unless that cannot read the keys', () => {
    const [topology, keys] = [withFirst('0-4 6-5460', from(1)), { 5: { 1: 9, 2: 1 } }];
    expect(fix(topology, keys)).toEqual([take(1, '5', 2), announce(1, [2, 3]), move(1, 2, '5')]);
    expect(fix(topology, keys, { unreadable })).toEqual([
      take(2, '5', 1),
      announce(2, [1, 3]),
      move(2, 1, '5'),
    ]);
    expect(fix(withFirst('0-4 6-5460', to(1)), keys)).toContainEqual(move(2, 1, '5'));
  });

  it('gives an unassigned slot to the master that most others see as its owner', () => {
    const members = [
      ...changed(threeMasters, { number: 1, slots: '0-4 6-5460' }),
      { number: 4 },
      { number: 5 },
    ];
    const seeing = (self: number, owner: number) =>
      viewOf(
        self,
        members.map((one) => (one.number === owner ? { ...one, slots: `5 ${one.slots}` } : one)),
      );
    const views = [seeing(1, 2), seeing(2, 0), seeing(3, 0), seeing(4, 3), seeing(5, 3)];
    expect(fix(topologyOf(views))[0]).toEqual(take(3));
  });

  it('gives a gap to its neighbour only if that is the same on both sides', () => {
    const gaps = clusterOf(
      changed(
        threeMasters,
        { number: 1, slots: '0-4 7-16000' },
        { number: 2, slots: '16002-16382' },
        { number: 3, slots: '16383' },
      ),
    );
    expect(stepsOf(fix(gaps), 'take-slots')).toEqual([take(1, '5-6'), take(3, '16001')]);
  });

  it('notifies a master that does not know the owner', () => {
    const outdated = withView(
      cluster(),
      3,
      viewOf(3, changed(threeMasters, { number: 1, slots: '0-4 6-5460' })),
    );
    expect(fix(outdated)).toEqual([announce(1, [3])]);
    expect(fix(outdated, {}, { withOldCopies: slot5 })).toEqual([announce(1, [3])]);
    expect(fix(outdated, {}, { leave: slot5, withOldCopies: slot5 })).toEqual([announce(1, [3])]);
  });
});

describe('Misplaced keys', () => {
  const strays = { 5: { 3: 1 }, 6: { 2: 1 } };

  it('are gathered without the flag if their slot was open in an earlier round', () => {
    expect(fix(cluster(), strays, { wereOpen: slot5 })).toEqual([gather(3, 1)]);
  });

  it('are gathered from each holder, except for the slots to leave alone', () => {
    expect(fix(cluster(), strays, { searchOwners: true })).toEqual([gather(3, 1), gather(2, 1, '6')]);
    expect(fix(cluster(), strays, { searchOwners: true, leave: slot5 })).toEqual([gather(2, 1, '6')]);
  });

  /** Master 1 is giving slot 5 to master 2. */
  const giving = (first: string, second: string, third = '10923-16383') =>
    clusterOf([
      { number: 1, slots: `${first} ${to(2)}` },
      { number: 2, slots: `${second} ${from(1)}` },
      { number: 3, slots: third },
    ]);
  const last = giving('5', '0-4 6-10922');
  const stray = { 12000: { 1: 1 } };

  it('stay on a master that keeps a slot, or takes one in this repair', () => {
    expect(fix(giving('5-6', '0-4 7-10922'), stray)).toEqual([move(1, 2, '5')]);
    expect(fix(giving('5', '0-4 7-10922'), { ...stray, 6: { 1: 1 } })).toContainEqual(move(1, 2, '5'));
  });

  it('do not hold up the last slot of another master', () => {
    expect(fix(last, { 12000: { 2: 1 } })).toEqual([move(1, 2, '5')]);
    expect(fix(last, { 5: { 1: 1, 2: 1 }, 12000: { 2: 1 } })).toEqual([move(1, 2, '5')]);
  });

  it('are gathered only from the master that is about to lose its last slot', () => {
    expect(fix(last, { ...stray, 12001: { 2: 1 } })).toEqual([gather(1, 3, '12000')]);
  });

  it('hold up that last slot even if another master takes an unassigned one', () => {
    const steps = fix(giving('5', '0-4 6-99 101-10922'), stray);
    expect(steps).toEqual([take(2, '100'), announce(2, [1, 3], '100'), gather(1, 3, '12000')]);
  });

  it('hold up that last slot even if they are to be left alone', () => {
    expect(fix(last, stray, { leave: new SlotSet([12000]) })).toEqual([]);
  });

  it('include those of a claim that this master has to drop', () => {
    const steps = fix(giving('5 12000', '0-4 6-10922'));
    expect(stepsOf(steps, 'gather-keys')).toEqual([gather(1, 3, '12000')]);
    expect(stepsOf(steps, 'move-slots')).toEqual([]);
  });

  it('stay on a master that has no slots to give', () => {
    expect(fix(clusterOf([...threeMasters, { number: 4 }]), { 5: { 4: 1 } })).toEqual([]);
  });
});

describe('A target that has returned as a master beside its promoted replica', () => {
  const members: Member[] = [
    ...changed(threeMasters, { number: 1, slots: `0-5 7-5460 ${to(4)}` }),
    { number: 4, slots: '6' },
    { number: 5 },
  ];
  const split = withView(
    clusterOf(members),
    5,
    viewOf(5, members, { replication: { former: { id: 'old', offset: 1000 } } }),
  );
  const reunites = (keys: Keys, options: Partial<FixRequest> = {}): boolean =>
    stepsOf(fix(split, keys, options), 'replicate').some(
      ({ node, master }) => node.id === idOf(4) && master.id === idOf(5),
    );
  const moved = { 5: { 5: 1 } };

  it('becomes a replica of it only if that has keys of the move', () => {
    expect([reunites(moved), reunites({}), reunites(moved, { leave: slot5 })]).toEqual([true, false, false]);
  });

  it('first gets its misplaced keys, if the operator has asked for that', () => {
    const misplaced = { ...moved, 6: { 5: 1 } };
    const searching = { searchOwners: true };
    expect([reunites(misplaced), reunites(moved, searching), reunites(misplaced, searching)]).toEqual([
      true,
      true,
      false,
    ]);
  });
});

describe('The recovery of shards', () => {
  const dead = withDead([3]);
  const slots = '10923-16383';
  const others = [1, 2, 4, 5];
  const promote = { kind: 'failover', replica: ref(6), master: ref(3), way: 'takeover' };
  const adopt = { kind: 'adopt', node: ref(6), slots: range(slots), members: others.map(ref) };
  const stepsFor = (topology: Topology, outage: Partial<Outage> = {}, more: Partial<Recovery> = {}) => {
    const recovery = planRecovery(topology);
    const outages = recovery.outages.map((one) => ({ ...one, ...outage }));
    return recoverySteps(topology, { ...recovery, outages, ...more });
  };

  it('promotes the replica and notifies the others, before any slot is judged', () => {
    const { operation, steps } = planFix(
      dead,
      { keys: new Map() },
      { searchOwners: false, withUnreachable: true, options: defaultMoveOptions },
    );
    expect([operation, steps]).toEqual(['fix', [promote, announce(6, others, slots)]]);
  });

  it('notifies no node if the replica is the last one', () => {
    const pair = [
      { number: 3, slots: '0-16383' },
      { number: 6, replicaOf: 3 },
    ];
    expect(stepsFor(withDead([3], pair))).toEqual([promote]);
  });

  it('gives the promoted replica the slots that it has not heard of', () => {
    const outdated = markedAsFailed([3], sixAnd({ number: 3, slots: '10923-16000' }));
    expect(stepsFor(withView(dead, 6, viewOf(6, outdated)))).toEqual([promote, adopt]);
  });

  it('keeps the slots of a shard that is given up with its own replica', () => {
    const decision = { action: 'give-up', master: nodeOf(dead, 3) } as const;
    expect(stepsFor(dead, { decision, copies: [nodeOf(dead, 5), nodeOf(dead, 6)] })[0]).toEqual(promote);
    expect(stepsFor(dead, { decision, copies: [nodeOf(dead, 5)] })).toEqual([]);
  });

  it('forgets the master of an adopted shard only if another ID has its address', () => {
    const decision = { action: 'adopt', promotedReplica: nodeOf(dead, 6) } as const;
    const outsiders = topologyOf([{ ...viewOf(7, [{ number: 7 }]), address: ref(3).address }]).nodes.map(
      (node) => ({ ...node, address: ref(3).address }),
    );
    expect(stepsFor(dead, { decision })).toEqual([adopt]);
    expect(stepsFor(dead, { decision, master: undefined })).toEqual([adopt]);
    expect(stepsFor({ ...dead, outsiders }, { decision })).toMatchObject([
      adopt,
      {
        kind: 'forget',
        id: idOf(3),
        name: expect.stringMatching(/ 0003aaaa$/),
        nodes: [6, ...others].map(ref),
        superseded: true,
      },
    ]);
  });

  it('promotes before the nodes meet, because a replica would copy its empty master', () => {
    const nodes = [...others, 6].map(ref);
    expect(stepsFor(dead, {}, { reconnect: 'new-addresses' }).slice(0, 2)).toEqual([
      promote,
      { kind: 'reconnect', nodes },
    ]);
    expect(stepsFor(dead, {}, { reconnect: 'forgotten' })[1]).toEqual({
      kind: 'reconnect',
      nodes,
      forgotten: true,
    });
  });

  it('gives a replica its new master before its old one is forgotten', () => {
    const rehomings = [{ replica: nodeOf(dead, 6), master: nodeOf(dead, 1) }];
    expect(stepsFor(dead, {}, { outages: [], rehomings, ghosts: [nodeOf(dead, 3)] })).toMatchObject([
      { kind: 'replicate', node: ref(6), master: ref(1) },
      { kind: 'forget', id: idOf(3) },
    ]);
  });

  const refusal = (topology: Topology, withUnreachable: boolean) => () =>
    refuseRecovery(topology, planRecovery(topology), withUnreachable);

  it('goes on without any master if a replica can be promoted', () => {
    expect(refusal(withDead([1, 2, 3], threeAndThree.slice(0, 4)), true)).not.toThrow();
    expect(refusal(withDead([1], [{ number: 1 }, { number: 2, replicaOf: 1 }]), true)).toThrow(
      'No master answers',
    );
  });

  it('asks for new addresses only if the node reaches no other', () => {
    const cutOff = withDead([2, 3], threeMasters);
    const hint = expect.stringMatching(/trib fix HOST:PORT HOST:PORT.*trib check 127.0.0.1:7001/s);
    expect(refusal(cutOff, false)).toThrow(expect.objectContaining({ reason: 'cluster-unhealthy', hint }));
    expect(refusal(cutOff, false)).toThrow(/^127.0.0.1:7001 cannot reach/);
    expect(refusal(dead, false)).toThrow(
      expect.objectContaining({ hint: expect.not.stringContaining('new addresses') }),
    );
  });

  it('waits for a replica that loads, even if the master may be given up', () => {
    const loading = withSilent([6, 3], markedAsFailed([3], threeAndThree), 'loading');
    expect(refusal(loading, true)).toThrow('A repair without it could lose its keys');
  });
});

describe('A later round of a repair', () => {
  const later = (approved: Topology, step: Step) => () =>
    refuseEscalation(plainPlan('fix', ref(1).address, [step]), approved, approved);
  const taking = (slots: string): Step => ({
    kind: 'take-slots',
    node: ref(1),
    slots: range(slots),
    target: undefined,
  });
  const refused = expect.objectContaining({
    reason: 'plan-outdated',
    hint: expect.stringContaining('trib check'),
  });

  it('may move slots, and assign those that had neither a master nor a copy', () => {
    expect(later(healthy, move(1, 2, '5'))).not.toThrow();
    expect(later(withDead([3], threeMasters), taking('10923-16383'))).not.toThrow();
  });

  it('may not assign a single slot that had a master or a copy', () => {
    expect(later(withDead([3], threeMasters), taking('10922-16383'))).toThrow(refused);
    expect(later(withDead([3]), taking('10923'))).toThrow(refused);
  });

  it('may not let a node adopt a shard', () => {
    expect(later(healthy, { kind: 'adopt', node: ref(6), slots: range('5'), members: [] })).toThrow(refused);
  });
});

describe('Repairs of several slots or nodes', () => {
  it('follow the state of the owner, even if its target is listed before it', () => {
    expect(fix(cluster(from(3, 12000), '', to(1, 12000)))).toEqual([move(3, 1, '12000')]);
  });

  it('keep a slot importing on the master that takes it, so that its keys stay reachable', () => {
    expect(fix(withFirst('0-4 6-5460', from(1)), { 5: { 2: 1 } })).toEqual([take(2), announce(2, [1, 3])]);
  });

  it('gather the keys of slots that stay before any slot moves', () => {
    expect(fix(cluster(to(2), from(1)), { 6: { 3: 1 } }, { searchOwners: true })).toEqual([
      gather(3, 1, '6'),
      move(1, 2, '5'),
    ]);
  });

  it('gather nothing from a master with one slot because another master gives one away', () => {
    const small = clusterOf([
      ...adding(to(2), from(1)).slice(0, 2),
      { number: 3, slots: '10923-16382' },
      { number: 4, slots: '16383' },
    ]);
    expect(fix(small, { 6: { 4: 1 } })).toEqual([move(1, 2, '5')]);
  });

  it('roll the last slot of a master back although that has misplaced keys', () => {
    const last = clusterOf([
      { number: 1, slots: `5 ${to(4)}` },
      { number: 2, slots: '0-4 6-16383' },
      { number: 4, replicaOf: 2 },
    ]);
    expect(fix(last, { 5: { 2: 1 }, 6: { 1: 1 } }, { rollBack: true })).toContainEqual(rollBack(2, 1));
  });

  it('notify each master only of the slots that it lacks', () => {
    const lacking = (self: number, slots: string) =>
      viewOf(self, changed(threeMasters, { number: 1, slots }));
    const views = [viewOf(1, threeMasters), lacking(2, '0-4 6-5460'), lacking(3, '0-5 7-5460')];
    expect(fix(topologyOf(views))).toEqual([announce(1, [2]), announce(1, [3], '6')]);
  });
});

import { describe, expect, it } from 'vitest';
import { planDelNode } from '../../src/operations/del-node/plan.ts';
import { planDrain } from '../../src/operations/drain/plan.ts';
import { followFailovers } from '../../src/plan/follow-failovers.ts';
import { inPieces, newFollowers, withHeldFollowers } from '../../src/plan/hold-followers.ts';
import { membersToPin, withPinnedMembers } from '../../src/plan/pin-members.ts';
import { defaultMoveOptions as options, type Plan } from '../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../src/plan/plan-file.ts';
import { predictRoles } from '../../src/plan/predict-roles.ts';
import { withShards } from '../../src/plan/shards.ts';
import { stepsOf } from '../../src/plan/steps/kinds.ts';
import { clusterOf, idOf, threeAndThree } from '../helpers/fakes/views.ts';

// Node 6 is the replica of node 3.
const cluster = clusterOf(threeAndThree);
const removal = planDelNode(cluster, { nodeId: idOf(3), drain: true, options });
const pinned = withShards(withPinnedMembers(removal, membersToPin(removal, cluster)), cluster);
const drain = planDrain(cluster, { nodeId: idOf(3), options });

function syncsOf(plan: Plan, setting?: string): string[] {
  const settings = new Map([3, 6].map((number) => [idOf(number), setting]));
  return predictRoles(plan, cluster, settings).fullSyncs.map(({ replica, cause, master, isCertain }) =>
    `${replica} ${cause} ${master}${isCertain ? '' : '?'}`.replaceAll('127.0.0.1:700', ''),
  );
}

describe('The members of an emptied shard', () => {
  it('are pinned only if the plan removes them or gives them a master', () => {
    expect(membersToPin(removal, cluster).map(({ node }) => node.id)).toEqual([idOf(3), idOf(6)]);
    expect(membersToPin(drain, cluster)).toEqual([]);
  });

  it('stay pinned in a saved plan, and a replica is not taken for its master', () => {
    const saved = followFailovers(parsePlan(serialisePlan(pinned)), cluster);
    expect(stepsOf(saved.steps, 'replica-migration')).toEqual(stepsOf(pinned.steps, 'replica-migration'));
    expect(membersToPin(saved, cluster)).toEqual([]);
  });

  it('copy only their final master', () => {
    expect(syncsOf(pinned, 'yes')).toEqual(['6 step 1']);
  });

  it('may copy more if they cannot be pinned, and the last slot then goes to the final master', () => {
    expect(syncsOf(removal)).toEqual(['3 last slot 3?', '6 last slot 3?', '6 step 1?']);
    expect(stepsOf(removal.steps, 'move-slots').at(-1)?.target.id).toBe(idOf(1));
  });

  it('follow the last slot of a drained master that stays one', () => {
    const [{ source: node } = expect.fail()] = stepsOf(drain.steps, 'move-slots');
    const steps = [{ kind: 'replica-migration', node, allow: false } as const, ...drain.steps];
    expect(syncsOf({ ...drain, steps }, 'yes')).toEqual(['6 last slot 3']);
  });
});

it('A move is split, which costs a fork, only if its source is drained, or a node of its shard is barred from elections', () => {
  const countMoves = (plan: Plan): number =>
    inPieces(plan).filter(({ step }) => step.kind === 'move-slots').length;
  const others = stepsOf(pinned.steps, 'move-slots').map(({ target }) => target);
  expect(countMoves(withHeldFollowers(pinned, newFollowers(pinned, cluster)))).toBe(3);
  expect(countMoves(pinned)).toBe(3);
  const unpinned = { ...pinned, steps: pinned.steps.filter(({ kind }) => kind !== 'replica-migration') };
  expect(countMoves(withHeldFollowers(unpinned, others))).toBe(2);
});

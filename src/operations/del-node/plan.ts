/**
 * Plans how a node leaves a cluster: its slots move to other masters if requested, its replicas get other masters,
 * all other nodes forget it, and it is reset. Pure. Source: redis-cli.c clusterManagerCommandDeleteNode.
 */

import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { listNodes } from '../../cluster/findings/finding.ts';
import { adviceAbout, findProblems } from '../../cluster/findings/health.ts';
import { describeState, hasReturnedAnew } from '../../cluster/model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  hasAddress,
  homeAddressOf,
  mastersOf,
  nameOfId,
  namesOf,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { homeFor } from '../../cluster/placement/replica-homes.ts';
import { failoverAdvice } from '../../cluster/remedies/failover-advice.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative, asState, type Hint, withFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import type { EarlierWork } from '../../plan/earlier/carry-over.ts';
import { followersOfLastSlot } from '../../plan/earlier/half-done.ts';
import { type MoveSlots, type PlainPlan, plainPlan, refTo, type Step } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { type Replicate, replicateStep } from '../../plan/steps/replicate.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { DrainFacts } from '../drain/plan.ts';
import { type DrainRequest, movesOff } from '../drain/plan.ts';

export interface DelNodeRequest extends DrainRequest {
  /** Move the slots of the node to the other masters first. */
  readonly drain: boolean;
  /** Remove the replicas of the node too, instead of giving them other masters. */
  readonly withReplicas?: boolean | undefined;
}

/** Throws a TribError ("unsafe") if slots or keys would be lost with the node. */
export function planDelNode(
  topology: Topology,
  { nodeId, drain, withReplicas, options }: DelNodeRequest,
  facts: DrainFacts = {},
): PlainPlan {
  const leaving = nodeById(topology, nodeId);
  if (leaving === undefined) throw new TribError('usage', `[ERR] No such node ID ${nodeId}`);
  refuseLoss(topology, leaving, drain, withReplicas);
  const scattered = facts.earlier === undefined ? [] : followersOfLastSlot(facts.earlier, topology);
  const followers = withReplicas ? replicasToRemove(topology, leaving, scattered) : [];
  const staying = othersThatAnswer(topology, leaving, ...followers);
  const moves = drain ? movesOff(topology, leaving, facts) : [];
  const rehoming = withReplicas ? [] : rehomingSteps(topology, leaving, moves);
  // A replica that cannot be kept from following the last slot then has its final master at once.
  const isLast = ({ target }: MoveSlots): boolean => target.id === rehoming[0]?.master.id;
  const steps: Step[] = [
    ...moves.filter((move) => !isLast(move)),
    ...moves.filter(isLast),
    ...(moves.length === 0
      ? []
      : [{ kind: 'wait-agreement', nodes: staying.map(refTo), roles: false } as const]),
    ...rehoming,
    ...leavingTogether(topology, [leaving, ...followers], []),
  ];
  return plainPlan('del-node', seedBeside(topology, leaving, ...followers), steps, options);
}

/**
 * Throws a TribError ("unsafe") if the open slots of an earlier run are all that the successor of the node
 * has.
 */
export function refuseToEmptyAnother(
  nodeId: string,
  { halfMoved }: Pick<EarlierWork, 'halfMoved'>,
  afterMoves: Topology,
): void {
  const emptied = halfMoved.find(
    ({ source }) => source.id !== nodeId && !nodeById(afterMoves, source.id)?.slotCount,
  );
  if (emptied === undefined) return;
  const seeds = seedsOf(afterMoves);
  throw new TribError(
    'unsafe',
    say`${mention(emptied.source)} has replaced ${mention(nameOfId(afterMoves, nodeId))}, and all its slots are half moved.`,
    {
      reason: 'unfinished-run',
      unchanged: true,
      hint: [
        say`To move them away and remove the node: ${advice`trib resume ${seeds}`}`,
        asAlternative(say`To keep them there: ${advice`trib fix ${seeds} --roll-back`}`),
      ],
    },
  );
}

/** `scattered`: the members of its shard that have followed the last slot of an earlier run. */
function replicasToRemove(
  topology: Topology,
  master: ClusterNode,
  scattered: readonly ClusterNode[],
): ClusterNode[] {
  if (master.masterId === undefined || idsOf(scattered).includes(master.id))
    return [...replicasOf(topology, master.id), ...scattered.filter(({ id }) => id !== master.id)];
  throw new TribError(
    'usage',
    say`--with-replicas needs a master, but ${mention(master)} is a replica of ${mention(nameOfId(topology, master.masterId))}.`,
  );
}

/** A node that stays in the cluster, as the seed for resuming the plan. */
export function seedBeside(topology: Topology, ...leaving: ClusterNode[]): Topology['seed'] {
  const [own] = topology.nodes;
  if (leaving.every(({ id }) => id !== own?.id)) return topology.seed;
  const [other] = othersThatAnswer(topology, ...leaving);
  return other === undefined ? topology.seed : refTo(other).address;
}

/** The other nodes forget the leaving node, and it is reset if it answers. */
export function leavingSteps(
  topology: Topology,
  leaving: ClusterNode,
  ...joiningNodes: ClusterNode[]
): Step[] {
  // Includes nodes that do not answer, so that the step can warn that they may reintroduce the node.
  const others = topology.nodes.filter((node) => node.id !== leaving.id && hasAddress(node));
  const steps: Step[] = [
    {
      kind: 'forget',
      id: leaving.id,
      name: argumentFor(leaving),
      nodes: [...others, ...joiningNodes].map(refTo),
    },
  ];
  if (leaving.view !== undefined) steps.push({ kind: 'reset', node: refTo(leaving) });
  return steps;
}

/** All nodes forget a leaving node before it is reset. */
export function leavingTogether(
  cluster: Topology,
  leaving: readonly ClusterNode[],
  joiningNodes: readonly ClusterNode[],
): Step[] {
  const steps = leaving.flatMap((node) => leavingSteps(cluster, node, ...joiningNodes));
  return [...steps.filter(({ kind }) => kind === 'forget'), ...steps.filter(({ kind }) => kind === 'reset')];
}

export function othersThatAnswer(topology: Topology, ...leaving: ClusterNode[]): ClusterNode[] {
  const others = answeringNodes(topology).filter(({ id }) => !idsOf(leaving).includes(id));
  if (others.length > 0) return others;
  throw new TribError(
    'unsafe',
    say`No other node of the cluster answers, so ${namesOf(leaving)} cannot be removed from it.`,
    { reason: 'unreachable' },
  );
}

/**
 * Gives each replica of the node another master. The leaving master is excluded: without its replicas it would be the
 * first choice.
 */
export function rehomingSteps(
  topology: Topology,
  leaving: ClusterNode,
  moves: readonly MoveSlots[],
): Replicate[] {
  const promised = new Map<string, number>();
  return replicasOf(topology, leaving.id)
    .filter(({ view }) => view !== undefined)
    .map((replica): Replicate => {
      const request = { host: homeAddressOf(replica).host, except: new Set([leaving.id]), promised };
      const master = homeFor(topology, request);
      if (master === undefined) {
        throw new TribError('unsafe', say`No other master can take the replica ${mention(replica)}.`, {
          reason: 'too-few-nodes',
          hint: 'Remove the replica first, or add a master.',
        });
      }
      promised.set(master.id, (promised.get(master.id) ?? 0) + 1);
      return {
        ...replicateStep(replica, master),
        // Unless it is pinned, a replica follows its master's last slot to the new owner.
        ...(moves.length === 0 ? {} : { passingMasterIds: moves.map(({ target }) => target.id) }),
      };
    });
}

/** Throws a TribError ("unsafe") if the node still has slots or keys. */
export function refuseLoss(
  topology: Topology,
  leaving: ClusterNode,
  slotsAreMoved: boolean,
  withReplicas = false,
): void {
  const name = argumentFor(leaving);
  if (leaving.slotCount > 0 && leaving.view === undefined) {
    throw new TribError(
      'unsafe',
      say`[ERR] Node ${mention(name)} ${leaving.refusal === undefined ? 'does not answer' : describeState(topology, leaving)} and still owns ${counted(leaving.slotCount, 'slot')}.`,
      {
        reason: 'masters-unreachable',
        node: name,
        hint: explainInParts(topology, findProblems(topology)),
      },
    );
  }
  if (slotsAreMoved) return;
  if (leaving.slotCount > 0) {
    throw new TribError(
      'unsafe',
      say`[ERR] Node ${mention(name)} is not empty! Reshard data away and try again.`,
      {
        reason: 'has-slots',
        node: name,
        hint: waysToEmpty(topology, leaving, withReplicas),
      },
    );
  }
  const open = mastersOf(topology).some(({ id, migrating, importing }) =>
    [...migrating, ...importing].some(({ nodeId }) => id === leaving.id || nodeId === leaving.id),
  );
  if (open) {
    throw new TribError(
      'unsafe',
      say`Slots are still moving between ${mention(name)} and another node, and either may have keys of them.`,
      {
        reason: 'unfinished-run',
        hint: [
          say`Finish the move first: ${advice`trib resume ${seedsOf(topology)}`}`,
          asAlternative(say`Or finish only its open slots: ${advice`trib fix ${seedsOf(topology)}`}`),
        ],
      },
    );
  }
  const outdated = viewsOf(topology).find(({ lines }) =>
    lines.some(({ id, slots }) => id === leaving.id && slots.length > 0),
  );
  if (outdated !== undefined)
    throw new TribError('unsafe', say`${mention(outdated)} still lists slots for ${mention(name)}.`, {
      reason: 'cluster-unsettled',
      hint: say`Wait until the nodes agree, then try again: ${advice`trib wait ${seedsOf(topology)} --for converged`}`,
    });
  const keys = leaving.role === 'master' ? (leaving.view?.keyCount ?? 0) : 0;
  if (keys > 0)
    throw new TribError(
      'unsafe',
      say`[ERR] Node ${mention(name)} is a master without slots that contains ${counted(keys, 'key')}.`,
      {
        reason: 'data-at-risk',
        hint: say`They may be the only copy. Move them to the owners of their slots: ${advice`trib fix ${seedsOf(topology)} --search-multiple-owners`}`,
      },
    );
}

/**
 * Advises how to take the slots from a master. A failover comes first because it keeps the shard, unless the
 * operator removes the replicas too.
 */
function waysToEmpty(topology: Topology, master: ClusterNode, withReplicas: boolean): Hint {
  const has = `It has ${counted(master.slotCount, 'slot')}.`;
  const replicas = withReplicas ? [] : replicasOf(topology, master.id);
  if (replicas.length === 0)
    return withFlag(`${has} To move them to the other masters first, add --drain.`, '--drain');
  const failover = failoverAdvice(topology, master, 'To keep its shard, let its replica take over');
  const left = counted(slotHolders(topology).length - 1, 'shard');
  const drain = `Or add --drain, which moves its keys to the other masters and leaves ${left}.`;
  return [
    asState(has),
    ...(failover.length > 0
      ? [
          ...failover,
          say`Then remove it: ${advice`trib del-node ${seedsOf(topology)} ${argumentFor(master)}`}`,
        ]
      : ['A replica can take them over once it is in sync.', ...adviceAbout(topology, ...replicas)]),
    asAlternative(withFlag(drain, '--drain')),
  ];
}

/** What the operator should know before a node is removed. */
export function risksOf(steps: readonly Step[], topology: Topology): Text[] {
  const silent = stepsOf(steps, 'forget')
    .flatMap(({ id }) => nodeById(topology, id) ?? [])
    // Under its name, the advice would be about the files of its successor.
    .filter((one) => one.view === undefined && !hasReturnedAnew(topology, one));
  const [node] = silent;
  if (node === undefined) return [];
  if (silent.length > 1)
    return [
      say`${listNodes(silent)} do not answer, so they cannot be reset. Delete the nodes.conf and the data of each before you start it again, or clients may write to its old slots.`,
    ];
  return [
    say`${mention(node)} does not answer, so it cannot be reset. Delete its nodes.conf and its data before you start it again, or clients may write to its old slots.`,
  ];
}

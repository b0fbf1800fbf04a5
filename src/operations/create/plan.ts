/** Plans a new cluster of separate, empty nodes. Pure. */

import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import {
  type AntiAffinity,
  divideByWeight,
  fewestMasters,
  gradeOf,
  masterCount,
  placeNodes,
  type ReplicaPlace,
} from '../../cluster/placement/new-cluster.ts';
import { withFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import type { Random } from '../../core/random.ts';
import { joinText } from '../../core/text.ts';
import type { Weighted } from '../../plan/balance.ts';
import { refuseMixture } from '../../plan/empty-node.ts';
import { type CreatePlan, defaultMoveOptions, PLAN_VERSION, refTo, type Step } from '../../plan/plan.ts';
import type { Activation } from '../../plan/steps/activate-masters.ts';
import { replicateStep } from '../../plan/steps/replicate.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { refuseUselessWeights } from '../rebalance/plan.ts';

export interface CreateRequest {
  /** Replicas per master; remaining nodes become further replicas. */
  readonly replicas: number;
  /** End by waiting until the cluster serves clients, and its replicas are connected and in CLUSTER SLOTS. */
  readonly waitServing: boolean;
  /**
   * Have masters serve clients when the plan ends: at once if they have replicas, otherwise after their node timeout.
   */
  readonly serveAtOnce?: boolean;
  /** False: assign slots directly to the masters, and wait for them. Default: true. */
  readonly mayPromote?: boolean;
  /** Allow one or two masters, which cannot elect a successor for a failed master. */
  readonly allowFewMasters?: boolean;
}

/** The roles in a new cluster. */
export interface Cast {
  readonly masters: readonly { readonly node: ClusterNode; readonly slots: readonly SlotRange[] }[];
  readonly replicas: readonly ReplicaPlace<ClusterNode>[];
  readonly antiAffinity: AntiAffinity;
}

/** `topology` holds each node, empty and alone. Throws a TribError ("usage") if there are too few. */
export function planCreate(topology: Topology, request: CreateRequest, random: Random): CreatePlan {
  const { nodes } = topology;
  refuseTooFew(nodes.length, request);

  return planCast(topology, castOf(nodes, request, random), request);
}

export function castOf(nodes: readonly ClusterNode[], request: CreateRequest, random: Random): Cast {
  const { masters, replicas, antiAffinity } = placeNodes(nodes, request.replicas, random);
  return {
    masters: masters.map(({ node, slots }) => ({ node, slots: [slots] })),
    replicas,
    antiAffinity,
  };
}

/** Like planCreate, with given roles: masters get slots by weight. */
export function planCreateAs(
  topology: Topology,
  masters: readonly Weighted[],
  replicas: readonly ReplicaPlace<ClusterNode>[],
  request: CreateRequest,
): CreatePlan {
  return planCast(topology, weightedCast(masters, replicas, request), request);
}

/** Throws a TribError ("usage"). */
export function weightedCast(
  masters: readonly Weighted[],
  replicas: readonly ReplicaPlace<ClusterNode>[],
  request: CreateRequest,
): Cast {
  refuseUselessWeights(masters);
  if (masters.length < fewestMasters && request.allowFewMasters !== true) throw tooFewMasters(masters.length);
  const slots = divideByWeight(masters.map(({ weight }) => weight));
  return {
    masters: masters.map(({ node }, index) => ({ node, slots: slots[index] ?? [] })),
    replicas,
    antiAffinity: gradeOf(replicas),
  };
}

/** Its steps skip what is done, so some nodes may have their roles already. */
export function planCast(
  { nodes, seed }: Topology,
  { masters, replicas, antiAffinity }: Cast,
  request: CreateRequest,
): CreatePlan {
  refuseMixture(nodes);
  const all = nodes.map(refTo);
  const holders = masters.filter(({ slots }) => slots.length > 0);
  const activations =
    request.serveAtOnce === true && request.mayPromote !== false ? activationsOf(holders, replicas) : [];
  const steps: Step[] = [
    ...holders.map(({ node, slots }): Step => {
      const through = activations.find((activation) => activation.node.id === node.id)?.through;
      return { kind: 'assign-slots', node: refTo(node), slots, ...(through && { through }) };
    }),
    ...epochSteps(nodes),
    { kind: 'meet', nodes: all },
    { kind: 'wait-joined', nodes: all },
    ...(activations.length === 0 ? [] : [{ kind: 'activate-masters', masters: activations } as const]),
    ...replicas.map(
      ({ node, master }): Step => ({
        ...replicateStep(node, master, ''),
        ...(activations.some(({ through }) => through.id === node.id) ? { drainedBefore: true } : {}),
      }),
    ),
    { kind: 'wait-agreement', nodes: all, roles: true },
  ];
  if (request.waitServing) steps.push({ kind: 'wait-serving', nodes: all });
  else if (request.serveAtOnce === true && activations.length < masters.length)
    steps.push({ kind: 'wait-serving', nodes: masters.map(({ node }) => refTo(node)) });
  return {
    version: PLAN_VERSION,
    operation: 'create',
    seed,
    replicas: request.replicas,
    antiAffinity,
    options: defaultMoveOptions,
    steps,
  };
}

/** Begins the plan with a reset of all nodes. */
export function withWipe(plan: CreatePlan, { nodes }: Topology): CreatePlan {
  const targets = nodes.map((node) => ({
    node: refTo(node),
    runId: node.view?.runId ?? '',
    keys: node.view?.keyCount ?? 0,
  }));
  return { ...plan, steps: [{ kind: 'wipe', targets }, ...plan.steps] };
}

/** Pairs each master with one of its replicas. */
function activationsOf(holders: Cast['masters'], replicas: Cast['replicas']): Activation[] {
  return holders.flatMap(({ node }) => {
    const first = replicas.find(({ master }) => master.id === node.id);
    return first === undefined ? [] : [{ node: refTo(node), through: refTo(first.node) }];
  });
}

function tooFewMasters(count: number): TribError {
  return new TribError('usage', `Automatic failover needs at least ${fewestMasters} masters, got ${count}.`, {
    reason: 'too-few-nodes',
    hint: withFlag(
      'To create the cluster without automatic failover, add --allow-few-masters.',
      '--allow-few-masters',
    ),
  });
}

/** Throws a TribError ("usage"). */
export function refuseTooFew(nodeCount: number, { replicas, allowFewMasters = false }: CreateRequest): void {
  if (masterCount(nodeCount, replicas) >= (allowFewMasters ? 1 : fewestMasters)) return;
  if (allowFewMasters) {
    throw new TribError(
      'usage',
      `${replicas} replicas per master need more than ${counted(nodeCount, 'node')}.`,
      { reason: 'too-few-nodes' },
    );
  }
  throw new TribError(
    'usage',
    joinText([
      '*** ERROR: Invalid configuration for cluster creation.',
      `*** Redis Cluster requires at least ${fewestMasters} master nodes.`,
      `*** This is not possible with ${nodeCount} nodes and ${replicas} replicas per node.`,
      `*** At least ${fewestMasters * (replicas + 1)} nodes are required.`,
    ]),
    {
      reason: 'too-few-nodes',
      hint: withFlag(
        'To create a cluster with fewer masters, without automatic failover, add --allow-few-masters.',
        '--allow-few-masters',
      ),
    },
  );
}

/** Assigns a unique config epoch to each node that has none, in the given order. */
function epochSteps(nodes: readonly ClusterNode[]): Step[] {
  const taken = new Set(nodes.map(({ configEpoch }) => configEpoch));
  let epoch = 0;
  return nodes
    .filter(({ configEpoch }) => configEpoch === 0)
    .map((node) => {
      do epoch++;
      while (taken.has(epoch));
      return { kind: 'set-config-epoch', node: refTo(node), epoch };
    });
}

/** Adds the defaults, and leaves out all other options. */
export function requestOf(options: Partial<CreateRequest>, replicas: number): CreateRequest {
  const { waitServing = false, serveAtOnce = false, allowFewMasters = false } = options;
  return { replicas, waitServing, serveAtOnce, allowFewMasters };
}

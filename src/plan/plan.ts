/**
 * Defines a plan: versioned, plain data, made of steps that an operator recognises. Contains no password. steps/
 * defines the steps, plan-file.ts reads and writes plans, and the executor executes them.
 */

import type { AntiAffinity } from '../cluster/placement/new-cluster.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { Address } from '../protocol/text/addresses.ts';
import type { Step } from './steps/kinds.ts';
import type { NodeRef } from './steps/step-kind.ts';

export type { AssignSlots } from './steps/assign-slots.ts';
export type { AnnounceSlots, DropClaim, TakeSlots } from './steps/claims.ts';
export { describeStep, type Step } from './steps/kinds.ts';
export type { Meet, WaitJoined } from './steps/meet.ts';
export type { MoveSlots } from './steps/move-slots.ts';
export type { CloseOnReplica, CloseSlots, OpenSlots } from './steps/open-slots.ts';
export type { Replicate } from './steps/replicate.ts';
export { type NodeRef, nameOfRef, refTo } from './steps/step-kind.ts';
export type { WaitAgreement, WaitServing } from './steps/waits.ts';

export const PLAN_VERSION = 2;

/** Risks that the operator accepts, and limits that protect clients. A plan records them, so that they also apply when it is resumed. */
export interface SafetyOptions {
  /** Proceed although nodes that receive keys will evict keys or exceed their maxmemory. */
  readonly allowEviction?: boolean | undefined;
  /** Fail with the reason "keys-in-doubt" if trib cannot tell whether keys were lost. Default: true. */
  readonly failOnDoubt?: boolean | undefined;
  /** Do not wait for the replicas of nodes that receive keys. */
  readonly ignoreLaggingReplicas?: boolean | undefined;
  /** How long the replicas of a node that receives keys may lag before the operation stops. Default: 30 s. */
  readonly replicaTimeoutMs?: number | undefined;
  /** The largest share of a busy master's time that trib takes, from 1 to 100. */
  readonly maxLoadPercent?: number | undefined;
  /**
   * By default, a move between masters with replicas or persistence keeps copies of its keys until the target has saved
   * them. True: keep copies for caches too, and refuse where they cannot protect the keys. False: keep none.
   */
  readonly durable?: boolean | undefined;
  /** Do not make the targets of a move save their data afterwards. */
  readonly noSave?: boolean | undefined;
  /** If the target of a move fails, trib promotes no replica and changes no role by itself. */
  readonly noPromote?: boolean | undefined;
  /** How long a node that leaves the cluster may go on redirecting its clients. */
  readonly redirectTimeMs?: number | undefined;
}

export const defaultReplicaTimeoutMs = 30_000;
export const defaultRedirectTimeMs = 10_000;
export const defaultMaxLoadPercent = 15;

/** Options for moving keys. */
export interface MoveOptions extends SafetyOptions {
  /** Timeout of MIGRATE: the longest pause between two bytes exchanged by source and target. */
  readonly timeoutMs: number;
  /** Use `timeoutMs` even if it equals the default, which trib otherwise shortens to fit the node timeout. */
  readonly isTimeoutFixed?: boolean | undefined;
  /** Keys per MIGRATE; undefined: adapt the number to the measured time. */
  readonly pipeline: number | undefined;
  /** Overwrite keys that the target already has. */
  readonly replace: boolean;
  /** Longest time for which one batch of keys may block the clients of its source. */
  readonly maxPauseMs: number;
  /** Use `maxPauseMs` even if it equals the default, which trib lengthens on masters without clients. */
  readonly isPauseFixed?: boolean | undefined;
  /**
   * What to do with a key that blocks its master for longer than `maxPauseMs`: move it "alone", "skip" it and
   * leave its slot open, or "refuse" the whole move.
   */
  readonly bigKeys: BigKeys;
  /** The most keys that all moves together transfer in a second. Undefined: no limit. */
  readonly keysPerSecond: number | undefined;
  /**
   * How slots move: with "migrate" commands, by the "atomic" migration of the servers, or as trib chooses
   * ("auto").
   */
  readonly engine: Engine;
}

/**
 * What to do with a key that by itself blocks its master for longer than maxPauseMs. "alone": send it in a MIGRATE of
 * its own. "skip": leave it, so that its slot stays open. "refuse": move nothing if there is such a key.
 */
export const bigKeysPolicies = ['alone', 'skip', 'refuse'] as const;
export type BigKeys = (typeof bigKeysPolicies)[number];

/**
 * "migrate": key by key, supported by every server. "atomic": by the servers themselves. "auto": atomic if all
 * servers support it, and the plan keeps no copies.
 */
export const engines = ['auto', 'migrate', 'atomic'] as const;
export type Engine = (typeof engines)[number];

/**
 * The settings with which the commands move keys. Spread it to change some: `{ ...defaultMoveOptions,
 * pipeline: 10 }`.
 */
export const defaultMoveOptions: MoveOptions = {
  timeoutMs: 60_000,
  pipeline: undefined,
  replace: false,
  maxPauseMs: 5,
  bigKeys: 'alone',
  keysPerSecond: undefined,
  engine: 'auto',
};

/** True if the operator has chosen an option that only MIGRATE supports. */
export function needsMigrate({ replace, bigKeys, pipeline, keysPerSecond, durable }: MoveOptions): boolean {
  return (
    durable === true ||
    replace ||
    bigKeys !== 'alone' ||
    pipeline !== undefined ||
    keysPerSecond !== undefined
  );
}

/** With `durable`, the copies last until the target has saved, whatever `noSave` says. */
export function skipsSave({ noSave, durable }: SafetyOptions): boolean {
  return noSave === true && durable !== true;
}

/** Operations that change a cluster by a plan. */
export const planOperations = [
  'create',
  'reshard',
  'rebalance',
  'add-node',
  'del-node',
  'drain',
  'replace-node',
  'replicate',
  'failover',
  'restart',
  'set-timeout',
  'config-set',
  'acl-sync',
  'fix',
  'restore',
  'delete-keys',
  'import',
  'sync',
  'topology',
  'scale',
] as const;

export type PlanOperation = (typeof planOperations)[number];

/** A master and its replicas when the plan was made. */
export interface Shard {
  readonly master: NodeRef;
  readonly replicas: readonly NodeRef[];
}

/** A node that a plan adds, as it was before it joined. */
export interface NewNode {
  readonly node: NodeRef;
  readonly runId: string;
  /** The ID of the member that it should be like. */
  readonly modelId: string;
  /** The operator wants it to get the users and settings of that member. */
  readonly copiesSetup: boolean;
}

interface AnyPlan {
  readonly version: typeof PLAN_VERSION;
  /** Address of a node that stays in the cluster. */
  readonly seed: Address;
  /** Further addresses without which some nodes could not be reached, such as forwarded ports. */
  readonly listed?: readonly Address[];
  /** The profiles of the command line that made the plan, by which `trib resume` and `trib apply` connect. */
  readonly profile?: string;
  readonly sourceProfile?: string;
  /** The seed is a server without cluster mode, and its node ID is its run ID. */
  readonly standalone?: true;
  readonly options: MoveOptions;
  readonly steps: readonly Step[];
  /** The affected shards when the plan was made, needed to follow failovers. */
  readonly shards?: readonly Shard[];
  /**
   * IDs of the nodes that were already evicting keys when the plan was made, or get their keys from such nodes. Another
   * node that the plan itself has filled must not pass for a cache when the plan is resumed.
   */
  readonly cacheIds?: readonly string[];
  /** The nodes that this plan adds, or that an earlier run of its request has added. */
  readonly newNodes?: readonly NewNode[];
  /** By address: the ID of the node that has left it since the first run of the request. */
  readonly formerHolders?: Readonly<Record<string, string>>;
  /** The IDs of the leaving nodes that have followed the last slot of their shard in an earlier run. */
  readonly followerIds?: readonly string[];
  /** The moves of earlier runs that are no longer among the steps, oldest first. They show the way back. */
  readonly earlierMoves?: readonly { readonly sourceId: string; readonly slots: readonly SlotRange[] }[];
}

export interface CreatePlan extends AnyPlan {
  readonly operation: 'create';
  readonly replicas: number;
  readonly antiAffinity: AntiAffinity;
}

export interface ReshardPlan extends AnyPlan {
  readonly operation: 'reshard';
  /** Requested slots. The steps may contain fewer, since shares are rounded. */
  readonly slots: number;
  /** The requested sources, or else the requested slots. Plans of older versions have neither. */
  readonly from?: readonly NodeRef[] | 'all';
  readonly ranges?: readonly SlotRange[];
}

/** Units by which masters can be balanced. */
export const balanceUnits = ['slots', 'keys', 'memory', 'cpu', 'network'] as const;
export type BalanceUnit = (typeof balanceUnits)[number];

/** Load measured over a short time: CPU time in us per second, traffic in bytes per second. */
const loadUnits = ['cpu', 'network'] as const;
export type LoadUnit = (typeof loadUnits)[number];

export function isLoadUnit(unit: BalanceUnit): unit is LoadUnit {
  return loadUnits.some((load) => load === unit);
}

/** Load of a master before and after, in the plan's unit. */
export interface PlannedShare {
  readonly node: NodeRef;
  readonly weight: number;
  readonly before: number;
  readonly after: number;
  /** True if it remains outside the threshold, because a slot cannot be divided. */
  readonly isOff: boolean;
}

export interface RebalancePlan extends AnyPlan {
  readonly operation: 'rebalance';
  readonly by: BalanceUnit;
  readonly thresholdPercent: number;
  /** Every master that takes part. */
  readonly shares: readonly PlannedShare[];
}

export interface AddNodePlan extends AnyPlan {
  readonly operation: 'add-node';
  /** True if trib chose the master of the new replica. */
  readonly masterChosen: boolean;
}

export interface ScalePlan extends AnyPlan {
  readonly operation: 'scale';
  /** The nodes that the request adds. Some may have joined before. */
  readonly added: readonly NodeRef[];
  /** IDs of the nodes that the request names for removal. Their replicas leave too. */
  readonly removed: readonly string[];
  /** Those IDs by the words of the request, which lead nowhere once the nodes are forgotten. */
  readonly removedAs?: Readonly<Record<string, string>>;
  /** The IDs of the masters that leave because they have replaced a named one. */
  readonly successorIds?: readonly string[];
  /** For each new master. */
  readonly replicas: number;
}

/** A plan that is fully described by its steps. */
export interface PlainPlan extends AnyPlan {
  readonly operation: Exclude<PlanOperation, 'create' | 'reshard' | 'rebalance' | 'add-node' | 'scale'>;
}

export type Plan = CreatePlan | ReshardPlan | RebalancePlan | AddNodePlan | ScalePlan | PlainPlan;

export function plainPlan(
  operation: PlainPlan['operation'],
  seed: Address,
  steps: readonly Step[],
  options = defaultMoveOptions,
): PlainPlan {
  return { version: PLAN_VERSION, operation, seed, options, steps };
}

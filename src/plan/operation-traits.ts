/** Says how the engine treats the plans of each operation. The compiler asks for the row of a new one. */
import type { PlanOperation } from './plan.ts';

interface OperationTraits {
  /**
   * The run stops once its lock may have expired, because it acts on what it knows of slots and roles. The others follow the
   * cluster, and a sync has to outlast a broken network.
   */
  readonly needsLease: boolean;
  /** It can move slots, so the journals of earlier moves concern it. */
  readonly readsJournals: boolean;
  /** After a stall of trib, its moves continue under a new lock. */
  readonly continuesAfterStall: boolean;
  /** Problems of the cluster do not outdate its plan: it is there to repair them, or they pass when its new nodes have joined. */
  readonly worksOnProblems: boolean;
  /** At the end, the engine verifies that its new nodes are still members. The others end with a check of their own. */
  readonly confirmsNewMembers: boolean;
  /** The account does not mention restarted masters: it restarts them itself, or copies again what they have lost. */
  readonly expectsRestarts: boolean;
  /** The preflight does not warn of masters that become replicas, because it reports the new roles itself. */
  readonly reportsDemotions: boolean;
  /** Every source of its moves is to end without slots. */
  readonly emptiesSources: boolean;
  /** After each planned failover, the engine asks whether the former master had restarted and lost keys. */
  readonly reviewsFailovers: boolean;
  /** A new plan replaces any unfinished plan of the same operation. */
  readonly replacesEarlierPlans: boolean;
  /**
   * After a stop, the same request may be run again, and does nothing twice. Some operations need their saved
   * plan for that.
   */
  readonly mayBeRepeated: boolean | 'with-saved-plan';
  /** The same command resumes the plan that an earlier run has left (cli/runs/repetition.ts). */
  readonly resumesEarlierPlan: boolean;
  /**
   * Lost keys and moves that have not been judged yet do not stop it, because operators run it after a loss.
   */
  readonly followsLosses: boolean;
  /**
   * It does not wait for replicas, and the preflight does not refuse it for lesser risks, because it may have
   * to end an outage.
   */
  readonly isUrgent: boolean;
  /**
   * Its planner has judged the failed masters and chosen their successors, and the engine does not judge them
   * again.
   */
  readonly choosesSuccessors: boolean;
  /** It completes what another plan has left half done, and leaves the rest of that plan to `trib resume`. */
  readonly finishesOtherPlans: boolean;
  /** Its plan leaves out the slots of running jobs, so it may share their nodes. */
  readonly runsBesideJobs: boolean;
  /** The preflight can predict the roles after its steps. */
  readonly hasPredictableRoles: boolean;
  /**
   * Once its steps have run, an error only reports on the keys, so its plan is not kept for `trib resume`.
   */
  readonly endsWithItsSteps: boolean | 'unless-from-file';
}

const keepsTopology: OperationTraits = {
  needsLease: false,
  readsJournals: false,
  continuesAfterStall: false,
  worksOnProblems: false,
  confirmsNewMembers: false,
  expectsRestarts: false,
  reportsDemotions: false,
  emptiesSources: false,
  reviewsFailovers: false,
  replacesEarlierPlans: false,
  mayBeRepeated: true,
  resumesEarlierPlan: false,
  followsLosses: false,
  isUrgent: false,
  choosesSuccessors: false,
  finishesOtherPlans: false,
  runsBesideJobs: false,
  hasPredictableRoles: true,
  endsWithItsSteps: false,
};
const changesRoles: OperationTraits = {
  ...keepsTopology,
  needsLease: true,
  resumesEarlierPlan: true,
};
const movesSlots: OperationTraits = { ...changesRoles, readsJournals: true, continuesAfterStall: true };
const needsItsPlan = { mayBeRepeated: 'with-saved-plan' } as const;

export const operationTraits: Readonly<Record<PlanOperation, OperationTraits>> = {
  create: { ...changesRoles, ...needsItsPlan, needsLease: false, reportsDemotions: true },
  reshard: { ...movesSlots, ...needsItsPlan },
  rebalance: movesSlots,
  drain: { ...movesSlots, emptiesSources: true, reportsDemotions: true },
  'del-node': { ...movesSlots, ...needsItsPlan, emptiesSources: true },
  topology: { ...movesSlots, worksOnProblems: true, confirmsNewMembers: true, reviewsFailovers: true },
  scale: { ...movesSlots, worksOnProblems: true, confirmsNewMembers: true },
  fix: {
    ...movesSlots,
    worksOnProblems: true,
    continuesAfterStall: false,
    resumesEarlierPlan: false,
    followsLosses: true,
    isUrgent: true,
    choosesSuccessors: true,
    finishesOtherPlans: true,
    runsBesideJobs: true,
    hasPredictableRoles: false,
    endsWithItsSteps: 'unless-from-file',
  },
  'add-node': { ...changesRoles, ...needsItsPlan, confirmsNewMembers: true },
  'replace-node': { ...changesRoles, ...needsItsPlan, worksOnProblems: true, confirmsNewMembers: true },
  replicate: changesRoles,
  failover: { ...changesRoles, reviewsFailovers: true, ...needsItsPlan },
  restart: {
    ...changesRoles,
    needsLease: false,
    expectsRestarts: true,
    replacesEarlierPlans: true,
    mayBeRepeated: false,
    resumesEarlierPlan: false,
  },
  'set-timeout': { ...keepsTopology, replacesEarlierPlans: true },
  'config-set': keepsTopology,
  'acl-sync': keepsTopology,
  // These would write keys again that clients have deleted meanwhile.
  restore: { ...keepsTopology, mayBeRepeated: false, endsWithItsSteps: true },
  import: { ...keepsTopology, mayBeRepeated: false, resumesEarlierPlan: true },
  // A deletion may have been stopped because its pattern was wrong.
  'delete-keys': { ...keepsTopology, replacesEarlierPlans: true, mayBeRepeated: false },
  sync: { ...keepsTopology, expectsRestarts: true },
};

/** False for an operation that makes no plan. */
export function hasTraits(operation: string): operation is PlanOperation {
  return Object.hasOwn(operationTraits, operation);
}

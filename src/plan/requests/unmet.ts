/**
 * Compares a request with the cluster at the end of its run. A new operation does not compile until it has a
 * row here. Pure.
 */

import type { PlanOperation } from '../plan.ts';
import {
  absentMembers,
  unchangedMembers,
  unchangedRoles,
  unmetOfAddNode,
  unmetOfDelNode,
  unmetOfFailover,
  unmetOfReplaceNode,
  unmetOfReplicate,
  unmetOfScale,
} from './of-members.ts';
import { unmetOfDrain, unmetOfRebalance, unmetOfReshard, unmovedSlots } from './of-slots.ts';
import type { EndedRun, Requests, ResolvedRequest, Unmet } from './request.ts';

type Check<Asked> = (request: Asked, run: EndedRun) => Unmet[];

const ofRequests: { readonly [Operation in keyof Requests]: Check<Requests[Operation]> } = {
  reshard: unmetOfReshard,
  rebalance: unmetOfRebalance,
  drain: unmetOfDrain,
  'del-node': unmetOfDelNode,
  scale: unmetOfScale,
  'add-node': unmetOfAddNode,
  'replace-node': unmetOfReplaceNode,
  replicate: unmetOfReplicate,
  failover: unmetOfFailover,
  topology: ({ members }, run) => [...slotsAndMembers(run), ...absentMembers(members, run)],
};

/**
 * Checks the slots and members of a plan, but not the masters of replicas, because servers move replicas by
 * themselves. Those are checked only for plans that change nothing but roles.
 */
function slotsAndMembers(run: EndedRun): Unmet[] {
  return [...unmovedSlots(run), ...unchangedMembers(run)];
}

/** For a run whose plan is the request. Operations that change no slots, roles or members have no check. */
const ofPlans: Readonly<Record<PlanOperation, ((run: EndedRun) => Unmet[]) | undefined>> = {
  create: slotsAndMembers,
  reshard: slotsAndMembers,
  rebalance: slotsAndMembers,
  drain: slotsAndMembers,
  'del-node': slotsAndMembers,
  scale: slotsAndMembers,
  topology: slotsAndMembers,
  fix: slotsAndMembers,
  'add-node': slotsAndMembers,
  'replace-node': slotsAndMembers,
  replicate: unchangedRoles,
  failover: unchangedRoles,
  restart: undefined,
  'set-timeout': undefined,
  'config-set': undefined,
  'acl-sync': undefined,
  restore: undefined,
  'delete-keys': undefined,
  import: undefined,
  sync: undefined,
};

export function isCompared(operation: PlanOperation): boolean {
  return ofPlans[operation] !== undefined;
}

/** Says what does not hold. Without a request, the plan is the request. */
export function unmetOf(request: ResolvedRequest | undefined, run: EndedRun): Unmet[] {
  if (request === undefined) return ofPlans[run.plan.operation]?.(run) ?? [];
  // The table pairs each operation with its check; TypeScript cannot follow that through a union.
  return (ofRequests[request.operation] as Check<ResolvedRequest>)(request, run);
}

/** Plans the steps that promote a replica. */

import * as v from 'valibot';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { followsAnother } from './replicate.ts';
import { isBlank, type NodeRef, none, notShown, on, type StepKind } from './step-kind.ts';

/**
 * "manual": with the master's cooperation, without losing writes; "force": without the master; "takeover": without a
 * vote too.
 */
const failoverWays = ['manual', 'force', 'takeover'] as const;
export type FailoverWay = (typeof failoverWays)[number];

export interface Failover {
  readonly kind: 'failover';
  readonly replica: NodeRef;
  readonly master: NodeRef;
  readonly way: FailoverWay;
}

/**
 * Makes a node a replica of a master, waits for its synchronization and promotes it. A single step, since these
 * stages are never undone.
 */
export interface TakeOver {
  readonly kind: 'take-over';
  /** sync_partial_err of the node when the plan was made, if it has been a master before. */
  readonly refusedSyncs?: number;
  readonly node: NodeRef;
  readonly master: NodeRef;
}

export function failoverCommand({ way }: Failover): string[] {
  return ['CLUSTER', 'FAILOVER', ...(way === 'manual' ? [] : [way.toUpperCase()])];
}

export const failoverKind: StepKind<Failover> = {
  schema: ({ node }) => ({ replica: node, master: node, way: v.picklist(failoverWays) }),
  describe: ({ replica, master, way }) =>
    say`promote ${mention(replica)} to replace its master ${mention(master)}${way === 'manual' ? '' : ` (${way})`}`,
  // The master may be unreachable: --force is for that case.
  needs: ({ replica }) => [replica],
  whyNot: ({ replica, master }, topology) => followsAnother(nodeById(topology, replica.id), master.id),
  rights: ({ replica }) => on([replica], 'cluster|failover'),
  routes: ({ replica, master }, topology) =>
    nodeById(topology, replica.id)?.masterId === undefined
      ? []
      : [{ way: 'promote', source: master, target: replica }],
  // Failovers conflict with nothing: plans follow them.
  changes: none,
  discards: ({ replica, way }) => [{ by: 'promotion', id: replica.id, isHandedOver: way === 'manual' }],
  predict: ({ replica, master }, roles) => roles.promote(replica.id, master.id),
  isDone: ({ replica }, { topology }) => nodeById(topology, replica.id)?.role === 'master',
  runs: 'together',
  pacing: 'none',
  follow(step, masterNow) {
    // The other ways are for an unreachable master, and do not wait for an election.
    if (step.way !== 'manual') return step;
    const master = masterNow(step.master);
    return master.id === step.replica.id ? step : { ...step, master };
  },
};

export const takeOverKind: StepKind<TakeOver> = {
  schema: ({ node, count }) => ({ node, master: node, refusedSyncs: v.optional(count) }),
  describe: ({ node, master }) =>
    say`make ${mention(node)} a replica of ${mention(master)}, wait until it is synchronized, then promote it`,
  needs: ({ node, master }, topology) => (hasTakenOver(topology, node.id) ? [] : [node, master]),
  whyNot({ node, master }, topology) {
    const moved = followsAnother(nodeById(topology, node.id), master.id);
    if (moved.length > 0) return moved;
    const old = nodeById(topology, master.id);
    const bothServe = hasTakenOver(topology, node.id) && old?.role === 'master' && old.slotCount > 0;
    return bothServe ? [say`${mention(node)} and ${mention(master)} both have slots now.`] : [];
  },
  rights: ({ node }) => on([node], 'cluster|replicate', 'cluster|failover'),
  routes: ({ node, master }) => [{ way: 'take-over', source: master, target: node }],
  changes: ({ node, master }) => [node.id, master.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: ({ node, master }, roles) => roles.promote(node.id, master.id),
  isDone: notShown,
  runs: 'together',
  pacing: 'none',
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.node.id ? step : { ...step, master };
  },
};

function hasTakenOver(topology: Topology, id: string): boolean {
  const node = nodeById(topology, id);
  return !isBlank(topology) && node?.role === 'master' && node.slotCount > 0;
}

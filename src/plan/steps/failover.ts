/** Plans the steps that promote a replica. */
import { nameOfNode, nodeById, type Topology } from '../../cluster/topology.ts';
import { isBlank, type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

/**
 * "manual": with the master's cooperation, without losing writes; "force": without the master; "takeover": without a
 * vote too.
 */
export const failoverWays = ['manual', 'force', 'takeover'] as const;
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
  readonly node: NodeRef;
  readonly master: NodeRef;
}

export const failoverKind: StepKind<Failover> = {
  describe: ({ replica, master, way }) =>
    `promote ${nameOfRef(replica)} to replace its master ${nameOfRef(master)}${way === 'manual' ? '' : ` (${way})`}`,
  // The master may be unreachable: --force is for that case.
  needs: ({ replica }) => [replica],
  whyNot({ replica, master }, topology) {
    const found = nodeById(topology, replica.id);
    if (found?.masterId === undefined || found.masterId === master.id) return [];
    return [`${nameOfNode(found)} is a replica of another master now.`];
  },
  follow(step, masterNow) {
    // The other ways are for an unreachable master, and do not wait for an election.
    if (step.way !== 'manual') return step;
    const master = masterNow(step.master);
    return master.id === step.replica.id ? step : { ...step, master };
  },
};

export const takeOverKind: StepKind<TakeOver> = {
  describe: ({ node, master }) =>
    `make ${nameOfRef(node)} a replica of ${nameOfRef(master)}, wait until it is synchronized, then promote it`,
  needs: ({ node, master }, topology) => (hasTakenOver(topology, node.id) ? [] : [node, master]),
  whyNot({ node, master }, topology) {
    const found = nodeById(topology, node.id);
    if (found?.masterId !== undefined && found.masterId !== master.id)
      return [`${nameOfNode(found)} is a replica of another master now.`];
    const old = nodeById(topology, master.id);
    const bothServe = hasTakenOver(topology, node.id) && old?.role === 'master' && old.slotCount > 0;
    return bothServe ? [`${nameOfRef(node)} and ${nameOfRef(master)} both have slots now.`] : [];
  },
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.node.id ? step : { ...step, master };
  },
};

function hasTakenOver(topology: Topology, id: string): boolean {
  const node = nodeById(topology, id);
  return !isBlank(topology) && node?.role === 'master' && node.slotCount > 0;
}

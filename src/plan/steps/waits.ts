/** Plans the steps that wait until the nodes agree and serve clients, or a replica is synchronized. */

import { answeringNodes, type Topology } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, refTo, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

/** Waits until all nodes agree about the owner of every slot. */
export interface WaitAgreement {
  readonly kind: 'wait-agreement';
  readonly nodes: readonly NodeRef[];
  /** Also wait until all agree about the masters of replicas, which propagates more slowly. */
  readonly roles: boolean;
}

/** Waits until every master serves clients and every replica is connected to its master. */
export interface WaitServing {
  readonly kind: 'wait-serving';
  readonly nodes: readonly NodeRef[];
}

export interface WaitReplicaSync {
  readonly kind: 'wait-replica-sync';
  readonly replica: NodeRef;
  readonly master: NodeRef;
}

/** The step that waits for all nodes that answer. */
export function agreementOf(topology: Topology, { roles }: Pick<WaitAgreement, 'roles'>): WaitAgreement {
  return { kind: 'wait-agreement', nodes: answeringNodes(topology).map(refTo), roles };
}

/** What the kinds that only wait have in common: they need no rights, and change nothing. */
export const onlyWaits = { rights: none, ...changesNoShard, isAuxiliary: true, isWait: true } as const;

export const waitAgreementKind: StepKind<WaitAgreement> = {
  schema: ({ nodes, flag }) => ({ nodes, roles: flag }),
  describe: ({ nodes, roles }) =>
    `wait until all ${nodes.length} nodes agree about slots${roles ? ' and replicas' : ''}`,
  // Nodes that have left need not agree.
  needs: () => [],
  ...onlyWaits,
};

export const waitServingKind: StepKind<WaitServing> = {
  schema: ({ nodes }) => ({ nodes }),
  describe: () => 'wait until every master serves clients and every replica is connected',
  needs: ({ nodes }) => nodes,
  ...onlyWaits,
};

export const waitReplicaSyncKind: StepKind<WaitReplicaSync> = {
  schema: ({ node }) => ({ replica: node, master: node }),
  describe: ({ replica, master }) =>
    say`wait until ${mention(replica)} has all data of its master ${mention(master)}`,
  needs: ({ replica, master }) => [replica, master],
  ...onlyWaits,
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.replica.id ? undefined : { ...step, master };
  },
};

/** Plans the step that waits until a replica is synchronized with its master. */
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';
import { onlyWaits } from './waits.ts';

export interface WaitReplicaSync {
  readonly kind: 'wait-replica-sync';
  readonly replica: NodeRef;
  readonly master: NodeRef;
}

export const waitReplicaSyncKind: StepKind<WaitReplicaSync> = {
  schema: ({ node }) => ({ replica: node, master: node }),
  describe: ({ replica, master }) =>
    `wait until ${nameOfRef(replica)} has all data of its master ${nameOfRef(master)}`,
  needs: ({ replica, master }) => [replica, master],
  ...onlyWaits,
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.replica.id ? undefined : { ...step, master };
  },
};

/** Plans the step that makes a node a replica. */
import { nameOfNode, nodeById } from '../../cluster/topology.ts';
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

export interface Replicate {
  readonly kind: 'replicate';
  readonly node: NodeRef;
  readonly master: NodeRef;
  /** ID of its master when the plan was made; "" for none. */
  readonly formerMasterId: string;
  /** Masters that it may follow by itself meanwhile, as when its own gives up its last slot. */
  readonly passingMasterIds?: readonly string[];
  /** True for a master whose slots move away before this step. */
  readonly drainedBefore?: boolean;
}

export const replicateKind: StepKind<Replicate> = {
  describe: ({ node, master }) => `make ${nameOfRef(node)} a replica of ${nameOfRef(master)}`,
  needs: ({ node, master }) => [node, master],
  whyNot({ node, master, formerMasterId, passingMasterIds = [], drainedBefore = false }, topology) {
    const found = nodeById(topology, node.id);
    if (found === undefined) return [];
    if (
      found.masterId !== undefined &&
      ![master.id, formerMasterId, ...passingMasterIds].includes(found.masterId)
    ) {
      return [`${nameOfNode(found)} is a replica of another master now.`];
    }
    if (drainedBefore) return [];
    const used = found.masterId === undefined && (found.slotCount > 0 || (found.view?.keyCount ?? 0) > 0);
    return used ? [`${nameOfNode(found)} has slots or keys now, so it cannot become a replica.`] : [];
  },
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.node.id ? undefined : { ...step, master };
  },
};

/** Plans the step that makes a node a replica. */

import * as v from 'valibot';
import { type ClusterNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, refTo, type StepKind } from './step-kind.ts';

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

export function replicateStep(
  node: ClusterNode,
  master: ClusterNode,
  formerMasterId = node.masterId ?? '',
): Replicate {
  return { kind: 'replicate', node: refTo(node), master: refTo(master), formerMasterId };
}

export const replicateKind: StepKind<Replicate> = {
  schema: ({ node, text, texts, flag }) => ({
    node,
    master: node,
    formerMasterId: v.optional(text, ''),
    passingMasterIds: v.optional(texts),
    drainedBefore: v.optional(flag),
  }),
  describe: ({ node, master }) => say`make ${mention(node)} a replica of ${mention(master)}`,
  needs: ({ node, master }) => [node, master],
  whyNot({ node, master, formerMasterId, passingMasterIds = [], drainedBefore = false }, topology) {
    const found = nodeById(topology, node.id);
    if (found === undefined) return [];
    const moved = followsAnother(found, master.id, formerMasterId, ...passingMasterIds);
    if (moved.length > 0 || drainedBefore) return moved;
    const used = found.masterId === undefined && (found.slotCount > 0 || (found.view?.keyCount ?? 0) > 0);
    return used ? [say`${mention(found)} has slots or keys now, so it cannot become a replica.`] : [];
  },
  rights: ({ node }) => on([node], 'cluster|replicate'),
  routes: (step, topology) =>
    follows(step, topology) ? [] : [{ way: 'replicate', source: step.master, target: step.node }],
  changes: ({ node }) => [node.id],
  discards: ({ node }) => [{ by: 'overwriting', id: node.id }],
  predict: ({ node, master }, roles) => roles.setMaster(node.id, master.id),
  isDone: (step, { topology }) => follows(step, topology),
  runs: 'together',
  pacing: 'none',
  follow(step, masterNow) {
    const master = masterNow(step.master);
    return master.id === step.node.id ? undefined : { ...step, master };
  },
};

/** The steps that bring other replicas into the shard which this one takes a replica from. */
export function substitutesOf({ node, formerMasterId }: Replicate, steps: readonly Replicate[]): Replicate[] {
  return steps.filter(
    (other) =>
      other.node.id !== node.id &&
      other.master.id === formerMasterId &&
      other.formerMasterId !== '' &&
      other.drainedBefore !== true,
  );
}

function follows({ node, master }: Replicate, topology: Topology): boolean {
  return nodeById(topology, node.id)?.masterId === master.id;
}

/** A reason if the node is a replica of none of these masters. */
export function followsAnother(node: ClusterNode | undefined, ...masterIds: string[]): Text[] {
  if (node?.masterId === undefined || masterIds.includes(node.masterId)) return [];
  return [say`${mention(node)} is a replica of another master now.`];
}

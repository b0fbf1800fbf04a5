/** Plans the step that lets Sentinels promote a replica. Its servers belong to no cluster, and their IDs are run IDs. */

import * as v from 'valibot';
import { joinText, say } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, notShown, on, type StepKind } from './step-kind.ts';

/** A replica with keys that its master would overwrite. */
export interface KeptCopy {
  readonly id: string;
  readonly replicationId: string;
  readonly keyCount: number;
}

export interface SentinelFailover {
  readonly kind: 'sentinel-failover';
  readonly sentinels: readonly Address[];
  /** The name under which they watch the master. */
  readonly name: string;
  readonly master: Address;
  /** Undefined if the master does not answer. */
  readonly masterId?: string | undefined;
  /** The replicas of which one will be promoted. */
  readonly contenders: readonly NodeRef[];
  /** True if the operator has named the only contender. */
  readonly isChosen: boolean;
  /** Replicas whose replica-priority changes until the failover is done. */
  readonly reordered: readonly NodeRef[];
  /** Do not wait for the master. Writes that the replica has not received are lost. */
  readonly force: boolean;
  /** Contenders that are to be promoted with the data that they have now. */
  readonly kept?: readonly KeptCopy[] | undefined;
}

export const sentinelFailoverKind: StepKind<SentinelFailover> = {
  schema: ({ address, node, nodes, text, flag }) => ({
    sentinels: v.array(address),
    name: text,
    master: address,
    masterId: v.optional(text),
    contenders: v.pipe(v.array(node), v.nonEmpty('is empty')),
    isChosen: flag,
    reordered: nodes,
    force: flag,
    kept: v.optional(v.array(v.object({ id: text, replicationId: text, keyCount: v.number() }))),
  }),
  describe: ({ contenders, master }) =>
    say`let the Sentinels promote ${contenders.length > 1 ? 'one of ' : ''}${joinText(contenders.map(mention), ', ')} in place of ${mention(master)}`,
  needs: ({ contenders }) => contenders,
  outsiders: (step) => [...masterOf(step), ...step.contenders, ...step.reordered],
  // The step surveys the group itself.
  whyNot: none,
  rights: (step) => [
    ...(step.force ? [] : on(masterOf(step), 'client|pause', 'replicaof')),
    ...on(step.reordered, 'config|set'),
  ],
  routes: (step) => step.contenders.map((target) => ({ way: 'promote', source: masterOf(step)[0], target })),
  changes: (step) => [...masterOf(step), ...step.contenders].map(({ id }) => id),
  // Without `force` the replica gets all writes, and with it the operator accepts their loss.
  discards: none,
  predict: none,
  isDone: notShown,
  runs: 'alone',
  pacing: 'none',
};

function masterOf({ master, masterId }: SentinelFailover): NodeRef[] {
  return masterId === undefined ? [] : [{ id: masterId, address: master, busPort: 0 }];
}

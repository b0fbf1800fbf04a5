/**
 * Plans the step that makes the masters of a new cluster serve at once.
 *
 * A master that has just received slots refuses clients for its node timeout, at most 5 s; a promoted replica does
 * not. So each master starts as a replica of one of its future replicas, which owns the slots, and is then promoted.
 * Source: Redis cluster.c clusterUpdateState (rejoin_delay), seen on Redis 6.0, 7.0 and 8.0, Valkey 8.1 and 9.1.
 */

import * as v from 'valibot';
import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { keepsKeysAndRoles, leavesNoTrace } from './traits.ts';

export interface ActivateMasters {
  readonly kind: 'activate-masters';
  readonly masters: readonly Activation[];
}

export interface Activation {
  readonly node: NodeRef;
  /** Owns the slots first, and is a replica of the node afterwards. */
  readonly through: NodeRef;
}

export const activateMastersKind: StepKind<ActivateMasters> = {
  schema: ({ node }) => ({ masters: v.array(v.object({ node, through: node })) }),
  describe: ({ masters }) =>
    say`make ${joinText(
      masters.map(({ node }) => mention(node)),
      ', ',
    )} replicate the owners of their slots and take over (CLIENT PAUSE, CLUSTER FAILOVER TAKEOVER), so that they serve clients at once`,
  needs: ({ masters }) => masters.flatMap(({ node, through }) => [node, through]),
  rights: ({ masters }) =>
    masters.flatMap(({ node, through }) => [
      ...on([node, through], 'cluster|replicate'),
      ...on([node], 'cluster|failover'),
    ]),
  changes: none,
  ...leavesNoTrace,
  ...keepsKeysAndRoles,
};

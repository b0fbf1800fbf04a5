/** Plans the step that reconnects nodes whose addresses have changed, or that have forgotten each other. */

import * as v from 'valibot';
import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { carriesNoKeys, leavesNoTrace } from './traits.ts';

export interface Reconnect {
  readonly kind: 'reconnect';
  /** Members of one cluster at their present addresses. */
  readonly nodes: readonly NodeRef[];
  /** True if the cause is CLUSTER FORGET or RESET. */
  readonly forgotten?: boolean;
}

export const reconnectKind: StepKind<Reconnect> = {
  schema: ({ nodes, flag }) => ({ nodes, forgotten: v.optional(flag) }),
  describe: ({ nodes, forgotten }) =>
    say`reconnect ${joinText(nodes.map(mention), ', ')}${forgotten ? '' : ' at their new addresses'}, masters first, and wait until all are connected`,
  needs: ({ nodes }) => nodes,
  rights: ({ nodes }) => on(nodes, 'cluster|meet'),
  changes: none,
  discards: () => [{ by: 'meeting', reconnects: true }],
  predict: none,
  ...leavesNoTrace,
  ...carriesNoKeys,
};

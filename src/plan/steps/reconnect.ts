/** Plans the step that reconnects nodes whose addresses have changed, or that have forgotten each other. */
import { type NodeRef, nameOfRef, type StepKind } from './step-kind.ts';

export interface Reconnect {
  readonly kind: 'reconnect';
  /** Members of one cluster at their present addresses. */
  readonly nodes: readonly NodeRef[];
  /** True if the cause is CLUSTER FORGET or RESET. */
  readonly forgotten?: boolean;
}

export const reconnectKind: StepKind<Reconnect> = {
  describe: ({ nodes, forgotten }) =>
    `reconnect ${nodes.map(nameOfRef).join(', ')}${forgotten ? '' : ' at their new addresses'}, masters first, and wait until all are connected`,
  needs: ({ nodes }) => nodes,
  whyNot: () => [],
};

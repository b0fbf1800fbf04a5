/** Plans the step that changes one setting on several nodes, or on none. */

import * as v from 'valibot';
import { nodeById } from '../../cluster/model/topology.ts';
import { groupBy } from '../../core/collections.ts';
import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { idsOf, type NodeRef, on, type StepKind } from './step-kind.ts';
import { keepsKeysAndRoles, leavesNoTrace } from './traits.ts';

export interface SetConfig {
  readonly kind: 'set-config';
  /** Its canonical name. */
  readonly name: string;
  /** Absent for a secret, unless that is removed. */
  readonly value?: string | undefined;
  /** In the order of the changes. `old` is absent for a secret. */
  readonly targets: readonly { readonly node: NodeRef; readonly old?: string | undefined }[];
  /** The role for which the value is meant. trib 0.5 did not record it. */
  readonly only?: 'masters' | 'replicas' | undefined;
  readonly rewrite: boolean;
  /** The operator accepts that nodes refuse writes or connections. */
  readonly downtime: boolean;
}

export function shownValue(value: string | null | undefined): string {
  return value === '' ? '""' : (value ?? '(secret)');
}

const nodesOf = ({ targets }: Pick<SetConfig, 'targets'>): NodeRef[] => targets.map(({ node }) => node);

export const setConfigKind: StepKind<SetConfig> = {
  schema: ({ text, node, flag }) => ({
    name: text,
    value: v.optional(text),
    targets: v.array(v.object({ node, old: v.optional(text) })),
    only: v.optional(v.picklist(['masters', 'replicas'])),
    rewrite: flag,
    downtime: flag,
  }),
  describe({ name, value, targets: all, rewrite }) {
    const groups = [...groupBy(all, ({ old }) => old)].map(([old, targets]) => {
      const names = joinText(nodesOf({ targets }).map(mention), ', ');
      return old === undefined ? names : say`${names} (was ${shownValue(old)})`;
    });
    const follower = name === 'requirepass' ? ', with the masterauth of the default user' : '';
    return say`set ${name} to ${shownValue(value)} on ${joinText(groups, ' and ')}${follower}${rewrite ? ', and save it' : ''}`;
  },
  needs: nodesOf,
  rights: (step) => on(nodesOf(step), 'config|set', ...(step.rewrite ? ['config|rewrite'] : [])),
  changes: (step) => idsOf(nodesOf(step)),
  ...leavesNoTrace,
  ...keepsKeysAndRoles,
  whyNot: ({ targets, only }, topology) =>
    targets.flatMap(({ node }) => {
      const role = nodeById(topology, node.id)?.role;
      const fits = only === undefined || role === undefined || only === `${role}s`;
      return fits ? [] : say`${mention(node)} is a ${role} now, but the value is for ${only}.`;
    }),
  runs: 'alone',
};

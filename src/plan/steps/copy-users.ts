/** Plans the step that gives all nodes the ACL users of one. It names the users, and reads their rules when it runs. */

import * as v from 'valibot';
import { listOf } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, type StepKind } from './step-kind.ts';
import { keepsKeysAndRoles, leavesNoTrace } from './traits.ts';

export interface NameChanges {
  readonly add: readonly string[];
  readonly replace: readonly string[];
  readonly remove: readonly string[];
}

export interface UserChanges extends NameChanges {
  readonly node: NodeRef;
  readonly roles?: NameChanges | undefined;
  /** The file in which the node saves its users. Beside an aclfile, the configuration file has the masterauth that fits them. */
  readonly save: 'aclfile' | 'config' | 'both' | 'none';
}

export interface CopyUsers {
  readonly kind: 'copy-users';
  readonly source: NodeRef;
  /** Every node, the source too, in the order of the changes. */
  readonly targets: readonly UserChanges[];
}

export const savedFiles = {
  aclfile: ['aclfile'],
  config: ['config'],
  both: ['aclfile', 'config'],
  none: [],
} as const;

function byNoun(target: UserChanges): (readonly ['role' | 'user', NameChanges])[] {
  return [...(target.roles ? [['role', target.roles] as const] : []), ['user', target]];
}

export function commandsFor(target: UserChanges): string[] {
  return [
    ...byNoun(target).flatMap(([noun, { add, replace, remove }]) => [
      ...(add.length + replace.length + remove.length > 0 ? [`acl|set${noun}`] : []),
      // A rollback deletes what was added.
      ...(add.length + remove.length > 0 ? [`acl|del${noun}`] : []),
    ]),
    ...savedFiles[target.save].map((file) => (file === 'aclfile' ? 'acl|save' : 'config|rewrite')),
  ];
}

/** "add user app; save" */
export function describeChanges(target: UserChanges): string {
  const texts = byNoun(target).flatMap(([noun, names]) =>
    (['add', 'replace', 'remove'] as const)
      .filter((verb) => names[verb].length > 0)
      .map((verb) => `${verb} ${listOf(noun, names[verb])}`),
  );
  return [...texts, ...(target.save === 'none' ? [] : ['save'])].join('; ') || 'no change';
}

export const copyUsersKind: StepKind<CopyUsers> = {
  schema: ({ node, texts }) => ({
    source: node,
    targets: v.array(
      v.object({
        node,
        add: texts,
        replace: texts,
        remove: texts,
        roles: v.optional(v.object({ add: texts, replace: texts, remove: texts })),
        save: v.picklist(['aclfile', 'config', 'both', 'none']),
      }),
    ),
  }),
  describe: ({ source }) => say`copy the ACL users of ${mention(source)} to the other nodes`,
  needs: ({ targets }) => targets.map(({ node }) => node),
  rights: ({ targets }) => targets.flatMap((target) => on([target.node], ...commandsFor(target))),
  changes: ({ targets }) => targets.map(({ node }) => node.id),
  ...leavesNoTrace,
  ...keepsKeysAndRoles,
  runs: 'alone',
};

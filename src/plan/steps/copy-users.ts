/** Plans the step that gives all nodes the ACL users of one. It names the users, and reads their rules when it runs. */
import * as v from 'valibot';
import { listOf } from '../../core/counted.ts';
import { type NodeRef, nameOfRef, on, type StepKind } from './step-kind.ts';
import { keepsKeysAndRoles, leavesNoTrace } from './traits.ts';

export interface UserChanges {
  readonly node: NodeRef;
  readonly add: readonly string[];
  readonly replace: readonly string[];
  readonly remove: readonly string[];
  /** The file in which the node saves its users. Beside an aclfile, the configuration file has the masterauth that fits them. */
  readonly save: 'aclfile' | 'config' | 'both' | 'none';
}

export interface CopyUsers {
  readonly kind: 'copy-users';
  readonly source: NodeRef;
  /** Every node, the source too, in the order of the changes. */
  readonly targets: readonly UserChanges[];
}

const aclSave = ['ACL', 'SAVE'];
const rewrite = ['CONFIG', 'REWRITE'];
export const saveCommands = { aclfile: [aclSave], config: [rewrite], both: [aclSave, rewrite], none: [] };

export function commandsFor({ add, replace, remove, save }: UserChanges): string[] {
  return [
    ...(add.length + replace.length + remove.length > 0 ? ['acl|setuser'] : []),
    // A rollback deletes the users that were added.
    ...(add.length + remove.length > 0 ? ['acl|deluser'] : []),
    ...saveCommands[save].map((command) => command.join('|').toLowerCase()),
  ];
}

/** "add user app; save" */
export function describeChanges(target: UserChanges): string {
  const verbs = (['add', 'replace', 'remove'] as const).filter((verb) => target[verb].length > 0);
  const texts = verbs.map((verb) => `${verb} ${listOf('user', target[verb])}`);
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
        save: v.picklist(['aclfile', 'config', 'both', 'none']),
      }),
    ),
  }),
  describe: ({ source }) => `copy the ACL users of ${nameOfRef(source)} to the other nodes`,
  needs: ({ targets }) => targets.map(({ node }) => node),
  rights: ({ targets }) => targets.flatMap((target) => on([target.node], ...commandsFor(target))),
  changes: ({ targets }) => targets.map(({ node }) => node.id),
  ...leavesNoTrace,
  ...keepsKeysAndRoles,
  runs: 'alone',
};

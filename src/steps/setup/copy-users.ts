/** Copies ACL users by the hashes of their passwords. One ACL SETUSER replaces a user, completely or not at all. */
import type { Command } from '../../client/command.ts';
import { copiedRules, type Setup, userDifference } from '../../cluster/settings/setup.ts';
import type { Context } from '../../context/context.ts';
import { type CopyUsers, savedFiles } from '../../plan/steps/copy-users.ts';
import {
  type Rules,
  replacingRoleRules,
  replacingRules,
  withoutLacking,
} from '../../protocol/text/acl-rules.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { askSetup, partsForUsers } from '../../survey/setups.ts';
import { type Change, changeAllOrNone, saveAll } from './all-or-none.ts';

export async function copyUsers(step: CopyUsers, context: Context): Promise<'done'> {
  const source = await askSetup(context.pool, step.source, partsForUsers);
  const targets = await Promise.all(
    step.targets.map(async (target) => ({
      ...target,
      setup: await askSetup(context.pool, target.node, partsForUsers),
    })),
  );
  const changes = [
    // A server refuses a user whose role it lacks, and does not delete a role that a user has.
    ...targets.flatMap(({ setup, roles }) =>
      roleCopies(roles ? [...roles.add, ...roles.replace] : [], source, setup),
    ),
    ...targets.flatMap(({ setup, add, replace }) =>
      changesOf(
        [...add, ...replace].filter((name) => source.users.has(name)),
        source,
        setup,
        context,
      ),
    ),
    // Last, because it closes the connections of these users.
    ...targets.flatMap(({ setup, remove }) => changesOf(remove, source, setup, context)),
    ...targets.flatMap(({ setup, roles }) => roleChanges(roles?.remove ?? [], source, setup)),
  ];
  const saves = targets.flatMap(({ node, save }) => savedFiles[save].map((file) => ({ node, file })));
  if (await changeAllOrNone(changes, context)) await saveAll(saves, context);
  return 'done';
}

/** On a node that has lost its users, trib works as the default user until its own exists. */
export function changesOf(
  names: readonly string[],
  source: Setup,
  target: Setup,
  { options: { credentials } }: Context,
): Change[] {
  const commandFor = (name: string, rules: Rules | undefined): Command =>
    rules === undefined
      ? ['ACL', 'DELUSER', name]
      : ['ACL', 'SETUSER', name, ...replacingRules(rules, versionOf(target.info))];
  const own = credentials?.username ?? 'default';
  const rankOf = (name: string): number => (name === 'default' ? 2 : Number(name !== own));
  return names
    .filter((name) => userDifference(name, source, target).length > 0)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((name) => ({
      node: target.node,
      command: commandFor(name, source.users.get(name) && copiedRules(name, source, target)),
      undo: [commandFor(name, target.users.get(name))],
      logsIn: name === 'default' && own !== name,
    }));
}

/** Leaves out the roles that the source no longer has. */
export function roleCopies(names: readonly string[], source: Setup, target: Setup): Change[] {
  return roleChanges(
    names.filter((name) => source.roles.has(name)),
    source,
    target,
  );
}

function roleChanges(names: readonly string[], source: Setup, target: Setup): Change[] {
  const commandFor = (name: string, { roles, categories }: Setup): Command => {
    const rules = roles.get(name);
    return rules === undefined
      ? ['ACL', 'DELROLE', name]
      : ['ACL', 'SETROLE', name, ...replacingRoleRules(withoutLacking(rules, categories, target.categories))];
  };
  return names
    .filter((name) => userDifference(name, source, target, 'roles').length > 0)
    .map((name) => ({
      node: target.node,
      command: commandFor(name, source),
      undo: [commandFor(name, target)],
    }));
}

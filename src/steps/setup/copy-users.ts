/** Copies ACL users by the hashes of their passwords. One ACL SETUSER replaces a user, completely or not at all. */
import type { Command } from '../../client/command.ts';
import { type Setup, userDifference } from '../../cluster/setup.ts';
import type { Context } from '../../context/context.ts';
import type { CopyUsers } from '../../plan/steps/copy-users.ts';
import { replacingRules } from '../../protocol/text/acl-rules.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { askSetup, partsForUsers } from '../../survey/setups.ts';
import { type Change, changeAllOrNone, saveAll } from './all-or-none.ts';

const aclSave = ['ACL', 'SAVE'];
const rewrite = ['CONFIG', 'REWRITE'];
const saveCommands = { aclfile: [aclSave], config: [rewrite], both: [aclSave, rewrite], none: [] };

export async function copyUsers(step: CopyUsers, context: Context): Promise<'done'> {
  const source = await askSetup(context.pool, step.source, partsForUsers);
  const targets = await Promise.all(
    step.targets.map(async (target) => ({
      ...target,
      setup: await askSetup(context.pool, target.node, partsForUsers),
    })),
  );
  const changes = [
    ...targets.flatMap(({ setup, add, replace }) =>
      changesOf(
        [...add, ...replace].filter((name) => source.users.has(name)),
        source,
        setup,
      ),
    ),
    // Last, because it closes the connections of these users.
    ...targets.flatMap(({ setup, remove }) => changesOf(remove, source, setup)),
  ];
  const saves = targets.flatMap(({ node, save }) => saveCommands[save].map((command) => ({ node, command })));
  if (await changeAllOrNone(changes, context)) await saveAll(saves, context);
  return 'done';
}

function changesOf(names: readonly string[], source: Setup, target: Setup): Change[] {
  const asOn = ({ users }: Setup, name: string): Command => {
    const rules = users.get(name);
    if (rules === undefined) return ['ACL', 'DELUSER', name];
    return ['ACL', 'SETUSER', name, ...replacingRules(rules, versionOf(target.info))];
  };
  return names
    .filter((name) => userDifference(name, source, target).length > 0)
    .map((name) => ({ node: target.node, command: asOn(source, name), undo: [asOn(target, name)] }));
}

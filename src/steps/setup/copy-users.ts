/** Copies ACL users by the hashes of their passwords. One ACL SETUSER replaces a user, completely or not at all. */
import type { Command } from '../../client/command.ts';
import { copiedRules, type Setup, userDifference } from '../../cluster/setup.ts';
import type { Context } from '../../context/context.ts';
import { type CopyUsers, saveCommands } from '../../plan/steps/copy-users.ts';
import { type Rules, replacingRules } from '../../protocol/text/acl-rules.ts';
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
  ];
  const saves = targets.flatMap(({ node, save }) => saveCommands[save].map((command) => ({ node, command })));
  if (await changeAllOrNone(changes, context)) await saveAll(saves, context);
  return 'done';
}

/** On a node that has lost its users, trib works as the default user until its own exists. */
export function changesOf(
  names: readonly string[],
  source: Setup,
  target: Setup,
  { credentials }: Context,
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

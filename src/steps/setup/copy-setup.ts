/** Gives a new node the users and settings of a member, and saves them where that is safe. */

import { asFailure } from '../../client/command.ts';
import { type Setup, settingOf } from '../../cluster/settings/setup.ts';
import type { Context } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import { warning } from '../../events/events.ts';
import type { CopySetup } from '../../plan/steps/copy-setup.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { canRewrite, whyNoRewrite } from '../../protocol/text/server-bugs.ts';
import { askRewrite } from '../../survey/rewrite-risk.ts';
import { askSetup, partsForJoiningNode } from '../../survey/setups.ts';
import { changeAllOrNone, saveAll } from './all-or-none.ts';
import { changesOf, roleCopies } from './copy-users.ts';
import { changeOf } from './set-config.ts';

export async function copySetup(step: CopySetup, context: Context): Promise<'done'> {
  const [source, target] = await Promise.all([
    askSetup(context.pool, step.source, partsForJoiningNode),
    askSetup(context.pool, step.target, partsForJoiningNode),
  ]);
  const usersOf = (isDefault: boolean) => step.users.filter((name) => (name === 'default') === isDefault);
  // trib needs its own user before the node has a password, and requirepass replaces the passwords of the default user.
  const changes = [
    ...roleCopies(step.roles ?? [], source, target),
    ...changesOf(usersOf(false), source, target, context),
    ...step.settings.map((name) => changeOf(target, name, source.settings.get(name)?.value)),
    ...changesOf(usersOf(true), source, target, context),
  ];
  const name = nameOfRef(step.target);
  if (!(await changeAllOrNone(changes, context)))
    throw new TribError(
      'failed',
      say`${mention(name)} has not accepted the users and settings of ${mention(step.source)}.`,
      {
        node: name,
        hint: 'Set what it has refused by hand, in a form that it accepts.',
      },
    );
  const unsaved = await save(step, target, context).catch((error: unknown) => asFailure(error).message);
  if (unsaved !== undefined)
    context.emit(
      warning(
        unavoidable(
          'unsaved-setup',
          say`Add the copied users and settings to the configuration of ${mention(name)}, or it forgets them at a restart. ${unsaved}`,
        ),
      ),
    );
  return 'done';
}

/** Returns why the node has not saved everything. */
async function save({ hadUsers }: CopySetup, target: Setup, context: Context): Promise<Text | undefined> {
  const { node, info } = target;
  if (settingOf(target, 'aclfile')) await saveAll([{ node, file: 'aclfile' }], context);
  if (!canRewrite(info)) return `${whyNoRewrite(info) ?? 'It has no configuration file'}.`;
  const risk = (await askRewrite(context.pool.at(node)))?.risk;
  if (risk !== undefined && (risk.outcome === 'warning' || hadUsers))
    return say`${risk.message} If it has no such lines, run CONFIG REWRITE on it.`;
  await saveAll([{ node, file: 'config' }], context);
  return undefined;
}

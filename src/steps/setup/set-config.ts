/** Changes one setting on all nodes of the step, or on none. Files are written only after every node has accepted it. */

import { type Command, ifFailed } from '../../client/command.ts';
import { namesOf } from '../../cluster/model/topology.ts';
import { type Setup, settingOf } from '../../cluster/settings/setup.ts';
import type { Context } from '../../context/context.ts';
import { groupBy } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { type SetConfig, shownValue } from '../../plan/steps/set-config.ts';
import { rulesAbout } from '../../protocol/text/acl-rules.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { canonicalValue, isSecretSetting, numberIn } from '../../protocol/text/directives.ts';
import { canRewrite } from '../../protocol/text/server-bugs.ts';
import { askSetup, partsForSetting, passwordRule } from '../../survey/setups.ts';
import { type Change, changeAllOrNone, type Save, saveAll, undoAll } from './all-or-none.ts';

export async function setConfig(step: SetConfig, context: Context): Promise<'done'> {
  const { name, targets, value = context.options.secretValue } = step;
  if (value === undefined)
    throw new TribError('usage', `The plan does not contain ${name}; pass it as secretValue.`);
  const setups = await Promise.all(
    targets.map(({ node }) => askSetup(context.pool, node, partsForSetting(name))),
  );
  const changes: Change[] = [];
  let overtaken: Setup | undefined;
  for (const [index, setup] of setups.entries()) {
    const old = targets[index]?.old;
    if (name === 'requirepass') changes.push(...passwordChanges(setup, value));
    else if (old === undefined || old === settingOf(setup, name)) changes.push(changeOf(setup, name, value));
    else if (await hasValue(setup, name, value, context))
      changes.push({ ...changeOf(setup, name, value), undo: [setCommand(setup, name, old)], isMade: true });
    else overtaken = setup;
  }
  if (overtaken !== undefined) {
    const reason = say`${name} of ${mention(overtaken.node)} was set to ${shownValue(settingOf(overtaken, name))} since the plan was made. Make a new plan.`;
    await undoAll(
      changes.filter(({ isMade }) => isMade),
      overtaken.node,
      reason,
      context,
    );
  } else if (!(await changeAllOrNone(changes, context))) {
    const ahead = setups.filter((setup) => settingOf(setup, name) === value).map(({ node }) => node);
    if (isSecretSetting(name) && ahead.length > 0)
      context.emit(
        warning(say`The new ${name} stays on ${namesOf(ahead)}, where it was set before this run.`),
      );
  } else {
    await warnOfOtherNumbers(setups, name, value, context);
    await saveAll(step.rewrite ? setups.flatMap((setup) => savesOf(setup, name)) : [], context);
  }
  return 'done';
}

/** Servers limit some numbers without an error. */
async function warnOfOtherNumbers(
  setups: readonly Setup[],
  name: string,
  value: string,
  { pool, emit }: Context,
): Promise<void> {
  if (isSecretSetting(name) || Number.isNaN(numberIn(value))) return;
  const answers = await Promise.all(
    setups.map(async (setup) => {
      const reply = await pool.at(setup.node).call(getCommand(setup, name)).catch(ifFailed(null));
      return Array.isArray(reply) ? { node: setup.node, stored: String(reply[1]) } : [];
    }),
  );
  for (const [stored, some] of groupBy(answers.flat(), (answer) => answer.stored))
    if (numberIn(stored) !== numberIn(value))
      emit(warning(say`${namesOf(some.map(({ node }) => node))} stored ${stored} instead of ${value}.`));
}

function getCommand({ settings }: Setup, name: string): Command {
  return ['CONFIG', 'GET', settings.get(name)?.name ?? name];
}

/** Without `value`: restores the present one. */
function setCommand({ settings }: Setup, name: string, value?: string | Buffer): Command {
  const own = settings.get(name);
  return ['CONFIG', 'SET', own?.name ?? name, value ?? own?.value ?? ''];
}

export function changeOf(setup: Setup, name: string, value: string | Buffer | undefined): Change {
  return {
    node: setup.node,
    command: setCommand(setup, name, value),
    undo: [setCommand(setup, name)],
    startsAppendOnlyFile: name === 'appendonly',
  };
}

/**
 * Tells the work of an earlier run from the change of somebody else. Only the server knows how it rewords, completes or
 * limits a value, so in doubt it gets the value, and at once its present one again.
 */
async function hasValue(setup: Setup, name: string, value: string, { pool }: Context): Promise<boolean> {
  const present = settingOf(setup, name) ?? '';
  if (canonicalValue(name, present) === canonicalValue(name, value)) return true;
  // Even for a moment, these could evict keys.
  if (name === 'maxmemory' || name === 'maxmemory-policy') return present === value.toLowerCase();
  const commands = [setCommand(setup, name, value), getCommand(setup, name), setCommand(setup, name)];
  const [, reply] = await pool.at(setup.node).callAllOrFail(commands, { repeatable: true });
  return Array.isArray(reply) && String(reply[1]) === present;
}

/** Open links stay logged in. Masters get masterauth too, which they need after a failover. */
function passwordChanges(setup: Setup, password: string): Change[] {
  const own = changeOf(setup, 'requirepass', password);
  const login = ['', 'default'].includes(setup.login.user) ? [changeOf(setup, 'masterauth', password)] : [];
  const present = rulesAbout('passwords', setup.users.get('default') ?? []);
  if (present.join() === passwordRule(setup.settings.get('requirepass')?.value)) return [own, ...login];
  // ACL rules have set the passwords. The old requirepass would not restore them, and an empty one would open the node.
  const reset = ['ACL', 'SETUSER', 'default', 'resetpass'];
  const undo = [...reset, ...present];
  return [
    { node: setup.node, command: [...reset, passwordRule(password)], undo: [undo] },
    { ...own, undo: [...own.undo, undo] },
    ...login,
  ];
}

/** At a start, the default user of an aclfile overrides requirepass. */
function savesOf(setup: Setup, name: string): Save[] {
  const { node, info } = setup;
  return [
    ...(canRewrite(info) ? [{ node, file: 'config' } as const] : []),
    ...(name === 'requirepass' && settingOf(setup, 'aclfile') ? [{ node, file: 'aclfile' } as const] : []),
  ];
}

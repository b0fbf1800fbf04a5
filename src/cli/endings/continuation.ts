/** Words the commands that continue an operation which has ended early. Pure. */

import { commandLine, inMessage } from '../../core/advice.ts';
import { SOURCE_PASSWORD } from '../../core/password-variables.ts';
import { pathOperand } from '../../core/shell-words.ts';
import type { Session } from '../session.ts';

/**
 * Applies the plan again, from its file or from the saved plans; finished steps are skipped. `withoutFile` is
 * "fix" if the plan could not be saved.
 */
export function commandToContinue(
  seeds: string,
  planFile: string | undefined,
  flags: readonly string[],
  withoutFile: 'resume' | 'fix' = 'resume',
): string {
  return planFile === undefined
    ? commandLine`trib ${withoutFile} ${seeds} --yes ${flags}`
    : commandLine`trib apply ${pathOperand(planFile)} --yes ${flags}`;
}

/** `aim`: "To continue" */
export function howLines(aim: string, command: string | undefined, session: Session): string[] {
  return command === undefined ? [] : [`${withPasswords(aim, session)}:\n  ${inMessage(command)}`];
}

/**
 * Adds "set VARIABLE and run" to the aim if the run has used passwords, because advised commands omit them.
 */
export function withPasswords(aim: string, session: Session): string {
  const passwords = [
    ...(session.sides.cluster.password === undefined ? [] : ['REDISCLI_AUTH']),
    ...(session.sides.source?.password === undefined ? [] : [SOURCE_PASSWORD]),
  ];
  return passwords.length === 0 ? aim : `${aim}, set ${passwords.join(' and ')} and run`;
}

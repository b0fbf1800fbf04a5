/** Words the commands that continue an operation which has ended early. Pure. */

import { advice } from '../../core/advice.ts';
import { SOURCE_PASSWORD } from '../../core/password-variables.ts';
import { type AdvisedCommand, say, type Text, withDetails } from '../../core/text.ts';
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
): AdvisedCommand {
  return planFile === undefined
    ? advice`trib ${withoutFile} ${seeds} --yes ${flags}`
    : advice`trib apply ${planFile} --yes ${flags}`;
}

/** `aim`: "To continue" */
export function howLines(aim: Text, command: AdvisedCommand | undefined, session: Session): Text[] {
  return command === undefined ? [] : [withDetails(say`${withPasswords(aim, session)}:`, [command])];
}

/**
 * Adds "set VARIABLE and run" to the aim if passwords were typed for the run, because advised commands omit them.
 */
export function withPasswords(aim: Text, session: Session): Text {
  const passwords = [
    ...(session.sides.cluster.password === 'typed' ? ['REDISCLI_AUTH'] : []),
    ...(session.sides.source?.password === 'typed' ? [SOURCE_PASSWORD] : []),
  ];
  return passwords.length === 0 ? aim : say`${aim}, set ${passwords.join(' and ')} and run`;
}

/** Error texts for commands that the ACL denies. Source: Redis acl.c getAclErrorMessage. */
import type { Command } from '../../commands/table/table.ts';
import type { Denial } from './selector.ts';

const inExec: Readonly<Record<Denial['reason'], string>> = {
  command: 'no permission to execute the command or subcommand',
  key: 'no permission to touch the specified keys',
  channel: 'no permission to access one of the channels used as arguments',
};

const inScript: Readonly<Record<Denial['reason'], string>> = {
  command: "can't run this command or subcommand",
  key: "can't access at least one of the keys mentioned in the command arguments",
  channel: "can't publish to the channel mentioned in the command",
};

/** The text for a client, with its code. */
export function refusalText(denial: Denial, command: Command, userName: string, isNewer: boolean): string {
  if (isNewer) return `NOPERM ${newerText(denial, command, userName)}`;
  if (denial.reason === 'command')
    return `NOPERM this user has no permissions to run the '${command.fullName}' command`;
  return `NOPERM this user has no permissions to access one of the ${denial.reason}s used as arguments`;
}

/** The text for a queued command that EXEC refuses, with its code. */
export function refusalInExecText({ reason }: Denial): string {
  return (
    'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. ' +
    `This command is no longer allowed for the following reason: ${inExec[reason]}`
  );
}

/** The text for a script, without a code. */
export function refusalInScriptText(
  denial: Denial,
  command: Command,
  userName: string,
  isNewer: boolean,
): string {
  return isNewer
    ? `ACL failure in script: ${newerText(denial, command, userName)}`
    : `The user executing the script ${inScript[denial.reason]}`;
}

function newerText({ reason }: Denial, command: Command, userName: string): string {
  return reason === 'command'
    ? `User ${userName} has no permissions to run the '${command.fullName}' command`
    : `No permissions to access a ${reason}`;
}

/** Finds for the flags of a command the names that `trib --cluster` has for them. Pure. */
import { clusterCommands, clusterOptions, clusterPrefix, commonOptions } from './redis-cli-table.ts';

/** The option of redis-cli that stands for a flag of this command, if there is one. */
export function optionFor(command: string, flag: string): string | undefined {
  const option = clusterCommands[command]?.options.find((one) => clusterOptions[one]?.flag === flag);
  return option && `${clusterPrefix}${option}`;
}

/** True if `trib --cluster` takes a flag of this command, by its own name or as an option of redis-cli. */
export function takesFlag(command: string, flag: string): boolean {
  return commonOptions[`--${flag}`]?.flag === flag || optionFor(command, flag) !== undefined;
}

/** Loads oclif's description of all commands, for help and completion. */
import { Config } from '@oclif/core/config';

/** `root` is the folder of this package. */
export function loadConfig(root: string): Promise<Config> {
  // Without these, oclif looks up the user, and throws for an unknown user ID. Their values do not matter to trib.
  process.env['HOME'] ||= root;
  process.env['SHELL'] ||= 'sh';
  return Config.load({ root, userPlugins: false });
}

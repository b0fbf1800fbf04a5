/** Configures oclif: to run a command, or to describe all of them. `root` is the folder of this package. */
import { Config, Plugin } from '@oclif/core/config';
import type { Logger, Options } from '@oclif/core/interfaces';
import { setLogger } from '@oclif/core/logger';

const ignore = (): void => {};

/** With DEBUG=* in the environment, oclif's own logger would print the command line, and so a password. */
const logger: Logger = {
  namespace: 'trib',
  child: () => logger,
  trace: ignore,
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
};

function prepareOclif(root: string): void {
  setLogger({ root, logger });
  // Without it, oclif looks up the user, and throws for an unknown user ID. Its value does not matter to trib.
  process.env['SHELL'] ||= 'sh';
}

/**
 * The options of `Command.run()`. Its only plugin has no commands, because running one does not need the description
 * of all, which takes 15 ms to load.
 */
export async function commandOptions(root: string): Promise<Options> {
  prepareOclif(root);
  const pjson = { name: 'trib', version: '', oclif: {} };
  const plugin = new Plugin({ root, pjson, isRoot: true, ignoreManifest: true });
  await plugin.load();
  return { root, plugins: new Map([[plugin.name, plugin]]) };
}

/** Loads the description of all commands from oclif.manifest.json, for help and completion. */
export function loadConfig(root: string): Promise<Config> {
  prepareOclif(root);
  return Config.load({ root, userPlugins: false });
}

/** Finds the folders of the user, by the XDG Base Directory Specification. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { unlessSystemError } from './expected-errors.ts';

const defaults = { XDG_STATE_HOME: '.local/state', XDG_CONFIG_HOME: '.config' };

/** Undefined for a user without a home folder. */
export function folderOfTrib(variable: keyof typeof defaults, env = process.env): string | undefined {
  const given = env[variable];
  if (given) return join(given, 'trib');
  const home = homeFolder();
  return home && join(home, defaults[variable], 'trib');
}

export function homeFolder(): string | undefined {
  // It fails if HOME is not set, and the user ID is not in the password file.
  return unlessSystemError(homedir) || undefined;
}

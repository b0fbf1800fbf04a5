/** What is known about the shell into which the operator pastes advised commands. */

export const isWindows = process.platform === 'win32';

/** PowerShell reads a bare @name as a variable. It sets this one on other systems too. */
export function mayBePowerShell(): boolean {
  return isWindows || process.env['PSModulePath'] !== undefined;
}

/** The words before a command line that the system's shell is to run. */
export const shellWords: readonly string[] = isWindows ? ['cmd', '/c'] : ['sh', '-c'];

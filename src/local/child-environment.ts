/** Chooses the environment of the nodes and other processes that trib starts. */
import { passwordVariables } from '../core/password-variables.ts';

export function childEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const withheld: readonly string[] = passwordVariables;
  return Object.fromEntries(Object.entries(env).filter(([name]) => !withheld.includes(name)));
}

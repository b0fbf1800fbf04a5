/** Chooses the environment of the nodes and other processes that trib starts. */
import { passwordVariables } from '../core/password-variables.ts';

/**
 * Node.js 20 parses all root certificates at its start if this is set, which takes longer than the rest of its start. A
 * node does not use them: it trusts only the authorities of its configuration.
 */
const EXTRA_AUTHORITIES = 'NODE_EXTRA_CA_CERTS';

const withheld = [...passwordVariables, EXTRA_AUTHORITIES];

export function childEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !withheld.includes(name)));
}

/** Reads the environment variables of redis-cli and valkey-cli that trib supports. Flags take precedence. */
import { nodePasswordVariables, passwordVariables, SOURCE_PASSWORD } from '../core/password-variables.ts';

const approvals = ['VALKEYCLI_CLUSTER_YES', 'REDISCLI_CLUSTER_YES'] as const;

/** The password for the nodes, if any. */
export function passwordOf(env: NodeJS.ProcessEnv): string | undefined {
  return nodePasswordVariables.map((name) => env[name]).find((value) => value !== undefined && value !== '');
}

/** The password for the source of an import, if any. */
export function sourcePasswordOf(env: NodeJS.ProcessEnv): string | undefined {
  return env[SOURCE_PASSWORD] || undefined;
}

/** Passwords to remove from messages. */
export function secretsOf(env: NodeJS.ProcessEnv): string[] {
  return passwordVariables.flatMap((name) => env[name] ?? []);
}

/** True if the environment skips confirmation. */
export function approvesAll(env: NodeJS.ProcessEnv): boolean {
  return approvals.some((name) => env[name] === '1');
}

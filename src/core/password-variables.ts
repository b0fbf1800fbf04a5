/** Names the environment variables that hold passwords. trib reads them and hides them from its child processes. */

/** The password of the nodes, as in valkey-cli and redis-cli. The first variable that is set wins. */
export const nodePasswordVariables = ['VALKEYCLI_AUTH', 'REDISCLI_AUTH'] as const;
/** The password of the server outside the cluster from which `trib import` copies keys. */
export const SOURCE_PASSWORD = 'TRIB_FROM_AUTH';

export const passwordVariables: readonly string[] = [...nodePasswordVariables, SOURCE_PASSWORD];

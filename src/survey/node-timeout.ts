/** Queries the node timeout of a node. */
import type { NodeClient } from '../client/node-client.ts';

const defaultMs = 15_000;

/** Returns the default of the servers if CONFIG is denied. Throws a TribError. */
export async function askNodeTimeoutMs(client: NodeClient): Promise<number> {
  const [reply] = await client.pipeline([['CONFIG', 'GET', 'cluster-node-timeout']], { repeatable: true });
  const setting = Array.isArray(reply) ? Number(reply[1]) : Number.NaN;
  return Number.isFinite(setting) ? setting : defaultMs;
}

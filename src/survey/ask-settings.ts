/** Queries settings of a server. The caller must not keep or show those that are secrets. */
import { ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';

/** Leaves out settings that the server lacks; undefined if it denies CONFIG. Throws a TribError. */
export async function askSettings(
  client: NodeClient,
  names: readonly string[],
): Promise<ReadonlyMap<string, string> | undefined> {
  // Servers before 7.0 accept only one name at a time.
  const replies = await client.pipeline(
    names.map((name) => ['CONFIG', 'GET', name]),
    { repeatable: true },
  );
  if (replies.every((reply) => reply instanceof ReplyError)) return undefined;
  return new Map(
    replies.flatMap((reply) =>
      Array.isArray(reply) && reply.length > 0 ? [[String(reply[0]), String(reply[1])] as const] : [],
    ),
  );
}

const defaultNodeTimeoutMs = 15_000;

/** Returns the default of the servers if CONFIG is denied. Throws a TribError. */
export async function askNodeTimeoutMs(client: NodeClient): Promise<number> {
  const name = 'cluster-node-timeout';
  return Number((await askSettings(client, [name]))?.get(name) ?? defaultNodeTimeoutMs);
}

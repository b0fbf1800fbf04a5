/**
 * Finds the databases of a node. Valkey 9 can have several in a cluster (`cluster-databases`), but COUNTKEYSINSLOT,
 * GETKEYSINSLOT, DBSIZE and SCAN only see the selected one: code that counts, lists or moves keys must visit each.
 */

import { type Command, ifThrown, type Reply, ReplyError, refusal } from '../client/command.ts';
import { NoSuchDatabase } from '../client/login.ts';
import type { NodeClient } from '../client/node-client.ts';
import { isWaitedFor } from '../client/waiting.ts';
import { filterAsync } from '../core/collections.ts';
import { infoDatabases, parseInfo } from '../protocol/text/info.ts';

/** Command that lists databases with keys; `databasesIn` parses the reply. */
export const keyspaceCommand: Command = ['INFO', 'keyspace'];

export function databasesIn(reply: Reply | undefined): number[] {
  return infoDatabases(parseInfo(String(reply ?? ''))).map(({ database }) => database);
}

/** Databases that hold keys, ascending. Throws a TribError. */
export async function databasesOf(client: NodeClient): Promise<number[]> {
  // A server that is loading answers INFO with the keys that it has so far, but refuses PING.
  const ping = ['PING'];
  const [pong, keyspace] = await client.pipeline([ping, keyspaceCommand], { repeatable: true });
  if (keyspace instanceof ReplyError) throw refusal(client.address, keyspaceCommand, keyspace);
  if (isWaitedFor(pong)) throw refusal(client.address, ping, pong);
  return databasesIn(keyspace);
}

/** Those of the given databases that the node lacks. Throws a TribError if it does not answer. */
export function lackingDatabases(client: NodeClient, databases: readonly number[]): Promise<number[]> {
  return filterAsync(databases, (database) => {
    const connecting = client.in(database).connect();
    return connecting.then(() => false, ifThrown(NoSuchDatabase, true));
  });
}

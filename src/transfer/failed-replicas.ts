/**
 * Valkey 8 and newer refuse SETSLOT until each connected replica has acknowledged it. The connection of a replica whose machine
 * has failed lasts for repl-timeout, a minute by default. A replica that still lives connects again after it was closed.
 */
import { ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { parseClients } from '../protocol/text/client-list.ts';
import { askNodeTimeoutMs } from '../survey/ask-settings.ts';
import { fetchNodes, ownLineOf } from '../survey/cluster-nodes.ts';

/** A replica that works acknowledges each second. */
const silentSeconds = 2;
const longestWaitMs = 30_000;

/**
 * Closes the silent connections of replicas, if the cluster has marked as many as failed. Returns how long after the
 * first refusal that can still happen: 0 if none is silent, or the user may not. Throws a TribError.
 */
export async function dropFailedReplicas(master: NodeClient): Promise<number> {
  const [[list], lines, nodeTimeoutMs] = await Promise.all([
    master.pipeline([['CLIENT', 'LIST', 'TYPE', 'slave']], { repeatable: true }),
    fetchNodes(master),
    askNodeTimeoutMs(master),
  ]);
  const silent = parseClients(String(list)).filter(
    ({ command, idleSeconds }) => command === 'replconf' && idleSeconds >= silentSeconds,
  );
  const failed = lines.filter(
    ({ masterId, flags }) => masterId === ownLineOf(lines)?.id && flags.includes('fail'),
  );
  if (silent.length === 0) return 0;
  if (silent.length > failed.length) return Math.min(longestWaitMs, 2 * nodeTimeoutMs);
  const replies = await master.pipeline(
    silent.map(({ id }) => ['CLIENT', 'KILL', 'ID', id]),
    { repeatable: true },
  );
  return replies.some((reply) => reply instanceof ReplyError) ? 0 : 2 * longestWaitMs;
}

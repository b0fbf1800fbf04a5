/**
 * Valkey 8 and newer refuse SETSLOT until each connected replica has acknowledged it. The connection of a replica whose machine
 * has failed lasts for repl-timeout, a minute by default. A replica that still lives connects again after it was closed.
 */
import { ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { parseInfo, replicaLinks } from '../protocol/text/info.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import { askNodeTimeoutMs } from '../survey/ask-settings.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';

/** A replica that works acknowledges each second. */
const silentSeconds = 2;
const longestWaitMs = 30_000;

/**
 * Closes the silent connections of replicas, if the cluster has marked as many as failed. Returns how long after the
 * first refusal that can still happen: 0 if none is silent, or the user may not. `seen`: kept between calls. Throws a TribError.
 */
export async function dropFailedReplicas(master: NodeClient, seen: Map<string, number>): Promise<number> {
  const [[list, info], lines, nodeTimeoutMs] = await Promise.all([
    master.pipeline(
      [
        ['CLIENT', 'LIST', 'TYPE', 'slave'],
        ['INFO', 'replication'],
      ],
      { repeatable: true },
    ),
    fetchNodes(master),
    askNodeTimeoutMs(master),
  ]);
  // Valkey resets the idle time when it writes to a connection, so only its count of commands shows the silence.
  const secondsSilent = ({ id, commandCount, ageSeconds, idleSeconds }: ListedClient): number =>
    commandCount === undefined
      ? idleSeconds
      : ageSeconds - seen.getOrInsertComputed(`${id} ${commandCount}`, () => ageSeconds);
  // INFO shows it at once, but not which connection is whose.
  const links = replicaLinks(parseInfo(String(info)));
  const areAllSilent =
    links.length > 0 && links.every((link) => Number(/,lag=(\d+)/.exec(link)?.[1]) > silentSeconds);
  const silent = parseClients(String(list)).filter(
    (client) => client.command === 'replconf' && (areAllSilent || secondsSilent(client) >= silentSeconds),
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

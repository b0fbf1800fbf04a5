/**
 * Reads the replication stream of a server from its backlog, without a snapshot.
 *
 * It acknowledges offset 0, which keeps the link alive but never satisfies WAIT. It announces no version, because
 * Valkey would then wait for it in CLUSTER SETSLOT. Source: Redis replication.c syncCommand, replconfCommand.
 */

import type { Socket } from 'node:net';
import type { Clock } from '../core/clock.ts';
import { growing, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { RequestParser } from '../protocol/resp/request-parser.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { isInvalidPsync, versionOf } from '../protocol/text/server-replies.ts';
import {
  type Command,
  ConnectionLost,
  encodeCommands,
  ReplyError,
  refusal,
  withoutArguments,
} from './command.ts';
import type { NodeClient } from './node-client.ts';
import { SocketReader } from './socket-reader.ts';
import { isWaitedFor } from './waiting.ts';

const capabilities = ['REPLCONF', 'capa', 'eof', 'capa', 'psync2'];
const handshakeMs = 3000;
/** A master sends PING every 10 s by default. */
const silenceMs = 60_000;
const acknowledgeEveryMs = 1000;

/** The reply of a server that denies replication; undefined if it allows it. Starts no synchronization. */
export async function whyNoStream(client: NodeClient, info: InfoFields): Promise<string | undefined> {
  // Before 7.0, an invalid offset starts a full synchronization, but a master rejects FAILOVER before that.
  const probe = ['PSYNC', '?', 'trib-probe', ...(versionOf(info).major < 7 ? ['FAILOVER'] : [])];
  const replies = await client.pipeline([probe, capabilities], { repeatable: true });
  const isDenial = (reply: unknown): reply is ReplyError =>
    reply instanceof ReplyError && !isInvalidPsync(reply.message);
  const denial = replies.find(isDenial);
  return denial && withoutArguments(denial);
}

/** A master has no backlog before its first replica. Requests an empty snapshot, and leaves when there is one. */
export async function createBacklog(client: NodeClient, clock: Clock): Promise<void> {
  const socket = await takeOver(client.lane(1), [
    ['REPLCONF', 'rdb-only', 1],
    ['REPLCONF', 'rdb-filter-only', ''],
  ]);
  socket.on('error', () => {}).write(encodeCommands([['PSYNC', '?', -1]]));
  const hasBacklog = async (): Promise<boolean> =>
    String(await client.pipeline([['INFO', 'replication']])).includes('repl_backlog_active:1');
  const polling = { clock, timeoutMs: handshakeMs, pauseMs: growing(2, 100) };
  const isActive = await poll(hasBacklog, polling).finally(() => socket.destroy());
  const node = formatAddress(client.address);
  if (!isActive) throw new ConnectionLost(say`${mention(node)} did not accept PSYNC.`, { node });
}

export interface StreamRequest {
  /** The replication ID, and the offset of the last byte that is not wanted. */
  readonly id: string;
  readonly offset: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** `id`: the replication ID under which the stream continues. May throw. */
  readonly onStart: (id: string) => void;
  /** `args` are latin1; `offset` is that of the last byte of the command. */
  readonly onCommand: (args: readonly string[], offset: number) => void;
}

/** Takes over the connection of `client`. Ends by throwing a TribError. */
export function readStream(client: NodeClient, request: StreamRequest): Promise<never> {
  // Waits only briefly: another node may have the stream.
  return client.untilServed(() => followStream(client, request), handshakeMs);
}

async function followStream(client: NodeClient, request: StreamRequest): Promise<never> {
  const { id, offset, clock, signal } = request;
  const reader = new SocketReader(client.address, await takeOver(client, []), {
    clock,
    silenceMs,
    signal,
    isEndless: true,
  });
  const acknowledging = clock.every(acknowledgeEveryMs, () => reader.send(['REPLCONF', 'ACK', 0]));
  const node = formatAddress(client.address);
  try {
    reader.send(['PSYNC', id, offset + 1]);
    const reply = (await reader.line()).trim();
    const cause = new ReplyError(reply.slice(1));
    const { message } = cause;
    if (isWaitedFor(cause)) throw refusal(client.address, ['PSYNC'], cause);
    if (!reply.startsWith('+CONTINUE'))
      throw new ConnectionLost(say`${mention(node)} replied to PSYNC: ${message}`, { node });
    request.onStart(reply.split(' ')[1] ?? id);
    const parser = new RequestParser();
    parser.fromMaster = true;
    parser.maxBulkBytes = Number.POSITIVE_INFINITY;
    while (parser.error === undefined) {
      parser.feed(await reader.next());
      for (let args = parser.next(); args !== undefined && !signal.aborted; args = parser.next())
        request.onCommand(args, offset + parser.consumedBytes);
    }
    throw new ConnectionLost(say`The replication stream of ${mention(node)} is malformed: ${parser.error}.`, {
      node,
    });
  } finally {
    acknowledging.cancel();
    reader.close();
  }
}

/** Older servers reject some options, which does no harm. */
async function takeOver(client: NodeClient, options: readonly Command[]): Promise<Socket> {
  const connection = await client.connect(handshakeMs);
  const commands = [['CLIENT', 'SETNAME', 'trib-sync'], capabilities, ...options];
  await client.sendOn(connection, commands, handshakeMs, handshakeMs);
  return connection.detach();
}

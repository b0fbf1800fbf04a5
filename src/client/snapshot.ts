/**
 * Downloads the data set of a node as an RDB file: connects like a replica and receives a consistent snapshot as a
 * stream.
 * Source: Redis replication.c syncCommand, redis-cli.c getRDB.
 */

import { within } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { outcomeIgnored } from '../core/expected-errors.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { DataProgress, stoppedAfterMs } from '../protocol/text/data-progress.ts';
import { savingWork } from '../protocol/text/data-work.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import { isAccessDenied, lacksMasterLink, vectorSetCapability } from '../protocol/text/server-replies.ts';
import { type Command, ifFailed, NotNow, ReplyError, SaveStopped } from './command.ts';
import type { Connection } from './connection.ts';
import type { NodeClient } from './node-client.ts';
import { type ReaderOptions, SocketReader } from './socket-reader.ts';
import { isWaitedFor } from './waiting.ts';

export interface Snapshot extends Disposable {
  /** Size of the file. Undefined if the node streams it and does not know the size in advance. */
  readonly sizeBytes: number | undefined;
  /** The contents of the file. Throws a TribError if it is incomplete. */
  readonly pieces: AsyncGenerator<Buffer, void>;
  /** Ends the transfer. Always call this, even if all pieces were read. */
  close(): void;
}

const MARK_BYTES = 40;
const lookEveryMs = 5000;

/**
 * Request only the RDB file, not the writes after it, and allow an end mark in place of a size. Valkey writes the
 * format of the announced version, and aborts at a value that this format lacks; the highest possible version gets the
 * server's own format. Older servers reject unknown options, which does no harm.
 */
const preparations: readonly Command[] = [
  ['REPLCONF', 'version', '255.255.255'],
  ['REPLCONF', 'rdb-only', 1],
  ['REPLCONF', 'capa', 'eof', 'capa', vectorSetCapability],
];

/**
 * Takes over the connection of `client`. Resolves when the transfer begins. The snapshot is never older than the call.
 * Throws a TribError.
 */
export function readSnapshot(client: NodeClient, options: ReaderOptions): Promise<Snapshot> {
  return client.untilServed(() => requestSnapshot(client, options));
}

async function requestSnapshot(client: NodeClient, options: ReaderOptions): Promise<Snapshot> {
  const connection = await client.connect();
  for (const command of preparations) await client.sendOn(connection, [command], options.silenceMs);
  const refuseStopped = watchSaves(client.address, options);
  await untilNoSave(client, connection, refuseStopped, options);
  const reader = new SocketReader(client.address, connection.detach(), options);
  try {
    reader.send(['SYNC']);
    const header = await headerOf(reader, client, refuseStopped, options);
    const mark = new RegExp(`^\\$EOF:(.{${MARK_BYTES}})`).exec(header)?.[1];
    const size = /^\$(\d{1,15})\r?$/.exec(header)?.[1];
    const close = (): void => reader.close();
    const ending = { close, [Symbol.dispose]: close };
    if (mark !== undefined) return { sizeBytes: undefined, pieces: untilMark(reader, mark), ...ending };
    if (size !== undefined)
      return { sizeBytes: Number(size), pieces: untilSize(reader, Number(size)), ...ending };
    throw snapshotError(client.address, header);
  } catch (error) {
    reader.close();
    throw error;
  }
}

/** A server that is saving a file for another client would answer SYNC with that file, which lacks later writes. */
async function untilNoSave(
  client: NodeClient,
  connection: Connection,
  refuseStopped: RefuseStopped,
  { clock, silenceMs, signal }: ReaderOptions,
): Promise<void> {
  const isIdle = async ({ count }: Attempt): Promise<boolean> => {
    // The time that a save may take depends on other sections.
    const question = count === 1 ? ['INFO', 'persistence'] : ['INFO'];
    const info = parseInfo(String((await client.sendOn(connection, [question], silenceMs))[0]));
    if (count > 1) refuseStopped(info);
    return info.get('rdb_bgsave_in_progress') !== '1';
  };
  await poll(isIdle, { clock, signal, pauseMs: growing(5, 200) });
}

/**
 * A server keeps the connection alive with newlines while it prepares the snapshot, even if its child process
 * hangs.
 */
async function headerOf(
  reader: SocketReader,
  client: NodeClient,
  refuseStopped: RefuseStopped,
  { clock }: ReaderOptions,
): Promise<string> {
  const reading = reader.line();
  const hasEnded = outcomeIgnored(reading).then(() => true);
  while ((await within(clock, lookEveryMs, hasEnded)) === undefined)
    refuseStopped(await client.info('default').catch(ifFailed(new Map())));
  return reading;
}

/** Takes the INFO of a server. Throws a TribError if its save or rewrite has not advanced for too long. */
type RefuseStopped = (info: InfoFields) => void;

function watchSaves(address: Address, { clock, silenceMs }: ReaderOptions): RefuseStopped {
  const progress = new DataProgress();
  let sinceMs = clock.monotonicMs();
  return (info) => {
    const nowMs = clock.monotonicMs();
    progress.see(savingWork(info), nowMs);
    if (progress.phase === undefined) sinceMs = nowMs;
    const fromMs = Math.max(sinceMs, progress.advancedMs + progress.allowanceMs);
    if (nowMs - fromMs > Math.max(silenceMs, stoppedAfterMs)) throw new SaveStopped(address);
  };
}

/** Hosted services deny, rename or remove SYNC, each with an error of its own. */
const withoutSync =
  "If a hosted service denies SYNC, use the provider's snapshots, or copy the keys to another cluster with trib sync --once.";

function snapshotError(address: Address, header: string): TribError {
  const cause = new ReplyError(header.replace(/^-/, '').trim());
  const node = formatAddress(address);
  const message = say`${mention(node)} did not send a snapshot: ${cause.message}`;
  if (isAccessDenied(cause.message))
    return new TribError('auth', message, {
      node,
      hint: `The user needs the commands SYNC and REPLCONF. ${withoutSync}`,
    });
  const willPass = lacksMasterLink(cause.message) || isWaitedFor(cause);
  return willPass
    ? new NotNow(message, { node, cause })
    : new TribError('failed', message, { node, hint: withoutSync });
}

async function* untilSize(reader: SocketReader, sizeBytes: number): AsyncGenerator<Buffer, void> {
  try {
    for (let left = sizeBytes; left > 0;) {
      const piece = (await reader.next()).subarray(0, left);
      left -= piece.length;
      yield piece;
    }
  } finally {
    reader.close();
  }
}

/** Always holds back the last bytes, because they may be the mark, which can be split over several pieces. */
async function* untilMark(reader: SocketReader, mark: string): AsyncGenerator<Buffer, void> {
  let held: Buffer = Buffer.alloc(0);
  try {
    for (;;) {
      const piece = await reader.next();
      if (lengthBeforeNewlines(piece) < MARK_BYTES) held = Buffer.concat([held, piece]);
      else {
        if (held.length > 0) yield held;
        held = piece;
      }
      const end = lengthBeforeNewlines(held) - MARK_BYTES;
      if (end < 0) continue;
      if (end > 0) yield held.subarray(0, end);
      held = Buffer.from(held.subarray(end));
      if (held.latin1Slice(0, MARK_BYTES) === mark) return;
    }
  } finally {
    reader.close();
  }
}

/** Before Redis 7.0.6, newlines that keep the link alive can follow the mark (redis#11296). */
function lengthBeforeNewlines(bytes: Buffer): number {
  return bytes.findLastIndex((byte) => byte !== 0x0a) + 1;
}

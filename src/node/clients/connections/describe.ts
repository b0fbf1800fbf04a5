/** Formats a client for CLIENT LIST, CLIENT INFO and the log. Source: networking.c catClientInfoString. */
import type { CommandTable } from '../../commands/table/table.ts';
import type { Since } from '../../config/releases.ts';
import type { Client } from '../client.ts';

export function flagsOf(session: Client): string {
  let flags = '';
  if (session.monitor) flags += 'O';
  else if (session.kind === 'replica') flags += 'S';
  if (session.kind === 'master') flags += 'M';
  if (session.kind === 'pubsub') flags += 'P';
  if (session.queue !== undefined) flags += 'x';
  if (session.blocked) flags += 'b';
  if (session.tracking?.on) flags += 't';
  if (session.tracking?.redirectBroken) flags += 'R';
  if (session.tracking?.mode === 'bcast') flags += 'B';
  if (session.watchBroken) flags += 'd';
  if (session.address.startsWith('/')) flags += 'U';
  if (session.readonly) flags += 'r';
  if (session.noEvict) flags += 'e';
  if (session.noTouch) flags += 'T';
  if (session.importSource) flags += 'I';
  return flags === '' ? 'N' : flags;
}

/** The capabilities of CLIENT CAPA as letters. */
export const capabilitiesOf = ({ takesRedirects }: Client): string => (takesRedirects ? 'r' : '');

/** "id=3 addr=127.0.0.1:50000 ...", without a line break. `commands` leaves out fields that the release lacks. */
export function describeClient(
  session: Client,
  nowMs: number,
  commands?: Pick<CommandTable, 'answersAs'>,
): string {
  const seconds = (sinceMs: number): number => Math.max(0, Math.trunc((nowMs - sinceMs) / 1000));
  const since = (release: Since, field: string): string[] =>
    commands?.answersAs(release) === false ? [] : [field];
  return [
    `id=${session.id}`,
    `addr=${session.address}`,
    `laddr=${session.localAddress}`,
    'fd=-1',
    `name=${session.name}`,
    `age=${seconds(session.createdAtMs)}`,
    `idle=${seconds(session.lastInteractionMs)}`,
    `flags=${flagsOf(session)}`,
    ...since('valkey-8.1.0', `capa=${capabilitiesOf(session)}`),
    `db=${session.db.index}`,
    `sub=${session.subscriptions?.channel.size ?? 0}`,
    `psub=${session.subscriptions?.pattern.size ?? 0}`,
    `ssub=${session.subscriptions?.shard.size ?? 0}`,
    `multi=${session.queue === undefined ? -1 : session.queue.length}`,
    ...since('7.4.0,valkey-8.0.0', `watch=${session.watchCount}`),
    `qbuf=${session.queryBytes}`,
    'qbuf-free=0',
    'argv-mem=0',
    `multi-mem=${session.queuedBytes}`,
    'rbs=0',
    'rbp=0',
    'obl=0',
    `oll=${session.pendingBytes > 0 ? 1 : 0}`,
    `omem=${session.pendingBytes}`,
    `tot-mem=${session.memoryBytes}`,
    `events=${session.pendingBytes > 0 ? 'rw' : 'r'}`,
    `cmd=${session.lastCommand?.fullName ?? 'NULL'}`,
    `user=${session.user.name}`,
    `redir=${session.tracking?.on ? session.tracking.redirect : -1}`,
    `resp=${session.resp}`,
    ...since('7.2.0', `lib-name=${session.libraryName} lib-ver=${session.libraryVersion}`),
    ...since(
      'valkey-8.0.0',
      `tot-net-in=${session.receivedBytes} tot-net-out=${session.sentBytes} tot-cmds=${session.commandCount}`,
    ),
  ].join(' ');
}

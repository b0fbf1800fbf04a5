/**
 * Finds the jobs that blocked clients take at the moment when the sync writes their queue. Tracking reports no such pop
 * before Redis 7.2 (blocked.c serveClientsBlockedOnListKey), and never a read of a consumer group.
 */

import { ifFailed, type Reply } from '../../client/command.ts';
import { orWithFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText } from '../../core/text.ts';
import type { QueueLevel } from '../../protocol/rdb/fingerprint.ts';
import { parseClients } from '../../protocol/text/client-list.ts';
import { infoNumber, parseInfo } from '../../protocol/text/info.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { OthersWrote, othersWrote } from './losses.ts';
import { blockingConsumers } from './write-counts.ts';

/** A key as the sync has left it. */
export interface Queue extends KeyName {
  readonly type: QueueLevel['type'];
  /** Undefined if the target does not tell. */
  readonly level: string | undefined;
  readonly expireAtMs: number;
}

const maxExamples = 3;

/** The key follows these words. */
export const askLevel = { list: ['LLEN'], zset: ['ZCARD'], stream: ['XINFO', 'GROUPS'] } as const;

/** For the reply to `askLevel`; undefined for an error. */
export function levelIn(reply: Reply | undefined): string | undefined {
  if (typeof reply === 'number') return String(reply);
  if (!Array.isArray(reply)) return undefined;
  const lastIdOf = (group: Reply): string => {
    const fields = Array.isArray(group) ? group.map(String) : [];
    return fields[fields.lastIndexOf('last-delivered-id') + 1] ?? '';
  };
  return reply.map(lastIdOf).sort().join();
}

/** Leaves out the queues that still have their level. Reads no values. Throws a TribError. */
export async function compareLevels(target: DataSet, queues: readonly Queue[]) {
  const changed: Queue[] = [];
  const unknown: Queue[] = [];
  for (const [type, command] of Object.entries(askLevel)) {
    const some = queues.filter((queue) => queue.type === type);
    const answers = await target.askEach(some, command);
    for (const [index, queue] of some.entries()) {
      const level = levelIn(answers[index]?.replies[0]);
      if (level === undefined || queue.level === undefined) unknown.push(queue);
      else if (level !== queue.level) changed.push(queue);
    }
  }
  return { changed, unknown };
}

export function jobsTaken(queues: readonly KeyName[]): OthersWrote {
  const heading = `A worker there has taken jobs from ${counted(queues.length, 'key')} that trib had just written:`;
  return new OthersWrote(
    joinText([othersWrote, heading, ...keyLines(queues.map(nameOfKey))]),
    orWithFlag(
      'These jobs came from the source, so they may run twice. Stop the workers on the target. To copy the keys again, add --replace-target.',
      '--replace-target',
    ),
  );
}

/** Only a warning, since no server tells for which keys a client waits. Throws a TribError. */
export async function workersWarning({ pool, shards }: DataSet): Promise<string | undefined> {
  const workers: string[] = [];
  let unlisted = 0;
  const asking = shards.map(async (shard) => {
    const client = pool.at(shard);
    const [info] = await client.pipeline([['INFO', 'clients']]);
    const blocked = infoNumber(parseInfo(String(info)), 'blocked_clients');
    if (blocked === 0) return;
    const list = await client.call(['CLIENT', 'LIST']).catch(ifFailed(undefined));
    if (list === undefined) unlisted += blocked ?? 0;
    for (const { isBlocked, command, address } of parseClients(String(list ?? '')))
      if (isBlocked && blockingConsumers.test(command))
        workers.push(`${command.toUpperCase()} from ${address}`);
  });
  await Promise.all(asking);
  if (workers.length + unlisted === 0) return undefined;
  const details = workers.sort().slice(0, maxExamples);
  if (workers.length > maxExamples) details.push(`${workers.length - maxExamples} more`);
  if (unlisted > 0) details.push('CLIENT LIST is denied');
  return `The target has ${counted(workers.length + unlisted, 'blocked client')} (${details.join(', ')}). A worker that waits for a key of this sync takes jobs that the source still has, and the sync then stops. Start such workers only after the cutover.`;
}

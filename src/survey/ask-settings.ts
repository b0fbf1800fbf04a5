/** Queries settings of a server. The caller must not keep or show those that are secrets. */
import { type Command, type Reply, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type ReplicaQuota, replicaQuota } from '../cluster/checks/refused-writes.ts';
import { defaultNodeTimeoutMs } from '../cluster/outages/election.ts';
import { fieldsOf } from '../protocol/text/fields.ts';
import { maxReplyBytes, replyLimitSetting } from '../protocol/text/request-limit.ts';

/** One command per setting: servers before 7.0 accept only one name at a time. */
export function configGets(names: readonly string[]): Command[] {
  return names.map((name) => ['CONFIG', 'GET', name]);
}

/** Leaves out settings that the server lacks; undefined if it denies CONFIG. */
export function settingsOf(
  replies: readonly Reply[],
  encoding?: BufferEncoding,
): Map<string, string> | undefined {
  if (replies.every((reply) => reply instanceof ReplyError)) return undefined;
  return fieldsOf(replies.filter(Array.isArray).flat(), encoding);
}

/** Like `settingsOf`. Throws a TribError. */
export async function askSettings(
  client: NodeClient,
  names: readonly string[],
): Promise<ReadonlyMap<string, string> | undefined> {
  return settingsOf(await client.pipeline(configGets(names), { repeatable: true }));
}

/** Returns the default of the servers if CONFIG is denied. Throws a TribError. */
export async function askNodeTimeoutMs(client: NodeClient): Promise<number> {
  const name = 'cluster-node-timeout';
  return Number((await askSettings(client, [name]))?.get(name) ?? defaultNodeTimeoutMs);
}

/** See `maxReplyBytes`. Throws a TribError. */
export async function askMaxReplyBytes(client: NodeClient): Promise<number> {
  return maxReplyBytes(await askSettings(client, [replyLimitSetting]));
}

/** How many replicas a master requires for a write, and how many it has. Throws a TribError. */
export async function askReplicaQuota(client: NodeClient): Promise<ReplicaQuota> {
  const [info, settings] = await Promise.all([
    client.info('replication'),
    askSettings(client, ['min-replicas-to-write']),
  ]);
  return replicaQuota(info, settings);
}

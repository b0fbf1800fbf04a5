/**
 * Queries one node for values that change every second. Requests only the necessary sections of INFO, which takes a
 * server about half the time of a full INFO.
 */
import type { Command } from '../../../client/command.ts';
import type { Peer } from '../../../client/peer.ts';
import type { ClientPool } from '../../../client/pool.ts';
import { messageOf } from '../../../core/errors.ts';
import { type InfoFields, infoKeyCount, infoNumber, parseInfo } from '../../../protocol/text/info.ts';
import { hasTrait } from '../../../protocol/text/releases.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import { replicationIn } from '../../../survey/ask-node.ts';
import type { DataSize, NoPulse, Pulse } from './sample.ts';

const pulseSections = ['stats', 'replication'];
const sizeSections = ['keyspace', 'memory'];

/** Reply timeout of a node. */
export const answerMs = 2000;

/** `view`: from the last survey. */
export interface Asked extends Peer {
  readonly view: Parameters<typeof versionFrom>[0] | undefined;
}

interface NodeAnswer {
  readonly pulse: Pulse | NoPulse;
  readonly size: DataSize | undefined;
}

/** Never throws: a node that does not answer is a valid result. */
export async function askNode(pool: ClientPool, node: Asked, withSize: boolean): Promise<NodeAnswer> {
  const { clock } = pool;
  const client = pool.at(node);
  const sections = withSize ? [...pulseSections, ...sizeSections] : pulseSections;
  const questions: readonly Command[] =
    node.view !== undefined && hasTrait(versionFrom(node.view), 'info-sections')
      ? [['INFO', ...sections]]
      : sections.map((section) => ['INFO', section]);
  try {
    const texts = await client.callAllOrFail(questions, { timeoutMs: answerMs });
    const fields = parseInfo(texts.join('\n'));
    return { pulse: pulseOf(fields, clock.monotonicMs()), size: withSize ? sizeOf(fields) : undefined };
  } catch (error) {
    return { pulse: { atMs: clock.monotonicMs(), reason: messageOf(error) }, size: undefined };
  }
}

function pulseOf(info: InfoFields, atMs: number): Pulse {
  const { source, syncing, offset } = replicationIn(info);
  const isMaster = info.get('role') === 'master';
  const whileUnlinked = syncing ? 'syncing' : 'down';
  const link = info.get('master_link_status') === 'up' ? 'up' : whileUnlinked;
  return {
    atMs,
    role: isMaster ? 'master' : 'replica',
    master: source,
    link: isMaster ? undefined : link,
    offset,
    commands: infoNumber(info, 'total_commands_processed'),
    opsPerSecond: infoNumber(info, 'instantaneous_ops_per_sec'),
    // A server keeps the connection of a MIGRATE for 10 s.
    migrates: (infoNumber(info, 'migrate_cached_sockets') ?? 0) > 0,
  };
}

function sizeOf(info: InfoFields): DataSize {
  return {
    keys: infoKeyCount(info),
    memoryBytes: infoNumber(info, 'used_memory'),
    maxMemoryBytes: infoNumber(info, 'maxmemory'),
  };
}

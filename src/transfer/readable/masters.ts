/** Finds the serialization formats that the masters of a cluster accept, by version. */

import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { say, type Text } from '../../core/text.ts';
import { LAST_SHARED_VERSION, REDIS_8_VERSION, VALKEY_RDB_VERSION } from '../../protocol/rdb/version.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { isNewerThanKnown, rdbVersionOf } from '../../protocol/text/releases.ts';
import { brandedVersion, serverHas, versionOf } from '../../protocol/text/server-replies.ts';
import { askWrittenVersion } from './format.ts';

export interface ServerFormat<Node = Peer> {
  readonly node: Node;
  /** "127.0.0.1:7000 (Redis 7.0.15)" */
  readonly name: Text;
  /** Newest payload version that RESTORE accepts. */
  readonly payloadVersion: number;
  readonly convertsFormats: boolean;
}

/** Throws a TribError. */
export async function formatsOf<Node extends Peer>(
  pool: ClientPool,
  nodes: readonly Node[],
): Promise<ServerFormat<Node>[]> {
  const formats = await Promise.all(
    nodes.map(async (node) => {
      const info = await pool.at(node).info('server');
      return {
        node,
        name: say`${mention(node.address)} (${brandedVersion(info)})`,
        payloadVersion: await askNewestVersion(pool.at(node), info),
        convertsFormats: serverHas(info, 'converts-formats'),
      };
    }),
  );
  const shareValkeyFormat = formats.every(({ payloadVersion }) => payloadVersion >= VALKEY_RDB_VERSION);
  return shareValkeyFormat ? formats : formats.map(inRedisFamily);
}

async function askNewestVersion(client: NodeClient, info: InfoFields): Promise<number> {
  if (serverHas(info, 'converts-formats')) {
    // With times to live for hash fields it reads all formats, although its version is one of an older Redis.
    const reply = await client.callOrFail(['COMMAND', 'INFO', 'hexpire'], { repeatable: true });
    if (Array.isArray(reply) && Array.isArray(reply[0])) return VALKEY_RDB_VERSION;
  }
  const version = versionOf(info);
  // A server that is newer than the table of releases reads at least the last format in it.
  const written = isNewerThanKnown(version) ? await askWrittenVersion(client, info) : undefined;
  return written ?? rdbVersionOf(version);
}

/** Versions can only be compared within a family. */
function inRedisFamily<Node>(format: ServerFormat<Node>): ServerFormat<Node> {
  if (format.payloadVersion < VALKEY_RDB_VERSION) return format;
  return { ...format, payloadVersion: format.convertsFormats ? REDIS_8_VERSION : LAST_SHARED_VERSION };
}

/** Newest version that all masters accept: slots may move to any of them during a restore. */
export function commonPayloadVersion(formats: readonly ServerFormat[]): number {
  return Math.min(...formats.map(({ payloadVersion }) => payloadVersion));
}

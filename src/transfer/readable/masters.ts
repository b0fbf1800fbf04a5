/** Finds the serialization formats that the masters of a cluster accept, by version. */
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { LAST_SHARED_VERSION, REDIS_8_VERSION, VALKEY_RDB_VERSION } from '../../protocol/rdb/version.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { isNewerThanKnown, rdbVersionOf } from '../../protocol/text/releases.ts';
import { brandedVersion, isBundledNode, versionOf } from '../../protocol/text/server-replies.ts';
import { askWrittenVersion } from './format.ts';

export interface ServerFormat {
  readonly node: Peer;
  /** "127.0.0.1:7000 (Redis 7.0.15)" */
  readonly name: string;
  /** Newest payload version that RESTORE accepts. */
  readonly payloadVersion: number;
  readonly isBundled: boolean;
}

/** Throws a TribError. */
export async function formatsOf(pool: ClientPool, nodes: readonly Peer[]): Promise<ServerFormat[]> {
  const formats = await Promise.all(
    nodes.map(async (node) => {
      const info = await pool.at(node).info('server');
      const payloadVersion = (await readsAllFormats(pool, node, info))
        ? VALKEY_RDB_VERSION
        : await ownVersion(pool, node, info);
      return {
        node,
        name: `${formatAddress(node.address)} (${brandedVersion(info)})`,
        payloadVersion,
        isBundled: isBundledNode(info),
      };
    }),
  );
  const shareValkeyFormat = formats.every(({ payloadVersion }) => payloadVersion >= VALKEY_RDB_VERSION);
  return shareValkeyFormat ? formats : formats.map(inRedisFamily);
}

/** A server that is newer than the table of releases reads at least the last format in it. */
async function ownVersion(pool: ClientPool, node: Peer, info: InfoFields): Promise<number> {
  const version = versionOf(info);
  const written = isNewerThanKnown(version) ? await askWrittenVersion(pool.at(node), info) : undefined;
  return written ?? rdbVersionOf(version);
}

/** Versions can only be compared within a family. */
function inRedisFamily(format: ServerFormat): ServerFormat {
  if (format.payloadVersion < VALKEY_RDB_VERSION) return format;
  return { ...format, payloadVersion: format.isBundled ? REDIS_8_VERSION : LAST_SHARED_VERSION };
}

/** True for a bundled node that supports hash fields with a time to live. Its version is one of an older Redis. */
async function readsAllFormats(pool: ClientPool, node: Peer, info: InfoFields): Promise<boolean> {
  if (!isBundledNode(info)) return false;
  const reply = await pool.at(node).callOrFail(['COMMAND', 'INFO', 'hexpire'], { repeatable: true });
  return Array.isArray(reply) && Array.isArray(reply[0]);
}

/** Newest version that all masters accept: slots may move to any of them during a restore. */
export function commonPayloadVersion(formats: readonly ServerFormat[]): number {
  return Math.min(...formats.map(({ payloadVersion }) => payloadVersion));
}

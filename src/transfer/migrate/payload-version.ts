/**
 * Checks whether a server can read DUMP payloads of another one, as MIGRATE sends them, without writing a key. The
 * test payload has the version in question and an invalid type: the server refuses it because of its version, or else
 * because of its type.
 */
import { type Command, type Reply, ReplyError, refusal } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { Crc64 } from '../../protocol/rdb/crc64.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import { MODULE_VALUE } from '../../protocol/rdb/objects.ts';
import {
  isVersionOfBundledNode,
  RDB_VERSION_WRITTEN,
  readsRdbVersion,
  versionOfFormat,
} from '../../protocol/rdb/version.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { isNewerThanKnown, rdbVersionOf } from '../../protocol/text/releases.ts';
import {
  isBundledNode,
  isNoFunction,
  isUnreadablePayload,
  isUnreadableVersion,
  versionOf,
} from '../../protocol/text/server-replies.ts';

const noType = 0xff;

/** A command whose error shows whether the server reads the version of `payload`. `key` must not exist there. */
export function versionQuestion(key: Buffer, payload: Buffer): Command {
  return ['RESTORE', key, 0, probeOf(versionIn(payload))];
}

export function versionIn(payload: Buffer): number {
  return payload.readUInt16LE(payload.length - DUMP_FOOTER_BYTES);
}

function probeOf(version: number): Buffer {
  const probe = Buffer.alloc(1 + DUMP_FOOTER_BYTES, noType);
  probe.writeUInt16LE(version, 1);
  const crc = new Crc64().update(probe, 0, 3);
  probe.writeInt32LE(crc.low | 0, 3);
  probe.writeInt32LE(crc.high | 0, 7);
  return probe;
}

/**
 * The version of a server's payloads. FUNCTION DUMP shows it without a key; the table of releases stands in if that
 * is denied or missing. Undefined if the server is also newer than the table.
 */
export async function askWrittenVersion(client: NodeClient, info: InfoFields): Promise<number | undefined> {
  if (isBundledNode(info)) return RDB_VERSION_WRITTEN;
  const [payload] = await client.pipeline([['FUNCTION', 'DUMP']], { repeatable: true });
  if (Buffer.isBuffer(payload) && payload.length >= DUMP_FOOTER_BYTES) return versionIn(payload);
  return isNewerThanKnown(versionOf(info)) ? undefined : rdbVersionOf(versionOf(info));
}

/** Like `versionQuestion`, but needs no slot: also for a replica and a node that has not joined yet. */
export async function askReadsVersion(
  client: NodeClient,
  info: InfoFields,
  version: number,
): Promise<boolean> {
  if (isBundledNode(info)) return isVersionOfBundledNode(version);
  const own = (await askWrittenVersion(client, info)) ?? rdbVersionOf(versionOf(info));
  if (readsRdbVersion(own, version)) return true;
  // Valkey accepts other versions with "rdb-version-check relaxed".
  const [reply] = await client.pipeline([['FUNCTION', 'RESTORE', probeOf(version)]], { repeatable: true });
  return reply instanceof ReplyError && isNoFunction(reply.message);
}

/**
 * The payloads that MIGRATE may send for a key with this DUMP payload; only their version matters. For hashes whose
 * fields expire, bundled nodes choose the format that the target reads.
 */
export function possiblePayloads(payload: Buffer, isFromBundledNode: boolean): readonly Buffer[] {
  if (!isFromBundledNode) return [payload];
  const footer = payload.subarray(payload.length - DUMP_FOOTER_BYTES);
  // Vector sets only have one format.
  if (footer.readUInt16LE(0) < versionOfFormat.redis || payload[0] === MODULE_VALUE) return [payload];
  return Object.values(versionOfFormat).map((version) => {
    const other = Buffer.from(footer);
    other.writeUInt16LE(version, 0);
    return other;
  });
}

/** Interprets the reply to `versionQuestion`. Throws a TribError if it is inconclusive. */
export function readsVersion(client: NodeClient, reply: Reply | undefined): boolean {
  if (reply instanceof ReplyError && isUnreadableVersion(reply.message)) return false;
  if (reply instanceof ReplyError && isUnreadablePayload(reply.message)) return true;
  const error =
    reply instanceof ReplyError ? reply : new ReplyError('ERR it accepted a payload without a valid type');
  throw refusal(client.address, ['RESTORE'], error);
}

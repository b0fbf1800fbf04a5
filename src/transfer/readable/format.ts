/** Decides whether a server reads the payloads of another, for every command that carries keys. Writes nothing. */
import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { minBy } from '../../core/collections.ts';
import { Crc64 } from '../../protocol/rdb/crc64.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import {
  isVersionOfBundledNode,
  LAST_SHARED_VERSION,
  RDB_VERSION_WRITTEN,
  readsRdbVersion,
} from '../../protocol/rdb/version.ts';
import { type InfoFields, infoDatabases } from '../../protocol/text/info.ts';
import { isNewerThanKnown, rdbVersionOf } from '../../protocol/text/releases.ts';
import { brandedVersion, isNoFunction, serverHas, versionOf } from '../../protocol/text/server-replies.ts';
import { askSizes, sampleDatabase } from '../../survey/key-samples.ts';

const noType = 0xff;
/** The smallest of these is dumped, so that no large key blocks its server. */
const sampledKeys = 20;

/** Undefined if the format of the source is unknown. Throws a TribError. */
export async function readsFormatOf(source: NodeClient, target: NodeClient): Promise<boolean | undefined> {
  const [from, to] = await Promise.all([source.info('server'), target.info('server')]);
  if (brandedVersion(from) === brandedVersion(to)) return true;
  const version = await askWrittenVersion(source, from);
  return version === undefined ? undefined : askReadsVersion(target, to, version);
}

/** A bundled node writes an old format, except for hashes whose fields expire. True if the target cannot read those. */
export function lacksFieldExpiry(source: InfoFields, target: InfoFields): boolean {
  return (
    serverHas(source, 'converts-formats') &&
    !serverHas(target, 'converts-formats') &&
    rdbVersionOf(versionOf(target)) <= LAST_SHARED_VERSION
  );
}

/** The index of the first of these keys of a bundled node that needs a newer format, or -1. */
export async function findNewerKey(source: NodeClient, keys: readonly Buffer[]): Promise<number> {
  const payloads = await source.pipeline(
    keys.map((key) => ['DUMP', key]),
    { repeatable: true },
  );
  return payloads.findIndex(
    (payload) => Buffer.isBuffer(payload) && versionIn(payload) > LAST_SHARED_VERSION,
  );
}

export function versionIn(payload: Buffer): number {
  return payload.readUInt16LE(payload.length - DUMP_FOOTER_BYTES);
}

/** A payload with an invalid type. A server refuses it for its version, or else for its type. */
export function probeOf(version: number): Buffer {
  const probe = Buffer.alloc(1 + DUMP_FOOTER_BYTES, noType);
  probe.writeUInt16LE(version, 1);
  const crc = new Crc64().update(probe, 0, 3);
  probe.writeInt32LE(crc.low | 0, 3);
  probe.writeInt32LE(crc.high | 0, 7);
  return probe;
}

/**
 * The version of a server's payloads. FUNCTION DUMP shows it without a key; the table of releases stands in if that
 * is denied or missing. A server that is newer than the table shows it only if it has a key.
 */
export async function askWrittenVersion(client: NodeClient, info: InfoFields): Promise<number | undefined> {
  if (serverHas(info, 'converts-formats')) return RDB_VERSION_WRITTEN;
  const [payload] = await client.pipeline([['FUNCTION', 'DUMP']], { repeatable: true });
  if (Buffer.isBuffer(payload) && payload.length >= DUMP_FOOTER_BYTES) return versionIn(payload);
  return isNewerThanKnown(versionOf(info)) ? versionOfSomeKey(client) : rdbVersionOf(versionOf(info));
}

async function versionOfSomeKey(server: NodeClient): Promise<number | undefined> {
  const [counted] = infoDatabases(await server.info('keyspace'));
  if (counted === undefined) return undefined;
  const client = server.in(counted.database);
  const { keys } = await sampleDatabase(server, counted, sampledKeys);
  const sizes = await askSizes(client, keys, false);
  const present = keys.filter((_, index) => sizes[index] !== 0);
  const key = minBy(present, (each) => sizes[keys.indexOf(each)] ?? 0);
  const [payload] = key === undefined ? [] : await client.pipeline([['DUMP', key]], { repeatable: true });
  return Buffer.isBuffer(payload) ? versionIn(payload) : undefined;
}

/** Needs no slot, so it also works for a replica and a node that has not joined yet. */
export async function askReadsVersion(
  client: NodeClient,
  info: InfoFields,
  version: number,
): Promise<boolean> {
  if (serverHas(info, 'converts-formats')) return isVersionOfBundledNode(version);
  const own = (await askWrittenVersion(client, info)) ?? rdbVersionOf(versionOf(info));
  if (readsRdbVersion(own, version)) return true;
  // Valkey accepts other versions with "rdb-version-check relaxed".
  const [reply] = await client.pipeline([['FUNCTION', 'RESTORE', probeOf(version)]], { repeatable: true });
  return reply instanceof ReplyError && isNoFunction(reply.message);
}

/** DUMP and RESTORE. Source: Redis cluster.c dumpCommand, restoreCommand. */
import { BytesError, ByteWriter } from '../../../core/bytes.ts';
import { isDumpIntact, readDump, writeDump } from '../../../protocol/rdb/dump.ts';
import type { RdbSource } from '../../../protocol/rdb/objects.ts';
import { error, nullBulk, OK } from '../../../protocol/resp/encode.ts';
import { bulkOfBytes } from '../../../protocol/resp/reply-writer.ts';
import { expiringHashFormat } from '../../config/releases.ts';
import { typeOf, valueFromRdb } from '../../keyspace/types/types.ts';
import type { Value } from '../../keyspace/value.ts';
import { serverDeletion } from '../deletion.ts';
import type { Context } from '../dispatch/context.ts';
import { isPast } from '../expiry.ts';
import { absoluteTimeMs, parseInt64, parseInteger } from '../table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../table/errors.ts';
import { type CommandRow, keys, type Reply } from '../table/row.ts';

const FOOTER_AND_HEADER_BYTES = 32;

function dump(context: Context, argv: readonly string[]): Reply {
  const entry = context.db.lookupRead(argv[1] as string);
  if (entry === undefined) return nullBulk(context.resp);
  const source = typeOf(entry.value).toRdb(entry.value);
  const writer = new ByteWriter(payloadBytes(source) + FOOTER_AND_HEADER_BYTES);
  const { config } = context.node;
  writeDump(writer, source, config.flag('rdbcompression'), expiringHashFormat(config));
  return bulkOfBytes(writer.bytes());
}

/** Estimates the size of a collection. */
function payloadBytes(source: RdbSource): number {
  return typeof source === 'string' || source instanceof Uint8Array ? source.length : source.size * 16;
}

interface RestoreOptions {
  replace: boolean;
  absoluteTtl: boolean;
  idleSeconds: number;
  frequency: number;
}

/** Parses the options, or returns the encoded error. */
function parseOptions(argv: readonly string[]): RestoreOptions | string {
  const options = { replace: false, absoluteTtl: false, idleSeconds: -1, frequency: -1 };
  for (let at = 4; at < argv.length; at++) {
    const word = (argv[at] as string).toLowerCase();
    const value = argv[at + 1];
    if (word === 'replace') {
      options.replace = true;
    } else if (word === 'absttl') {
      options.absoluteTtl = true;
    } else if (word === 'idletime' && value !== undefined && options.frequency === -1) {
      const seconds = parseInteger(value);
      if (seconds === undefined) return NOT_AN_INTEGER;
      if (seconds < 0) return error('ERR Invalid IDLETIME value, must be >= 0');
      options.idleSeconds = seconds;
      at++;
    } else if (word === 'freq' && value !== undefined && options.idleSeconds === -1) {
      const frequency = parseInteger(value);
      if (frequency === undefined) return NOT_AN_INTEGER;
      if (frequency < 0 || frequency > 255) return error('ERR Invalid FREQ value, must be >= 0 and <= 255');
      options.frequency = frequency;
      at++;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return options;
}

/** Parses the payload, or returns the encoded error. */
function parsePayload({ node }: Context, text: string): { readonly value: Value } | string {
  const payload = Buffer.from(text, 'latin1');
  if (!isDumpIntact(payload, !node.persistence.skipChecksum))
    return error('ERR DUMP payload version or checksum are wrong');
  try {
    return { value: valueFromRdb(readDump(payload), node) };
  } catch (thrown) {
    if (!(thrown instanceof BytesError)) throw thrown;
    node.log('warning', `RESTORE refuses a payload: integrity check failed: ${thrown.message}`);
    return error('ERR Bad data format');
  }
}

function restore(context: Context, argv: readonly string[]): Reply {
  const { db } = context;
  const key = argv[1] as string;
  const options = parseOptions(argv);
  if (typeof options === 'string') return options;
  if (!options.replace && db.lookupWrite(key) !== undefined)
    return error('BUSYKEY Target key name already exists.');
  const ttl = parseInt64(argv[2] as string);
  if (ttl === undefined) return NOT_AN_INTEGER;
  const ttlEndMs = absoluteTimeMs(ttl, false, options.absoluteTtl ? 0 : context.nowMs);
  if (ttl < 0 || ttlEndMs === undefined) return error('ERR Invalid TTL value, must be >= 0');
  const payload = parsePayload(context, argv[3] as string);
  if (typeof payload === 'string') return payload;

  const expireAtMs = ttl === 0 ? -1 : ttlEndMs;
  if (expireAtMs >= 0 && isPast(context, expireAtMs)) {
    if (options.replace && db.delete(key)) {
      db.notify('g', 'del', key);
      context.propagateAs([serverDeletion(context), key]);
    }
    return OK;
  }
  db.set(key, payload.value, expireAtMs);
  if (options.frequency >= 0) db.setUsage(key, { frequency: options.frequency });
  else if (options.idleSeconds >= 0) db.setUsage(key, { idleSeconds: options.idleSeconds });
  db.notify('g', 'restore', key);
  // Propagate an absolute time, because replicas run the command later.
  if (expireAtMs >= 0 && !options.absoluteTtl)
    context.propagateAs([argv[0] as string, key, String(expireAtMs), ...argv.slice(3), 'ABSTTL']);
  return OK;
}

const restoreRow = {
  arity: -4,
  categories: ['keyspace', 'dangerous'],
  keySpecs: [keys(['OW', 'update'])],
  since: '2.6.0',
  group: 'generic',
  complexity: 'O(N) for a value of N bytes',
  handler: restore,
} as const satisfies Partial<CommandRow>;

export const dumpRows: readonly CommandRow[] = [
  {
    name: 'dump',
    arity: 2,
    flags: ['readonly'],
    categories: ['keyspace'],
    keySpecs: [keys(['RO', 'access'])],
    summary: 'Serializes the value of a key for RESTORE',
    since: '2.6.0',
    group: 'generic',
    complexity: 'O(N) for a value of N bytes',
    tips: ['nondeterministic_output'],
    handler: dump,
  },
  {
    ...restoreRow,
    name: 'restore',
    flags: ['write', 'denyoom'],
    summary: 'Creates a key from a payload of DUMP',
  },
  {
    ...restoreRow,
    name: 'restore-asking',
    flags: ['write', 'denyoom', 'asking'],
    since: '3.0.0',
    group: 'server',
    summary: 'Restores a key during MIGRATE, even if its slot is being imported',
  },
];

/**
 * Reads and writes the descriptions in a backup as text: the manifest, without which the backup is incomplete, and
 * nodes.json in redis-cli's format. transfer/backup/ handles the files. Source of nodes.json: redis-cli.c
 * clusterManagerNodeGetJSON.
 */
import * as v from 'valibot';
import type { ClusterNode, Topology } from '../cluster/topology.ts';
import { TribError } from '../core/errors.ts';
import { integer, parseFile } from '../core/schema.ts';
import { formatRanges } from '../protocol/slots/slot-set.ts';
import type { OpenSlot } from '../protocol/text/nodes.ts';

export const MANIFEST_FILE = 'backup.json';
export const NODES_FILE = 'nodes.json';
/** Suffix of an incomplete file. */
export const PART_SUFFIX = '.part';

const FORMAT = 'trib-backup';
const VERSION = 1;

/** One RDB file of a backup: the data of one master. */
export interface BackupFile {
  readonly file: string;
  readonly bytes: number;
  /** Lower-case hex. */
  readonly sha256: string;
  readonly rdbVersion: number;
  /** Keys in the file, in all databases. */
  readonly keys: number;
  /** For a file in a format that trib did not know: how far it was verified, and how to load it. */
  readonly warning?: string;
  /** "0-5460,5462" */
  readonly slots: string;
  readonly configEpoch: number;
  /**
   * The master whose data it is, and the node that sent it: the master or one of its replicas. Addresses as
   * "host:port".
   */
  readonly master: { readonly id: string; readonly address: string };
  readonly savedFrom: { readonly id: string; readonly address: string };
}

export interface BackupManifest {
  /** Start of the backup: ISO 8601, UTC. */
  readonly createdAt: string;
  readonly currentEpoch: number;
  /** Slots that no file covers; "" for a complete backup. */
  readonly missingSlots: string;
  readonly files: readonly BackupFile[];
}

export function serialiseManifest(manifest: BackupManifest): string {
  return `${JSON.stringify({ format: FORMAT, version: VERSION, ...manifest }, undefined, 2)}\n`;
}

/** Throws a TribError ("usage") that names the invalid field. */
export function parseManifest(text: string): BackupManifest {
  const owner = v.object({ id: v.string(), address: v.string() });
  const file = v.object({
    // Reject names that lead out of the folder.
    file: v.pipe(v.string(), v.regex(/^[\w.:[\]-]+\.rdb$/, 'is not the name of an RDB file')),
    sha256: v.pipe(v.string(), v.regex(/^[0-9a-f]{64}$/)),
    bytes: integer(),
    rdbVersion: integer(),
    keys: integer(),
    slots: v.string(),
    configEpoch: integer(),
    master: owner,
    savedFrom: owner,
  });
  const manifest = v.object({
    files: v.pipe(v.array(file), v.nonEmpty('is empty')),
    createdAt: v.string(),
    currentEpoch: integer(),
    missingSlots: v.string(),
  });
  return parseFile(text, { format: FORMAT, version: VERSION }, manifest, notAManifest);
}

function notAManifest(why: string): TribError {
  return new TribError('usage', `${MANIFEST_FILE} is not the manifest of a backup: ${why}.`);
}

/** nodes.json: every node that answered, with the number of errors that the check found. */
export function serialiseNodes({ nodes }: Topology, errorCount: number): string {
  const answering = nodes.filter(({ view }) => view !== undefined);
  return `[\n${answering.map((node) => nodeText(node, errorCount)).join(',\n')}\n]`;
}

function nodeText(node: ClusterNode, errorCount: number): string {
  const { id, address, masterId, slots, slotCount, flags, configEpoch, migrating, importing } = node;
  const ranges = slots.map(({ first, last }) => (first === last ? `[${first}]` : `[${first},${last}]`));
  const lines = [
    `"name": ${JSON.stringify(id)}`,
    `"host": ${JSON.stringify(address.host)}`,
    `"port": ${address.port}`,
    `"replicate": ${masterId === undefined ? 'null' : JSON.stringify(masterId)}`,
    `"slots": [${ranges.join(',')}]`,
    `"slots_count": ${slotCount}`,
    `"flags": ${JSON.stringify(flags.join(','))}`,
    `"current_epoch": ${configEpoch}`,
    ...(errorCount > 0 ? [`"cluster_errors": ${errorCount}`] : []),
    ...(migrating.length > 0 ? [`"migrating": {${openSlots(migrating)}}`] : []),
    ...(importing.length > 0 ? [`"importing": {${openSlots(importing)}}`] : []),
  ];
  return `  {\n${lines.map((line) => `    ${line}`).join(',\n')}\n  }`;
}

function openSlots(slots: readonly OpenSlot[]): string {
  return slots.map(({ slot, nodeId }) => `"${slot}": "${nodeId}"`).join(',');
}

/** The file name that redis-cli gives the backup of a master. */
export function fileNameOf({ id, address }: Pick<ClusterNode, 'id' | 'address'>): string {
  return `redis-node-${address.host.replaceAll(/[^\w.:-]/g, '_')}-${address.port}-${id}.rdb`;
}

export function slotsText(node: Pick<ClusterNode, 'slots'>): string {
  return formatRanges(node.slots, ',');
}

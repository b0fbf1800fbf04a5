/**
 * CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS, CANCELSLOTMIGRATIONS and SYNCSLOTS: atomic slot migration.
 * Source: Valkey 9 cluster_migrateslots.c clusterCommandMigrateSlots, parseSlotRangesOrReply,
 * clusterCommandSyncSlotsEstablish.
 */
import { array, bulk, error, integer, map, OK } from '../../../protocol/resp/encode.ts';
import { type SlotRange, SlotSet } from '../../../protocol/slots/slot-set.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { SYNTAX_ERROR } from '../../commands/table/errors.ts';
import type { CommandRow } from '../../commands/table/row.ts';
import type { Job } from '../atomic/job.ts';
import type { Cluster } from '../bus/cluster.ts';
import type { ClusterNode } from '../bus/cluster-node.ts';
import type { ClusterState } from '../bus/cluster-state.ts';
import type { Context } from '../node.ts';
import { CHANGES, type ClusterHandler, subcommand } from './row.ts';
import { BAD_SLOT, parseSlot } from './slots.ts';

const ID_LENGTH = 40;

interface Ranges {
  readonly ranges: readonly SlotRange[];
  readonly slots: SlotSet;
  /** The master of all slots. */
  readonly owner: ClusterNode;
  /** Index of the word after the ranges. */
  readonly end: number;
}

/** Parses slot ranges from argv[first] on, up to a word that is not a number. A string is the error. */
function parseRanges(state: ClusterState, argv: readonly string[], first: number): Ranges | string {
  const ranges: SlotRange[] = [];
  const slots = new SlotSet();
  let owner: ClusterNode | undefined;
  let at = first;
  for (; at < argv.length && parseInteger(argv[at] as string) !== undefined; at += 2) {
    const start = parseSlot(argv[at] as string);
    if (start === undefined) return BAD_SLOT;
    if (at + 1 >= argv.length) return error('ERR No end slot for final slot range');
    const last = parseSlot(argv[at + 1] as string);
    if (last === undefined) return BAD_SLOT;
    if (start > last) return error(`ERR Start slot number ${start} is greater than end slot number ${last}.`);
    for (let slot = start; slot <= last; slot++) {
      const master = state.owner(slot);
      if (master === undefined) return error(`ERR Slot ${slot} has no node served.`);
      owner ??= master;
      if (master !== owner) return error('ERR Requested slots span multiple shards');
    }
    const other = ranges.find((range) => start <= range.last && last >= range.first);
    if (other !== undefined)
      return error(
        `ERR Slot range ${start}-${last} overlaps with previous range ${other.first}-${other.last}.`,
      );
    ranges.push({ first: start, last });
    for (let slot = start; slot <= last; slot++) slots.add(slot);
  }
  return owner === undefined ? error('ERR No slot ranges specified') : { ranges, slots, owner, end: at };
}

/** valkey-cli 9.1 sends "SLOTSRANGE" with a NUL byte at the end, where C stops to read. */
function keyword(text = ''): string {
  return text.replace(/\0.*$/s, '').toLowerCase();
}

function cannotStart({ machine: { core } }: Cluster): string | undefined {
  const { state } = core;
  if (!state.myself.isMaster) return error('ERR Slot migration can only be used on primary nodes.');
  if (state.importing.size > 0) return error('ERR Slots are being manually imported');
  return state.migrating.size > 0 ? error('ERR Slots are being manually migrated') : undefined;
}

const migrateSlots: ClusterHandler = (cluster, _context, argv) => {
  const refusal = cannotStart(cluster);
  if (refusal !== undefined) return refusal;
  const { atomic, machine } = cluster;
  const { state } = machine.core;
  const wanted: { readonly parsed: Ranges; readonly target: ClusterNode }[] = [];
  for (let at = 2; at < argv.length;) {
    if (keyword(argv[at]) !== 'slotsrange') return SYNTAX_ERROR;
    const parsed = parseRanges(state, argv, at + 1);
    if (typeof parsed === 'string') return parsed;
    const { owner, slots, end } = parsed;
    if (owner !== state.myself) return error('ERR Slots are not served by this node.');
    const under = [...slots].find((slot) => atomic.exporting.some((job) => job.slots.has(slot)));
    if (under !== undefined) return error(`ERR I am already migrating slot ${under}.`);
    if (wanted.some((other) => [...slots].some((slot) => other.parsed.slots.has(slot))))
      return error('ERR Slot ranges in migrations overlap');
    const id = argv[end + 1];
    if (id === undefined || keyword(argv[end]) !== 'node') return SYNTAX_ERROR;
    if (id.length !== ID_LENGTH) return error(`ERR Invalid node name: ${id}`);
    const target = state.node(id);
    if (target === undefined) return error(`ERR Unknown node name: ${id}`);
    if (target === state.myself) return error('ERR Target node can not be this node.');
    wanted.push({ parsed, target });
    at = end + 2;
  }
  for (const { parsed, target } of wanted) atomic.startExport(parsed.ranges, target);
  return OK;
};

function jobFields(job: Job): string[] {
  const { name, operation, slotText, sourceId, targetId, createdMs, updatedMs, acknowledgedMs } = job;
  const seconds = (ms: number): string => integer(Math.floor(ms / 1000));
  const ends =
    sourceId === '' ? [] : [bulk('target_node'), bulk(targetId), bulk('source_node'), bulk(sourceId)];
  return [
    ...[bulk('name'), bulk(name), bulk('operation'), bulk(operation), bulk('slot_ranges'), bulk(slotText)],
    ...ends,
    ...[bulk('create_time'), seconds(createdMs), bulk('last_update_time'), seconds(updatedMs)],
    ...[bulk('last_ack_time'), seconds(acknowledgedMs), bulk('state'), bulk(job.state)],
    ...[
      bulk('message'),
      bulk(job.message),
      bulk('cow_size'),
      integer(0),
      bulk('remaining_repl_size'),
      integer(0),
    ],
  ];
}

/** The words after the subcommand, by name. SLOTSRANGE is left to `parseRanges`. */
function namedWords(argv: readonly string[]): Map<string, string> {
  const found = new Map<string, string>();
  for (let at = 3; at + 1 < argv.length; at += 2) {
    const word = (argv[at] as string).toLowerCase();
    if (word === 'slotsrange') break;
    found.set(word, argv[at + 1] as string);
  }
  return found;
}

const establish: ClusterHandler = (cluster, { client }, argv) => {
  const { atomic, machine } = cluster;
  const { state } = machine.core;
  const words = namedWords(argv);
  const name = words.get('name');
  const at = argv.findIndex((word) => word.toLowerCase() === 'slotsrange');
  if (at < 0 || name?.length !== ID_LENGTH) return SYNTAX_ERROR;
  const parsed = parseRanges(state, argv, at + 1);
  if (client.kind === 'master') {
    if (typeof parsed !== 'string') atomic.track(name, parsed.ranges);
    return OK;
  }
  const refusal = cannotStart(cluster);
  if (refusal !== undefined) return refusal;
  const source = state.node(words.get('source') ?? '');
  if (source === undefined) return error('ERR Target node does not know the source node');
  if (source === state.myself) return error('ERR Source node is target node itself');
  if (typeof parsed === 'string') return parsed;
  if (atomic.importing.some((job) => job.overlaps(parsed.slots)))
    return error('ERR Slot is already being imported on the target by a different migration');
  if (parsed.owner !== source) return error('ERR Target node does not agree about current slot ownership');
  atomic.startImport(name, parsed.ranges, source, client);
  return OK;
};

const syncSlots: ClusterHandler = (cluster, context, argv) => {
  const word = (argv[2] as string).toLowerCase();
  // A file contains what this node did, not what it has to do.
  if (context.node.persistence.loading) return OK;
  if (word === 'establish') return establish(cluster, context, argv);
  if (word === 'finish') {
    const words = namedWords(argv);
    const state = words.get('state')?.toLowerCase();
    const name = words.get('name');
    if (name === undefined || (state !== 'success' && state !== 'failed')) return SYNTAX_ERROR;
    const isKnown = cluster.atomic.finishTracked(name, state, words.get('message') ?? '');
    return isKnown ? OK : error('ERR No such slot migration job');
  }
  if (context.client.kind === 'master') return OK;
  const control = ['snapshot-eof', 'request-pause', 'paused', 'request-failover', 'failover-granted', 'ack'];
  return control.includes(word)
    ? error(`ERR CLUSTER SYNCSLOTS ${word.toUpperCase()} should only be used by slot migration clients`)
    : SYNTAX_ERROR;
};

const since = 'valkey-9.0.0';

export const atomicRows: readonly CommandRow<Context>[] = [
  subcommand(
    'migrateslots',
    -4,
    CHANGES,
    {
      summary: 'Moves slots with their keys to another node, all at once',
      complexity: 'O(N) for N slots',
      since,
    },
    migrateSlots,
  ),
  subcommand(
    'getslotmigrations',
    2,
    CHANGES,
    { summary: 'Lists running and ended atomic migrations', complexity: 'O(N) for N migrations', since },
    ({ atomic }, { resp }) => array(atomic.jobs.map((job) => map(jobFields(job), resp))),
  ),
  subcommand(
    'cancelslotmigrations',
    2,
    CHANGES,
    {
      summary: 'Cancels the atomic migrations that this node has started',
      complexity: 'O(N) for N migrations',
      since,
    },
    ({ atomic }) => (atomic.cancelExports() ? OK : error('ERR No migrations ongoing')),
  ),
  subcommand(
    'syncslots',
    -3,
    CHANGES,
    { summary: 'Used between nodes during an atomic migration', since },
    syncSlots,
  ),
];

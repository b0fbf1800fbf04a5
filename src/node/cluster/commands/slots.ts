/**
 * Subcommands of CLUSTER that assign slots. Source: Redis 7.0 cluster.c clusterCommand.
 */

import { error, OK } from '../../../protocol/resp/encode.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { REPLICA_TARGET } from '../../commands/dispatch/write-stream.ts';
import { parseInteger } from '../../commands/table/arguments.ts';
import { wrongArity } from '../../commands/table/errors.ts';
import type { CommandRow } from '../../commands/table/row.ts';
import type { Cluster } from '../bus/cluster.ts';
import { followSetSlot, replicasFollowSetSlot } from '../bus/followed-slots.ts';
import {
  changeSlots,
  checkSlots,
  flushSlots,
  refuseImporting,
  refuseMigrating,
  refuseOwner,
  setImporting,
  setMigrating,
  setOwner,
  setStable,
} from '../bus/operator.ts';
import type { Context } from '../node.ts';
import { CHANGES, type ClusterHandler, subcommand } from './row.ts';

export const BAD_SLOT = error('ERR Invalid or out of range slot');

export function parseSlot(text: string): number | undefined {
  const slot = parseInteger(text);
  return slot !== undefined && slot >= 0 && slot < SLOT_COUNT ? slot : undefined;
}

function changeListed(cluster: Cluster, words: readonly string[], adding: boolean): string {
  const { core } = cluster.machine;
  const slots: number[] = [];
  for (const word of words) {
    const slot = parseSlot(word);
    if (slot === undefined) return BAD_SLOT;
    slots.push(slot);
  }
  const refusal = checkSlots(core, slots, new Set(), adding);
  if (refusal !== undefined) return error(refusal);
  changeSlots(core, slots, adding);
  return OK;
}

function changeRanges(cluster: Cluster, words: readonly string[], adding: boolean): string {
  const { core } = cluster.machine;
  const seen = new Set<number>();
  for (let index = 0; index < words.length; index += 2) {
    const first = parseSlot(words[index] as string);
    const last = parseSlot(words[index + 1] as string);
    if (first === undefined || last === undefined) return BAD_SLOT;
    if (first > last) return error(`ERR start slot number ${first} is greater than end slot number ${last}`);
    const range = Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
    const refusal = checkSlots(core, range, seen, adding);
    if (refusal !== undefined) return error(refusal);
  }
  changeSlots(core, seen, adding);
  return OK;
}

interface SlotChange {
  readonly refuse: typeof refuseOwner;
  readonly set: typeof setOwner;
}

const slotChanges: ReadonlyMap<string, SlotChange> = new Map([
  ['migrating', { refuse: refuseMigrating, set: setMigrating }],
  ['importing', { refuse: refuseImporting, set: setImporting }],
  ['node', { refuse: refuseOwner, set: setOwner }],
]);

/** Source: Valkey 9 cluster_legacy.h CLUSTER_OPERATION_TIMEOUT. */
const defaultTimeoutMs = 2000;

/** Splits the words after the slot from `TIMEOUT ms`. A string is the error. */
function splitTimeout(words: readonly string[]): { own: readonly string[]; timeoutMs: number } | string {
  const at = words.findIndex((word) => word.toLowerCase() === 'timeout');
  if (at < 1) return { own: words, timeoutMs: defaultTimeoutMs };
  const text = words[at + 1];
  if (text === undefined) return error('ERR Missing timeout value');
  const timeoutMs = parseInteger(text);
  if (timeoutMs === undefined) return error('ERR timeout is not an integer or out of range');
  if (timeoutMs < 0) return error('ERR timeout is negative');
  return { own: words.slice(0, at), timeoutMs };
}

const setSlot: ClusterHandler = ({ machine: { core } }, { client, node, mayBlock }, argv) => {
  const isFromMaster = client.kind === 'master';
  if (core.state.myself.isReplica && !isFromMaster) return error('ERR Please use SETSLOT only with masters.');
  const slot = parseSlot(argv[2] as string);
  if (slot === undefined) return BAD_SLOT;
  const words = splitTimeout(argv.slice(3));
  if (typeof words === 'string') return words;
  const { own, timeoutMs } = words;
  const action = (own[0] as string).toLowerCase();
  const nodeId = own[1];
  if (isFromMaster) {
    followSetSlot(core, slot, action, nodeId);
    return OK;
  }
  let apply = (): string | undefined => void setStable(core, slot);
  if (action !== 'stable' || (own.length > 1 && !node.commands.answersAs('valkey-8.0.0'))) {
    const change = slotChanges.get(action);
    if (change === undefined || nodeId === undefined || own.length !== 2)
      return error('ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP');
    const refusal = change.refuse(core, slot, nodeId);
    if (refusal !== undefined) return error(refusal);
    apply = () => change.set(core, slot, nodeId);
  }
  const finish = (): string => {
    const refusal = apply();
    return refusal === undefined ? OK : error(refusal);
  };
  if (!node.commands.has('valkey-8.0.0') || !replicasFollowSetSlot(core)) return finish();
  // The replicas change first: one that is elected right after this node's change must know it.
  node.propagation.feed(0, argv, REPLICA_TARGET);
  return node.replication.afterReplicas(client, timeoutMs, mayBlock, finish);
};

const perSlot = 'O(N) where N is the total number of hash slot arguments';
const perRange =
  'O(N) where N is the total number of the slots between the start slot and end slot arguments.';

export const slotRows: readonly CommandRow<Context>[] = [
  subcommand(
    'addslots',
    -3,
    CHANGES,
    { summary: 'Assigns slots to this node', complexity: perSlot },
    (cluster, _context, argv) => changeListed(cluster, argv.slice(2), true),
  ),
  subcommand(
    'addslotsrange',
    -4,
    CHANGES,
    { summary: 'Assigns ranges of slots to this node', complexity: perRange, since: '7.0.0' },
    (cluster, _context, argv) =>
      argv.length % 2 === 1
        ? wrongArity('cluster|addslotsrange')
        : changeRanges(cluster, argv.slice(2), true),
  ),
  subcommand(
    'delslots',
    -3,
    CHANGES,
    { summary: 'Marks slots as unassigned on this node', complexity: perSlot },
    (cluster, _context, argv) => changeListed(cluster, argv.slice(2), false),
  ),
  subcommand(
    'delslotsrange',
    -4,
    CHANGES,
    { summary: 'Marks ranges of slots as unassigned on this node', complexity: perRange, since: '7.0.0' },
    (cluster, _context, argv) =>
      argv.length % 2 === 1
        ? wrongArity('cluster|delslotsrange')
        : changeRanges(cluster, argv.slice(2), false),
  ),
  subcommand(
    'flushslots',
    2,
    CHANGES,
    { summary: 'Removes all slots from this node' },
    ({ machine }, { node }) => {
      if (node.databases.some(({ size }) => size !== 0))
        return error('ERR DB must be empty to perform CLUSTER FLUSHSLOTS.');
      flushSlots(machine.core);
      return OK;
    },
  ),
  subcommand(
    'setslot',
    -4,
    CHANGES,
    { summary: 'Assigns a slot to a node, or sets its migration state' },
    setSlot,
  ),
];

/**
 * Counts the keys that Redis hides because it neither owns nor imports their slots. DBSIZE shows that they exist, but
 * only a snapshot shows their slots. Opening each slot to look would disturb moves by others. Only reads.
 */

import type { Reply } from '../client/command.ts';
import { ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { readSnapshot } from '../client/snapshot.ts';
import { type ClusterNode, countSlots } from '../cluster/model/topology.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import { sumOf } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { TribError, textOfError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { RdbError } from '../protocol/rdb/errors.ts';
import { RdbScanner } from '../protocol/rdb/scanner.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { type InfoFields, infoKeyCount, infoNumber, parseInfo } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { ownLineOf, parseNodes } from '../protocol/text/nodes.ts';
import { keysToTrim } from '../protocol/text/slot-migrations.ts';
import { keyCountsIn } from '../protocol/text/slot-stats.ts';
import { clusterNodes } from './cluster-nodes.ts';
import { keyspaceCommand } from './databases.ts';
import { countKeysIn } from './slot-keys.ts';

/** A node that forks may be silent for long. */
const silenceMs = 120_000;
/**
 * These limit the memory of a transaction on a full server, which evicts keys to make room for it. The higher
 * limit applies if scripts are denied.
 */
const negligibleBytes = 50_000;
const tolerableBytes = 300_000;
/**
 * What each counter of each slot adds to a reply of SLOT-STATS, and what a server needs to queue a command.
 */
const counterBytes = 35;
const queuedCommandBytes = 300;
/** Writes make at most half of the counts too high, so 20 counts are all too high once in a million times. */
const maxRounds = 20;

/** Number of hidden keys by slot, on a server that hides them. Takes a snapshot only if there are any. Throws a TribError. */
export async function countHiddenKeys(
  pool: ClientPool,
  node: ClusterNode,
): Promise<ReadonlyMap<number, number>> {
  const hidden = await askHiddenTotal(pool.at(node));
  if (hidden <= 0) return new Map();
  const visible = SlotSet.fromRanges(node.slots);
  for (const { slot } of node.importing) visible.add(slot);
  try {
    return new Map([...(await countInSnapshot(pool, node))].filter(([slot]) => !visible.has(slot)));
  } catch (cause) {
    if (!(cause instanceof TribError || cause instanceof RdbError)) throw cause;
    throw new TribError(
      cause instanceof TribError ? cause.code : 'failed',
      say`${mention(node)} hides ${counted(hidden, 'key')} of slots that it does not own, and its snapshot could not be read: ${textOfError(cause)}`,
      { cause, hint: 'To find these keys, trib needs SYNC and REPLCONF, as for a backup.' },
    );
  }
}

/**
 * Counts the keys that a master hides. It counts atomically if it may, so that writes and evictions cause no
 * difference. The result is 0 on a replica, and while the master imports atomically or trims, because DBSIZE
 * then leaves out all hidden keys. Throws a TribError.
 */
export async function askHiddenTotal(client: NodeClient): Promise<number> {
  const oneSlot = ['CLUSTER', 'SLOT-STATS', 'ORDERBY', 'key-count', 'LIMIT', 1];
  const [nodes, memory, sample] = await client.pipeline([clusterNodes, ['INFO', 'memory'], oneSlot], {
    repeatable: true,
  });
  const own = ownLineIn(nodes);
  if (own !== undefined && countSlots(own.slots) === SLOT_COUNT) return 0;
  const { usedBytes, limitBytes } = memoryOf(parseInfo(String(memory)));
  const spareBytes = Math.max(negligibleBytes, (limitBytes - usedBytes) / 2);
  if (own === undefined || !Array.isArray(sample))
    return (await countInScript(client)) ?? countRepeatedly(client);
  const bytes = bytesOfTransaction(own, sample);
  const ways: (typeof countInTransaction)[] =
    bytes <= spareBytes ? [countInTransaction, countInScript] : [countInScript];
  if (bytes > spareBytes && bytes <= tolerableBytes) ways.push(countInTransaction);
  for (const count of ways) {
    const hidden = await count(client, own);
    if (hidden !== undefined) return hidden;
  }
  return countRepeatedly(client);
}

function ownLineIn(nodes: Reply | undefined): NodeLine | undefined {
  return Buffer.isBuffer(nodes) ? ownLineOf(parseNodes(String(nodes))) : undefined;
}

/** `sample`: the statistics of one slot, which have more counters with cluster-slot-stats-enabled. */
function bytesOfTransaction({ slots, importing }: NodeLine, [sample]: readonly Reply[]): number {
  const counters = Array.isArray(sample) && Array.isArray(sample[1]) ? sample[1].length / 2 : 1;
  return countSlots(slots) * counters * counterBytes + importing.length * queuedCommandBytes;
}

/**
 * SLOT-STATS omits the slots that the node imports, so each of those is counted by itself. Undefined if the
 * server refuses, or has begun to import another slot.
 */
async function countInTransaction(client: NodeClient, own: NodeLine): Promise<number | undefined> {
  const open = own.importing.map(({ slot }) => slot);
  const allStats = ['CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', 0, SLOT_COUNT - 1];
  const questions = [['DBSIZE'], clusterNodes, allStats, ...open.map(countKeysIn)];
  const executed = (await client.pipeline([['MULTI'], ...questions, ['EXEC']], { repeatable: true })).at(-1);
  if (!Array.isArray(executed) || executed.some((reply) => reply instanceof ReplyError)) return undefined;
  const [total, nodes, stats, ...inOpen] = executed;
  const counts = keyCountsIn(stats);
  for (const [index, slot] of open.entries()) counts.set(slot, Number(inOpen[index]));
  const isComplete = ownLineIn(nodes)?.importing.every(({ slot }) => counts.has(slot)) === true;
  return isComplete ? Number(total) - sumOf(counts.values()) : undefined;
}

/** Needs no memory, but blocks the server for about 8 ms. Undefined if the server refuses. */
async function countInScript(client: NodeClient): Promise<number | undefined> {
  const script = `local keys = redis.call('DBSIZE')
for slot = 0, ${SLOT_COUNT - 1} do keys = keys - redis.call('CLUSTER', 'COUNTKEYSINSLOT', slot) end
return keys`;
  const [hidden] = await client.pipeline([['EVAL_RO', script, 0]], { repeatable: true });
  return typeof hidden === 'number' ? hidden : undefined;
}

/**
 * Counts while clients write. They make a count too high or too low by chance, whereas hidden keys show in
 * every count, so this returns the lowest. A few keys on a busy master can escape it.
 */
async function countRepeatedly(client: NodeClient): Promise<number> {
  let lowest = Number.POSITIVE_INFINITY;
  for (let round = 0; round < maxRounds && lowest > 0; round++)
    lowest = Math.min(lowest, await countBetweenTotals(client));
  return Math.max(0, lowest);
}

async function countBetweenTotals(client: NodeClient): Promise<number> {
  const counts = Array.from({ length: SLOT_COUNT }, (_, slot) => countKeysIn(slot));
  const totals = [['CLUSTER', 'INFO'], keyspaceCommand];
  const answers = await client.callAllOrFail([...totals, ...counts, ...totals], { repeatable: true });
  const infos = [answers.slice(0, 2), answers.slice(-2)].map((texts) => parseInfo(texts.join('\n')));
  // INFO also counts the keys of an atomic migration, until they have an owner or are deleted.
  const isMigrating = (info: InfoFields): boolean =>
    (infoNumber(info, 'cluster_slot_migration_active_tasks') ?? 0) > 0 || keysToTrim(info) !== undefined;
  return infos.some(isMigrating) ? 0 : Math.min(...infos.map(infoKeyCount)) - sumOf(answers.slice(2, -2));
}

async function countInSnapshot(pool: ClientPool, node: ClusterNode): Promise<Map<number, number>> {
  const counts = new Map<number, number>();
  const scanner = new RdbScanner({ anyVersion: true });
  using snapshot = await readSnapshot(pool.at(node, 'snapshot'), {
    clock: pool.clock,
    silenceMs,
  });
  for await (const piece of snapshot.pieces) {
    for (const item of scanner.feed(piece)) {
      if (item.kind !== 'key') continue;
      const slot = keySlot(item.key.key);
      counts.set(slot, (counts.get(slot) ?? 0) + 1);
    }
  }
  scanner.end();
  return counts;
}

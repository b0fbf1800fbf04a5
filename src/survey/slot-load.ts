/** Reads the load counters of slots, and measures the load of every slot over a short time. */

import { type Command, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, nameOfNode, slotHolders, type Topology } from '../cluster/model/topology.ts';
import { advice } from '../core/advice.ts';
import { type Clock, delay } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import type { SlotRange } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasBug } from '../protocol/text/releases.ts';
import { isUnknownCommand, versionFrom } from '../protocol/text/server-replies.ts';
import { parseSlotStats, type SlotCounters, settingForLoad } from '../protocol/text/slot-stats.ts';

/** Slots per request: a server takes about 0.1 ms for 1000 slots, and serves clients between requests. */
const slotsInRequest = 1024;

/** Why a node has no load counters. */
export type NoCounters =
  { readonly why: 'unsupported' } | { readonly why: 'disabled'; readonly countsMemory: boolean };

/** Load of every slot, by number; NaN where the master has that counter turned off. */
export interface SlotLoad {
  /** Microseconds of CPU time per second. */
  readonly cpu: Float64Array;
  /** Bytes received and sent per second. */
  readonly network: Float64Array;
}

/** Counters of the given slots that the node owns. Throws a TribError. */
export async function readCounters(
  client: NodeClient,
  ranges: readonly SlotRange[],
  needed: keyof SlotLoad = 'cpu',
): Promise<ReadonlyMap<number, SlotCounters> | NoCounters> {
  const counters = new Map<number, SlotCounters>();
  for (const [first, last] of piecesOf(ranges)) {
    const question: Command = ['CLUSTER', 'SLOT-STATS', 'SLOTSRANGE', first, last];
    const reply = await client.callUnless(question, isUnknownCommand);
    if (reply instanceof ReplyError) return { why: 'unsupported' };
    for (const { slot, load, countsMemory } of parseSlotStats(reply)) {
      if (Number.isNaN(needed === 'cpu' ? load.cpuUsec : load.networkBytes))
        return { why: 'disabled', countsMemory };
      counters.set(slot, load);
    }
  }
  return counters;
}

function piecesOf(ranges: readonly SlotRange[]): [number, number][] {
  const pieces: [number, number][] = [];
  for (const { first, last } of ranges)
    for (let at = first; at <= last; at += slotsInRequest)
      pieces.push([at, Math.min(last, at + slotsInRequest - 1)]);
  return pieces;
}

/** Increase of a counter, which restarts at 0 after CONFIG RESETSTAT and when the slot changes its master. */
export function growth(before: number | undefined, after: number): number {
  return before === undefined || before > after ? after : after - before;
}

/**
 * Reads the counters of all masters twice, `windowMs` apart: they are totals, so only the difference is the present
 * load. Throws a TribError ("failed") that names the required setting if a master lacks the `needed` counter.
 */
export async function measureLoad(
  pool: ClientPool,
  topology: Topology,
  clock: Clock,
  windowMs: number,
  needed: keyof SlotLoad = 'cpu',
): Promise<SlotLoad> {
  const load: SlotLoad = { cpu: new Float64Array(SLOT_COUNT), network: new Float64Array(SLOT_COUNT) };
  await Promise.all(
    slotHolders(topology)
      .filter(({ view }) => view !== undefined)
      .map(async (node) => {
        const client = pool.at(node);
        const read = async () => {
          const atMs = clock.monotonicMs();
          const counters = await readCounters(client, node.slots, needed);
          if ('why' in counters) throw withoutCounters(node, needed, counters);
          return { atMs, counters };
        };
        const first = await read();
        await delay(clock, windowMs);
        const second = await read();
        const seconds = (second.atMs - first.atMs) / 1000;
        for (const [slot, { cpuUsec, networkBytes }] of second.counters) {
          const before = first.counters.get(slot);
          load.cpu[slot] = growth(before?.cpuUsec, cpuUsec) / seconds;
          load.network[slot] = growth(before?.networkBytes, networkBytes) / seconds;
        }
      }),
  );
  return load;
}

function withoutCounters(node: ClusterNode, needed: keyof SlotLoad, missing: NoCounters): TribError {
  const name = nameOfNode(node);
  if (missing.why === 'unsupported' || node.view === undefined) {
    return new TribError(
      'failed',
      say`${mention(name)} cannot report the load of its slots (CLUSTER SLOT-STATS).`,
      {
        reason: 'incompatible',
        hint: 'This requires Valkey 8.0 or Redis 8.2.',
      },
    );
  }
  const value = settingForLoad(versionFrom(node.view), missing.countsMemory);
  return new TribError(
    'failed',
    say`${mention(name)} does not count the ${needed === 'cpu' ? 'load' : 'traffic'} of its slots.`,
    {
      reason: 'incompatible',
      hint: hasBug(versionFrom(node.view), 'crashes-with-slot-stats')
        ? 'Upgrade to Valkey 8.0.3, 8.1.1 or newer first: with cluster-slot-stats-enabled, this release can crash when a replica is promoted.'
        : say`To enable the counters on all nodes: ${advice`trib config set ${name} cluster-slot-stats-enabled ${value}`}`,
    },
  );
}

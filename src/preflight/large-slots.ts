/**
 * Finds the slots whose atomic migration would block their source for half the node timeout (move/atomic/deletion-time.ts),
 * and whether MIGRATE can carry them instead. Only reads.
 */

import type { NodeClient } from '../client/node-client.ts';
import { averageKeyBytes, memoryOf } from '../cluster/settings/memory.ts';
import { type Context, stillWaiting } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { byteCount } from '../core/byte-count.ts';
import { counted } from '../core/counted.ts';
import { roughly } from '../core/duration.ts';
import { escapeKey } from '../core/escape.ts';
import { say } from '../core/text.ts';
import { assumedDeletionMs, blocksToDelete } from '../move/atomic/deletion-time.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { mention } from '../protocol/text/addresses.ts';
import { maxPayloadBytes } from '../protocol/text/request-limit.ts';
import { blessedKeysIn, serverHas } from '../protocol/text/server-replies.ts';
import { askNodeTimeoutMs } from '../survey/ask-settings.ts';
import { askSizes, needsExactSize, sizeIn, sizeQuestion } from '../survey/key-samples.ts';
import { countKeys, keysIn } from '../survey/slot-keys.ts';
import { largestKeyBytes } from '../transfer/migrate/size-guard.ts';
import { atomicOf } from './choose-engine.ts';
import { type Facts, type Flow, hasSource, type LargeSlot, type Server, type WithSource } from './facts.ts';
import { note, type Rule, warning } from './rule.ts';

/** A shorter deletion is harmless with any practical node timeout. */
const harmlessMs = 200;
const keysPerScan = 1000;
/** A scan that finds less than this share of the counted keys has not covered the slot. */
const leastFoundShare = 0.9;

interface CountedSlot {
  readonly slot: number;
  readonly keys: number;
}

export class LargeSlotFinder {
  readonly #context: Context;
  /** Asking for millions of sizes takes a while, so the second preflight uses the result of the first. */
  readonly #obstacles = new Map<string, Promise<string | undefined>>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** Throws a TribError. */
  async find(facts: Facts): Promise<LargeSlot[]> {
    if (!blocksToDelete(facts.dialect)) return [];
    const flows = facts.flows.filter(hasSource).filter(({ way }) => way === 'atomic');
    return (await Promise.all(flows.map((flow) => this.#findIn(flow, facts)))).flat();
  }

  async #findIn(flow: WithSource<Flow>, facts: Facts): Promise<LargeSlot[]> {
    const { source, target, keysBySlot = [] } = flow;
    const bytesOfKey = averageKeyBytes(source.info);
    const suspects = [...keysBySlot]
      .map(([slot, keys]) => ({ slot, keys, blockMs: assumedDeletionMs(keys, bytesOfKey) }))
      .filter(({ blockMs }) => blockMs > harmlessMs);
    if (suspects.length === 0) return [];
    const nodeTimeoutMs = await askNodeTimeoutMs(this.#context.pool.at(source));
    const limitBytes = Math.min(largestKeyBytes(nodeTimeoutMs), maxPayloadBytes(target.settings));
    const found: LargeSlot[] = [];
    for (const large of suspects.filter(({ blockMs }) => blockMs >= nodeTimeoutMs / 2)) {
      const search = () => this.#findLargeKey(source, large, limitBytes);
      const obstacle =
        obstacleIn(facts, source) ??
        (await this.#obstacles.getOrInsertComputed(`${large.slot} ${limitBytes}`, search));
      found.push({ ...large, source: source.name, obstacle });
    }
    return found;
  }

  /** Asks for the size of every key of the slot, because one that MIGRATE cannot carry would leave the slot open. */
  async #findLargeKey(
    source: Server,
    { slot, keys }: CountedSlot,
    limitBytes: number,
  ): Promise<string | undefined> {
    if (memoryOf(source.info).dataBytes <= limitBytes) return undefined;
    const { pool, signal } = this.#context;
    const client = pool.at(source);
    let [measured, shownPercent] = [0, -1];
    for await (const page of scanSlot(client, slot, serverHas(source.info, 'stores-javascript-objects'))) {
      const sizes = await measureKeys(client, page, limitBytes);
      if (sizes.includes(undefined) || signal.aborted) return unknownSizes;
      const key = page.find((_, index) => (sizes[index] ?? 0) > limitBytes);
      if (key !== undefined)
        return `MIGRATE cannot carry its key "${escapeKey(key)}", which has more than ${byteCount(limitBytes)}.`;
      measured += page.length;
      const percent = Math.min(100, Math.floor((100 * measured) / keys));
      if (percent > shownPercent)
        stillWaiting(
          this.#context,
          say`measuring the keys of slot ${slot} on ${mention(source.name)}, ${percent}%`,
        );
      shownPercent = percent;
    }
    // The first count includes keys that had expired, which SCAN deletes instead of listing them.
    const [left = keys] = await countKeys(client, [slot]);
    return measured >= leastFoundShare * Math.min(keys, left) ? undefined : unknownSizes;
  }
}

/** Measures as the move will. Undefined for a key whose size is denied. */
async function measureKeys(
  client: NodeClient,
  keys: readonly Buffer[],
  limitBytes: number,
): Promise<(number | undefined)[]> {
  const sizes = await askSizes(client, keys, false);
  for (const [index, key] of keys.entries())
    if (needsExactSize(sizes[index] ?? 0, limitBytes))
      sizes[index] = sizeIn(
        (await client.pipeline([sizeQuestion(key, false, true)], { repeatable: true }))[0],
      );
  return sizes;
}

const unknownSizes =
  'trib could not check with SCAN and MEMORY USAGE whether MIGRATE can carry all its keys.';

function obstacleIn(facts: Facts, source: Server): string | undefined {
  if (facts.plan.options.engine === 'atomic') return '--engine atomic forbids moving it with MIGRATE.';
  if (atomicOf(facts)?.mayFallBack !== true)
    return 'MIGRATE cannot be used instead; --engine migrate --dry-run says why.';
  return blessedKeysIn(source.info) > 0
    ? 'MIGRATE would drop the protection of keys from eviction.'
    : undefined;
}

/**
 * Yields the keys of a slot in pages; GETKEYSINSLOT has no cursor. Ends early if SCAN is denied. Valkey scans slot by slot,
 * and has the slot in the lowest 14 bits of its cursor. With `scansAll`, the server has no such cursor.
 */
async function* scanSlot(client: NodeClient, slot: number, scansAll: boolean): AsyncGenerator<Buffer[]> {
  let cursor = scansAll ? 0n : BigInt(slot);
  do {
    const [reply] = await client.pipeline([['SCAN', String(cursor), 'COUNT', keysPerScan]], {
      repeatable: true,
    });
    if (!Array.isArray(reply)) return;
    yield keysIn(reply[1]).filter((key) => keySlot(key.latin1Slice()) === slot);
    cursor = BigInt(String(reply[0]));
  } while (cursor !== 0n && (scansAll || Number(cursor % BigInt(SLOT_COUNT)) === slot));
}

export const largeSlotsRule: Rule = {
  name: 'large-slots',
  judge: ({ largeSlots = [] }) =>
    largeSlots.map(({ source, slot, keys, blockMs, obstacle }) => {
      const size = `Slot ${slot} has ${counted(keys, 'key')}`;
      const block = say`block ${mention(source)} for about ${roughly(Math.max(1000, blockMs))}`;
      if (obstacle === undefined)
        return note(say`${size}, so it moves with MIGRATE: an atomic migration would ${block}.`);
      const timeoutMs = Math.ceil((4 * blockMs) / 1000) * 1000;
      return warning(
        say`${size}. Its atomic migration will ${block}, which can cause a failover. ${obstacle}`,
        say`To prevent the failover, raise the node timeout for this move: ${advice`trib set-timeout ${source} ${timeoutMs}`}`,
      );
    }),
};

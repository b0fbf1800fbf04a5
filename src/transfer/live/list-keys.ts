/**
 * Lists the keys of a data set with SCAN. A key that exists all the time is listed at least once, because slots that
 * moved or failed over meanwhile are scanned again.
 */

import { isTemporary, NotNow, type Reply, ReplyError, refusal } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { namesIn, packedScan } from '../../client/scan-page.ts';
import { isAlmostFull, memoryOf } from '../../cluster/settings/memory.ts';
import type { KeyFilter } from '../../core/key-filter.ts';
import { say } from '../../core/text.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { KeyName } from '../write/entries.ts';
import { type DataSet, masterAt } from './data-set.ts';
import type { Scope } from './scope.ts';
import { allSlots, type Shard } from './shard.ts';

const usualCount = 1000;
/** Takes a master about 8 ms. */
const idleCount = 10_000;
/** By then, the throttle has seen whether there are other clients. */
const firstKeys = 10_000;
const surveyEveryMs = 500;

/** The slots for which one master is scanned in one database. */
interface Scan {
  readonly shard: Shard;
  readonly db: number;
  readonly slots: SlotSet;
  cursor: string;
  /** True if the master is almost at its memory limit. Undefined until that is first needed. */
  isFull?: boolean;
}

/** The names in one reply to SCAN, still to be filtered. */
export interface Page {
  readonly db: number;
  readonly list: Reply | undefined;
  readonly slots: SlotSet;
  readonly scope: Scope;
}

export function namesOf({ db, list, slots, scope }: Page): KeyName[] {
  return namesIn(list)
    .filter((key) => slots.has(keySlot(key)) && scope.hasKey(key))
    .map((key) => ({ db, key }));
}

export class KeyLister {
  readonly #data: DataSet;
  readonly #scope: Scope;
  /** The slots of the present pass, or of the first one. */
  #slots: SlotSet;
  readonly #failed: SlotSet;
  #scans: Scan[] = [];
  #surveys = 0;
  #surveyedMs = 0;
  readonly #only: Pick<KeyFilter, 'type' | 'database'>;
  /** About how many keys the servers have looked at. */
  scanned = 0;
  /** True once a slot is scanned again, or on two nodes. */
  mayRepeat = false;
  /** An idle master is asked for more keys at a time. */
  isIdle = (_master: NodeClient): boolean => false;

  /** `type` needs Redis 6.0. */
  constructor(
    data: DataSet,
    scope: Scope,
    slots = SlotSet.fromRanges(allSlots),
    only: Pick<KeyFilter, 'type' | 'database'> = {},
  ) {
    this.#only = only;
    this.#data = data;
    this.#scope = scope;
    this.#slots = slots;
    this.#failed = slots.copy();
  }

  /** Some keys, possibly none; undefined at the end. Throws a TribError, after which it can be called again. */
  async next(): Promise<KeyName[] | undefined> {
    const page = await this.nextPage();
    return page && namesOf(page);
  }

  async nextPage(): Promise<Page | undefined> {
    if (this.#slots.size === 0) return undefined;
    const [scan] = this.#scans;
    const nowMs = this.#data.pool.clock.monotonicMs();
    // A slot that moves away and back must be seen in between.
    if (scan === undefined || nowMs - this.#surveyedMs > surveyEveryMs) {
      await this.#data.survey();
      this.#surveyedMs = nowMs;
    }
    if (scan === undefined) {
      this.#planPass();
      return { db: 0, list: [], slots: this.#slots, scope: this.#scope };
    }
    try {
      const page = await this.#advance(scan);
      if (scan.cursor === '0') this.#scans.shift();
      return page;
    } catch (error) {
      if (isTemporary(error)) this.#failed.addAll((this.#scans.shift() as Scan).slots);
      throw error;
    }
  }

  #planPass(): void {
    const { shards, databases, surveys } = this.#data;
    const isLeft = (slot: number): boolean =>
      this.#failed.has(slot) || this.#data.hasMoved(slot, this.#surveys);
    if (this.#surveys > 0) this.#slots = new SlotSet([...this.#slots].filter(isLeft));
    this.#failed.clear();
    const hasOpen = shards.some(({ importing }) => importing.some((slot) => this.#slots.has(slot)));
    this.mayRepeat ||= hasOpen || (this.#surveys > 0 && this.#slots.size > 0);
    this.#surveys = surveys;
    const wanted = databases.filter(
      (db) => this.#scope.hasDatabase(db) && db === (this.#only.database ?? db),
    );
    const scansOf = (shard: Shard, held: readonly SlotRange[]): Scan[] => {
      const slots = this.#slots.within(held);
      const scanned = slots.size === 0 ? [] : wanted;
      return scanned.map((db) => ({ shard, db, slots, cursor: '0' }));
    };
    // The keys of an open slot move from its owner to the importing node, so that one comes last.
    this.#scans = [
      ...shards.flatMap((shard) => scansOf(shard, shard.slots)),
      ...shards.flatMap((shard) => scansOf(shard, rangesOf(shard.importing))),
    ];
  }

  /**
   * True if the scan may ask for long pages. A full master gets none, because it would evict keys for the
   * reply.
   */
  async #takesLongPages(scan: Scan, client: NodeClient): Promise<boolean> {
    if (this.scanned < firstKeys || !this.isIdle(client)) return false;
    scan.isFull ??= isAlmostFull(memoryOf(await client.info('memory')));
    return !scan.isFull;
  }

  async #advance(scan: Scan): Promise<Page> {
    const { shard, db, slots } = scan;
    const client = this.#data.pool.at(shard).in(this.#data.swap(db));
    const scanCount = (await this.#takesLongPages(scan, client)) ? idleCount : usualCount;
    const match = this.#scope.scanPattern;
    const command = [
      'SCAN',
      scan.cursor,
      'COUNT',
      scanCount,
      ...(match === undefined ? [] : ['MATCH', Buffer.from(match, 'latin1')]),
      ...(this.#only.type === undefined ? [] : ['TYPE', this.#only.type]),
    ];
    await this.#data.beforeBatch(client, ['SCAN']);
    const [reply, info] = await client.pipeline([packedScan(command), ['INFO', 'replication']]);
    if (reply instanceof ReplyError && !reply.isPassing) throw refusal(shard.address, command, reply);
    // A cursor is only valid in the process that returned it.
    if (masterAt(shard.address, info).id !== shard.position.id || !Array.isArray(reply))
      throw new NotNow(say`${mention(shard.address)} has restarted or failed over.`);
    scan.cursor = String(reply[0]);
    this.scanned += scanCount;
    return { db, list: reply[1], slots, scope: this.#scope };
  }
}

/** Lists keys until one fits. Throws a TribError. */
export async function hasKeys(lister: KeyLister, fits = (_name: KeyName) => true): Promise<boolean> {
  for (let names = await lister.next(); names !== undefined; names = await lister.next())
    if (names.some(fits)) return true;
  return false;
}

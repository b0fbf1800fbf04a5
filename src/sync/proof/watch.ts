/** Learns from the masters of the target which keys change without the sync, and in which slots it may have missed some. */

import { NotNow, ReplyError, withoutArguments } from '../../client/command.ts';
import { Invalidations } from '../../client/invalidations.ts';
import { allEnded } from '../../core/all-ended.ts';
import { say, type Text } from '../../core/text.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import type { Scope } from '../../transfer/live/scope.ts';
import type { Shard } from '../../transfer/live/shard.ts';
import { type KeyName, writingLane } from '../../transfer/write/entries.ts';
import { type Consumers, countConsumers } from './write-counts.ts';

/** Beyond this, only the slots of further keys are remembered. */
const maxChangedKeys = 200_000;

interface Watched {
  shard: Shard;
  /** Undefined if the master refuses to report. */
  readonly invalidations: Invalidations | undefined;
  groupCalls: number;
  /** At the last `catchUp`. */
  blockingCalls: Consumers['blockingCalls'];
}

export class Watch {
  readonly #target: DataSet;
  readonly #scope: Scope;
  readonly #masters = new Map<string, Watched>();
  /** The keys that have changed, in any database, with the ID of the master that has reported each. */
  changed = new Map<string, string>();
  /** Slots in which keys may have changed without a report. */
  readonly gaps = new SlotSet();
  /** Why a master reports nothing. */
  refusal: Text | undefined;
  /** Counts the surveys at which consumer groups had been used, which servers do not report. */
  groupUses = 0;
  #isClosed = false;

  constructor(target: DataSet, scope: Scope) {
    this.#target = target;
    this.#scope = scope;
  }

  /** Resolves when all changes before the call are in `changed` or `gaps`. Throws a TribError. */
  async catchUp(): Promise<void> {
    const { shards } = this.#target;
    for (const [name, { invalidations }] of this.#masters) {
      if (shards.some((shard) => nameOf(shard) === name)) continue;
      invalidations?.close();
      this.#masters.delete(name);
    }
    await allEnded(shards.map((shard) => this.#catchUpWith(shard)));
  }

  /** True if consumer groups have been used by now, as far as that concerns these keys. Throws a TribError. */
  async hasGroupUses(names: readonly KeyName[]): Promise<boolean> {
    if (this.groupUses > 0) return true;
    const owners = new Set(names.map(({ key }) => this.#target.router.of(keySlot(key))?.id));
    const masters = [...this.#masters.values()].filter(
      ({ shard }) => owners.has(shard.id) || shard.importing.length > 0,
    );
    await allEnded(masters.map((watched) => this.#countGroupUses(watched, watched.shard)));
    return this.groupUses > 0;
  }

  /** False if no master can have served a blocked client since `catchUp`. Throws a TribError. */
  async mayHaveWorkers(): Promise<boolean> {
    const asking = this.#target.shards.map(async (shard) => {
      const before = this.#masters.get(nameOf(shard))?.blockingCalls;
      return before === undefined || before !== (await countConsumers(this.#target, shard)).blockingCalls;
    });
    return (await Promise.all(asking)).includes(true);
  }

  close(): void {
    this.#isClosed = true;
    for (const { invalidations } of this.#masters.values()) invalidations?.close();
  }

  async #catchUpWith(shard: Shard): Promise<void> {
    const watched = this.#masters.get(nameOf(shard));
    if (watched === undefined) return this.#begin(shard);
    const [{ blockingCalls }, isWhole] = await Promise.all([
      this.#countGroupUses(watched, shard),
      watched.invalidations?.catchUp() ?? true,
    ]);
    watched.shard = shard;
    watched.blockingCalls = blockingCalls;
    if (isWhole) return;
    watched.invalidations?.close();
    this.#masters.delete(nameOf(shard));
    await this.#begin(shard);
  }

  async #countGroupUses(watched: Watched, shard: Shard): Promise<Consumers> {
    const consumers = await countConsumers(this.#target, shard);
    if (consumers.groupCalls !== watched.groupCalls) this.groupUses++;
    watched.groupCalls = consumers.groupCalls;
    return consumers;
  }

  async #begin(shard: Shard): Promise<void> {
    const { pool } = this.#target;
    const consumers = await countConsumers(this.#target, shard);
    const listener = pool.separate(shard);
    // The writing connection asks for the reports, because the master then leaves out that connection's
    // writes.
    const writer = pool.at(shard, writingLane).in(this.#target.chosenDb);
    const opened = await Invalidations.open(writer, listener, {
      ...{ clock: pool.clock, timeoutMs: pool.options.replyTimeoutMs, prefixes: this.#scope.prefixes },
      onChange: (keys) => this.#onChange(keys, shard.id),
      onGap: () => this.#addGap(this.#masters.get(nameOf(shard))?.shard ?? shard),
    }).finally(() => listener.close());
    const invalidations = opened instanceof ReplyError ? undefined : opened;
    if (opened instanceof ReplyError) {
      const reply = say`${mention(shard.address)} replied: ${withoutArguments(opened)}`;
      if (opened.isPassing) throw new NotNow(reply);
      this.refusal ??= reply;
    }
    if (this.#isClosed) invalidations?.close();
    this.#masters.set(nameOf(shard), { shard, invalidations, ...consumers });
    // The master may have gained slots before the tracking began.
    const present = (await this.#target.survey().finally(() => this.#addGap(shard))).find(
      ({ id }) => id === shard.id,
    );
    if (present !== undefined) this.#addGap(present);
  }

  #onChange(keys: readonly string[], master: string): void {
    for (const key of keys) {
      if (!this.#scope.hasKey(key)) continue;
      if (this.changed.size < maxChangedKeys) this.changed.set(key, master);
      else this.gaps.add(keySlot(key));
    }
  }

  #addGap({ slots, importing }: Shard): void {
    this.gaps.addAll(SlotSet.fromRanges(slots));
    for (const slot of importing) this.gaps.add(slot);
  }
}

/** A master that was a replica in between has a new replication ID. */
function nameOf({ id, position }: Shard): string {
  return `${id} ${position.id}`;
}

/**
 * Implements --durable: a batch is on this machine's disk before MIGRATE takes it from its source, and stays there until the
 * target's replicas and files have it. evidence/put-back.ts reads the copies after a failure.
 */

import { type Command, type Reply, ReplyError } from '../../client/command.ts';
import { expectSystemError } from '../../core/expected-errors.ts';
import { Semaphore } from '../../core/semaphore.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { isRedirection } from '../../protocol/text/server-replies.ts';
import { transferToleranceMs } from '../../transfer/copy-difference.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import { commandsOfReading } from '../../transfer/read-copies.ts';
import { refuseAny } from '../../transfer/slot-commands.ts';
import { replicateSlots } from '../actions.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';
import type { KeyEscrow, SentBatches } from '../migrate/slot-drainer.ts';
import { saveTarget } from '../recovery/save-target.ts';
import { isSameMaster } from '../verdict/audit.ts';
import type { BatchCopy, CopyRecord, KeyCopy } from './batches.ts';
import { cannotWrite } from './evidence.ts';
import type { EvidenceFolder } from './folder.ts';
import { RecordFile } from './record-file.ts';
import type { Leg } from './records.ts';

/** When the copies of a move take this much, the target saves, and they are deleted. */
const maxEscrowBytes = 2 ** 30;
/** Requests run beside each other, and a checkpoint takes all places. */
const places = 64;

export class Escrow implements KeyEscrow {
  readonly #ends: Ends;
  readonly #leg: Leg;
  readonly #context: MoveContext;
  readonly #folder: EvidenceFolder;
  readonly #file: RecordFile<CopyRecord>;
  readonly #turns = new Semaphore(places);
  readonly #maxBytes: number;
  #batches = 0;

  constructor(ends: Ends, leg: Leg, context: MoveContext) {
    this.#ends = ends;
    this.#leg = leg;
    this.#context = context;
    this.#folder = context.evidence.folder as EvidenceFolder;
    this.#file = new RecordFile(
      this.#folder.pathOfCopies(leg.target.id, `${context.clock.nowMs()}-${leg.id}`),
    );
    this.#maxBytes = context.maxCopyBytes ?? maxEscrowBytes;
  }

  async during(
    batches: readonly SlotKeys[],
    migrate: (prior: readonly Command[]) => Promise<SentBatches>,
  ): Promise<SentBatches> {
    const isFull = (): boolean => this.#file.bytes >= this.#maxBytes;
    if (isFull()) await this.#turns.run(async () => isFull() && this.#checkpoint(), places);
    return this.#turns.run(async () => {
      const copies = await this.#copy(batches);
      await this.#write({ batches: copies }, true);
      // Clients can change a key until MIGRATE, so the same request reads it again. Without clients, only whether it exists.
      const rereads = this.#context.pace?.throttle.isUnused(this.#ends.source) !== true;
      const sent = await migrate(batches.flatMap(({ keys }) => questionsFor(keys, rereads)));
      const replies = [...sent.prior];
      const outcomes = batches.map(({ keys }, index) => {
        const copy = copies[index] as BatchCopy;
        const now = this.#copiesIn(
          keys,
          replies.splice(0, keys.length * (rereads ? 2 : 1)),
          rereads ? undefined : copy.keys,
        );
        const stayed = new Set(sent.stayed[index]?.map((key) => key.toString('base64')));
        const left = now.filter(([key]) => !stayed.has(key));
        return { id: copy.id, keys: areAlike(left, copy.keys) ? undefined : left };
      });
      await this.#write({ sent: outcomes }, false);
      return sent;
    });
  }

  /** At the end of the move. Throws a TribError. */
  async finish(): Promise<void> {
    if (this.#file.bytes > 0 && (await this.#checkpoint())) this.#context.evidence.saved.add(this.#leg);
  }

  close(): void {
    this.#file.close();
  }

  /** False after an interruption. */
  async #checkpoint(): Promise<boolean> {
    if (!(await saveTarget(this.#ends.target, this.#context))) return false;
    await replicateSlots(this.#ends, [], this.#context);
    if (!isSameMaster(this.#leg, await this.#ends.target.info()))
      throw new EndChanged(`${formatAddress(this.#ends.target.address)} has failed over.`);
    this.#file.remove();
    return true;
  }

  async #copy(batches: readonly SlotKeys[]): Promise<BatchCopy[]> {
    const { source, target } = this.#ends;
    const { pace, guards } = this.#context;
    pace?.throttle.noteOwn(source, commandsOfReading);
    const questions = batches.flatMap(({ keys }) => questionsFor(keys, true));
    const replies = await source.in(batches[0]?.database ?? 0).pipeline(questions, { repeatable: true });
    // The source redirects for a key that it no longer has.
    refuseAny(
      source,
      questions,
      replies.map((reply) => (reply instanceof ReplyError && isRedirection(reply.message) ? null : reply)),
    );
    const position = { replicationId: this.#leg.replicationId, fromOffset: guards.of(target).offset };
    return batches.map(({ slot, database, keys }) => ({
      ...{ id: this.#batches++, slot, database, ...position },
      keys: this.#copiesIn(keys, replies.splice(0, 2 * keys.length)),
    }));
  }

  /** Reads the replies to `questionsFor`. `earlier`: the copies whose values were not asked again. */
  #copiesIn(keys: readonly Buffer[], replies: readonly Reply[], earlier?: readonly KeyCopy[]): KeyCopy[] {
    const nowMs = this.#context.clock.nowMs();
    const known = new Map(earlier?.map(([key, payload]) => [key, payload]));
    const copies: KeyCopy[] = [];
    for (const [index, key] of keys.entries()) {
      const [name, ttl, dump] = [key.toString('base64'), replies[index], replies[keys.length + index]];
      const payload = Buffer.isBuffer(dump) ? dump.toString('base64') : known.get(name);
      if (typeof ttl === 'number' && ttl !== -2 && payload !== undefined)
        copies.push([name, payload, ttl < 0 ? 0 : nowMs + ttl]);
    }
    return copies;
  }

  async #write(record: CopyRecord, syncs: boolean): Promise<void> {
    try {
      this.#file.append(record);
      if (syncs) await this.#file.sync();
    } catch (error) {
      expectSystemError(error);
      throw cannotWrite(this.#folder, error);
    }
  }
}

function questionsFor(keys: readonly Buffer[], withValues: boolean): Command[] {
  return [...keys.map((key) => ['PTTL', key]), ...(withValues ? keys.map((key) => ['DUMP', key]) : [])];
}

function areAlike(copies: readonly KeyCopy[], others: readonly KeyCopy[]): boolean {
  const isAlike = ([, payload, expireAtMs]: KeyCopy, index: number): boolean =>
    payload === others[index]?.[1] && Math.abs(expireAtMs - others[index][2]) <= transferToleranceMs;
  return copies.length === others.length && copies.every(isAlike);
}

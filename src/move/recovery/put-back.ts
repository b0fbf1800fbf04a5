/**
 * Restores the keys that a failed target has lost from the copies of --durable. Overwrites nothing.
 *
 * A key that is missing may also have arrived, and been deleted by a client. But a failure loses only the end of the target's
 * writes. So a batch that began beyond the offset which the present master has kept is lost, and all keys before the last one
 * that it has unchanged have arrived.
 */

import { type Command, isTemporary, type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import { note, warning } from '../../context/events.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { retry } from '../../core/poll.ts';
import { DUMP_FOOTER_BYTES } from '../../protocol/rdb/dump.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { isBusyKeyError, isRedirection } from '../../protocol/text/server-replies.ts';
import { refuseAny } from '../../transfer/slot-commands.ts';
import type { MoveContext } from '../context.ts';
import { type BatchCopy, type KeyCopy, readBatches } from '../journal/batches.ts';
import type { EvidenceFolder } from '../journal/folder.ts';
import type { Masters } from '../journal/leg.ts';
import type { Leg } from '../journal/records.ts';
import { isTaken, type SlotState } from '../protocol.ts';
import type { Activity } from '../verdict/judge.ts';
import { keysPerRemoval } from '../verdict/judge.ts';
import { SetAside } from './set-aside.ts';

interface Failure {
  readonly leg: Leg;
  /** See `keptOffset`. */
  readonly kept: number | undefined;
  /** Those that may lack keys. */
  readonly slots: SlotSet;
  readonly stateOf: (slot: number) => SlotState;
  readonly activity: Activity;
}

/** After a longer gap, only this many unchanged keys prove an arrival: a client may have written one anew with the same value. */
const runOfKeys = 8;

type Whereabouts = 'on the source' | 'unchanged' | 'changed' | 'missing';

/** Returns the slots in which a client may have created a lost key anew. Throws a TribError. */
export async function putBack(
  failure: Failure,
  masters: Masters,
  context: Context & Pick<MoveContext, 'evidence'>,
): Promise<SlotSet> {
  const { evidence, emit } = context;
  const folder = evidence.folder as EvidenceFolder;
  const paths = folder.copiesFor(evidence.legs.map(({ target }) => target));
  const aside = new SetAside(folder.pathOfSetAside(context.random.hex(8)));
  const restorer = new Restorer(failure, masters, aside, context);
  try {
    await restorer.findLastArrival(readBatches(paths, failure.slots));
    for await (const batch of readBatches(paths, failure.slots)) await restorer.restore(batch);
    aside.end();
  } catch (error) {
    if (error instanceof TribError) throw error;
    expectSystemError(error);
    throw new TribError('failed', `Cannot use the copies in ${folder.dir}: ${reasonOf(error)}.`, {
      cause: error,
    });
  }
  const { restored, unsure, rewritten } = restorer;
  if (aside.count > 0)
    emit(
      warning(
        `Clients have changed ${counted(aside.count, 'moved key')}, perhaps after the target had lost their contents. trib has not overwritten them. Their contents at the time of the move are in ${aside.path}: load it into a spare server to compare, and then delete it.`,
      ),
    );
  if (restored > 0)
    emit(
      note(
        `Put back ${counted(restored, 'key')} that ${formatAddress(masters.target.address)} lacked after the failure.`,
      ),
    );
  if (unsure.size > 0)
    emit(
      warning(
        `If a key of ${nameSlots(unsure)} was changed or deleted after its move, and the target has lost that too, its earlier value is back.`,
      ),
    );
  return rewritten;
}

class Restorer {
  restored = 0;
  /** Slots with a restored key that may have been deleted instead of lost. */
  readonly unsure = new SlotSet();
  readonly rewritten = new SlotSet();
  readonly #failure: Failure;
  readonly #masters: Masters;
  readonly #aside: SetAside;
  readonly #context: Context;
  /** How many of the next keys are known to have arrived. */
  #arrived = 0;

  constructor(failure: Failure, masters: Masters, aside: SetAside, context: Context) {
    this.#aside = aside;
    this.#failure = failure;
    this.#masters = masters;
    this.#context = context;
  }

  async findLastArrival(batches: ReturnType<typeof readBatches>): Promise<void> {
    const { removals, hasWrites } = this.#failure.activity;
    if (removals === 0 && !hasWrites) return;
    let [before, missing, gap, unchanged] = [0, 0, 0, 0];
    for await (const batch of batches) {
      if (this.#isBeyondKept(batch)) return;
      for (const found of await this.#find(batch)) {
        before++;
        if (found === 'missing') [missing, gap, unchanged] = [missing + 1, gap + 1, 0];
        // Clients cannot have deleted all of these.
        if (missing > removals * keysPerRemoval) return;
        if (found === 'unchanged' && (gap <= runOfKeys || ++unchanged >= runOfKeys))
          [this.#arrived, gap] = [before, 0];
      }
    }
  }

  async restore(batch: BatchCopy & { readonly isSent: boolean }): Promise<void> {
    const { slot, database, keys } = batch;
    const mayBeDeleted = this.#failure.activity.removals > 0;
    const arrived = Math.min(this.#arrived, keys.length);
    this.#arrived -= arrived;
    if (mayBeDeleted && arrived === keys.length) return;
    const found = await this.#find(batch);
    const setAside = ([key, payload]: KeyCopy): void => {
      this.rewritten.add(slot);
      this.#aside.add(database, bytesOf(key), bytesOf(payload));
    };
    // Without writes, only the order of elements in a payload can differ.
    if (this.#failure.activity.hasWrites)
      keys.filter((_, index) => index >= arrived && found[index] === 'changed').forEach(setAside);
    const nowMs = this.#context.clock.nowMs();
    const lost = keys
      .filter((_, index) => found[index] === 'missing' && (index >= arrived || !mayBeDeleted))
      .filter(([, , expireAtMs]) => expireAtMs === 0 || expireAtMs > nowMs);
    const commands = lost.map(([key, payload, expireAtMs]) => [
      'RESTORE-ASKING',
      bytesOf(key),
      expireAtMs && expireAtMs - nowMs,
      bytesOf(payload),
    ]);
    if (commands.length === 0) return;
    // A repair may have closed the slot, and left it with the source.
    const owner = this.#masters[this.#failure.stateOf(slot) === 'stable' ? 'source' : 'target'];
    const replies = await this.#send(owner.in(database), commands, isBusyKeyError);
    const refused = lost.filter((_, index) => replies[index] instanceof ReplyError);
    refused.forEach(setAside);
    this.restored += lost.length - refused.length;
    if (mayBeDeleted && !(batch.isSent && this.#isBeyondKept(batch) && !this.#isServed(slot)))
      this.unsure.add(slot);
  }

  /** True if clients may have reached the slot on the present target, where a deletion of a lost key leaves no trace. */
  #isServed(slot: number): boolean {
    return this.#failure.stateOf(slot) !== 'importing';
  }

  #isBeyondKept({ replicationId, fromOffset }: BatchCopy): boolean {
    const { leg, kept } = this.#failure;
    return replicationId === leg.replicationId && kept !== undefined && fromOffset >= kept;
  }

  async #find({ slot, database, keys }: BatchCopy): Promise<Whereabouts[]> {
    const { source, target } = this.#masters;
    const state = this.#failure.stateOf(slot);
    const names = keys.map(([key]) => bytesOf(key));
    const [times, payloads] = await Promise.all([
      this.#send(source.in(database), isTaken(state) ? [] : names.map((key) => ['PTTL', key]), isRedirection),
      this.#send(
        target.in(database),
        state === 'stable' ? [] : names.flatMap((key) => [['ASKING'], ['DUMP', key]]),
      ),
    ]);
    return keys.map(([, copy], index) => {
      const [time, payload] = [times[index], payloads[2 * index + 1]];
      if (typeof time === 'number' && time !== -2) return 'on the source';
      if (!Buffer.isBuffer(payload)) return 'missing';
      const withoutFooter = (dump: Buffer): Buffer => dump.subarray(0, -DUMP_FOOTER_BYTES);
      return withoutFooter(payload).equals(withoutFooter(bytesOf(copy))) ? 'unchanged' : 'changed';
    });
  }

  /** Waits while the cluster is down, as right after a restart. Throws for an error reply that is not expected. */
  async #send(
    client: NodeClient,
    commands: readonly Command[],
    isExpected = (_: string) => false,
  ): Promise<Reply[]> {
    const { clock, joinTimeoutMs } = this.#context;
    const send = async (): Promise<Reply[]> => {
      const replies = await client.pipeline(commands, { repeatable: true });
      refuseAny(
        client,
        commands,
        replies.map((reply) => (reply instanceof ReplyError && isExpected(reply.message) ? null : reply)),
      );
      return replies;
    };
    if (commands.length === 0) return [];
    return retry(send, { clock, timeoutMs: joinTimeoutMs, isTemporary });
  }
}

function bytesOf(base64: string): Buffer {
  return Buffer.from(base64, 'base64');
}

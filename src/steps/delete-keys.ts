/** Deletes the keys that pass a filter with UNLINK, wherever their slots are. Running it again deletes the rest. */

import type { StepContext, StepOutcome } from '../context/context.ts';
import { allEnded } from '../core/all-ended.ts';
import { counted } from '../core/counted.ts';
import { say } from '../core/text.ts';
import { unavoidable } from '../core/unavoidable.ts';
import { keyProgress, warning } from '../events/events.ts';
import { Conflict } from '../jobs/conflict.ts';
import { type DeleteKeys, maxDeleted } from '../plan/steps/delete-keys.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { KeyScan } from '../transfer/live/key-scan.ts';
import { openClusterOf } from '../transfer/live/open.ts';
import { accepted } from '../transfer/live/read-keys.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import type { KeyName } from '../transfer/write/entries.ts';

const countLastsMs = 1000;

/** Throws a TribError ("unsafe") if far more keys match than the plan says, and Interrupted. */
export async function deleteKeys(step: DeleteKeys, context: StepContext): Promise<StepOutcome> {
  const data = await openClusterOf(step.nodes, context);
  const deletion = new Deletion(step, data, context);
  try {
    await deletion.run();
    return deletion.deleted > 0 ? 'done' : 'already';
  } finally {
    data.close();
    const { deleted, isExact, isComplete } = deletion;
    context.emit({ type: 'deletion-ended', deleted, isExact, isComplete });
  }
}

class Deletion {
  readonly #step: DeleteKeys;
  readonly #data: DataSet;
  readonly #context: StepContext;
  #matching = 0;
  /** The keys that are being deleted on all masters. They count towards the limit. */
  #underWay = 0;
  deleted = 0;
  /** False if replies were lost, or a new master may have brought keys back. */
  isExact = true;
  isComplete = false;

  constructor(step: DeleteKeys, data: DataSet, context: StepContext) {
    this.#step = step;
    this.#data = data;
    this.#context = context;
  }

  async run(): Promise<void> {
    const [data, context] = [this.#data, this.#context];
    await this.#count();
    while (!this.isComplete) {
      const before = data.shards.map(({ position }) => position.id);
      await this.#deleteAll();
      const after = await retryOn([data], context, async () => {
        await allEnded(data.shards.map((shard) => context.guards.of(shard).settle(context)));
        return data.survey();
      });
      // A promoted replica or a restarted master may lack the last deletions.
      this.isComplete = after.every(({ position }) => before.includes(position.id));
      this.isExact &&= this.isComplete;
    }
    for (const shard of data.shards) {
      const hasReplica = data.layout.lines.some(({ masterId }) => masterId === shard.id);
      if (!hasReplica || context.guards.of(shard).hasLiveReplica) continue;
      const message = unavoidable(
        'returning-keys',
        say`No replica of ${mention(shard.address)} is known to have the deletions. If one takes over before it has caught up, the keys come back.`,
      );
      context.emit(warning(message));
    }
  }

  /** The plan may be old, so the keys are counted again unless this process has just done that. */
  async #count(): Promise<void> {
    const { clock, learned } = this.#context;
    const { keysCountedMs = Number.NEGATIVE_INFINITY } = learned;
    if (clock.monotonicMs() - keysCountedMs < countLastsMs) {
      this.#matching = this.#step.keys;
      return;
    }
    const scan = new KeyScan(this.#data, this.#step, this.#context);
    for await (const keys of scan.batches(({ length }) => length)) {
      this.#matching += keys;
      if (this.#matching > maxDeleted(this.#step) && !scan.mayRepeat) throw this.#tooMany();
    }
  }

  async #deleteAll(): Promise<void> {
    const { pace, signal, emit } = this.#context;
    // The deleted keys are the progress now.
    const scan = new KeyScan(this.#data, this.#step, {
      ...this.#context,
      emit: (event) => event.type !== 'progress' && emit(event),
    });
    let hasFailed = false;
    const deleteBatch = async (names: KeyName[]): Promise<void> => {
      while (names.length > 0 && !hasFailed) {
        const room = maxDeleted(this.#step) - this.deleted - this.#underWay;
        if (room <= 0) throw this.#tooMany();
        const some = names.splice(0, Math.min(room, pace?.keysPerRequest ?? room));
        this.#underWay += some.length;
        await pace?.pass(some.length, signal);
        // A key may have changed while it waited for its turn.
        await retryOn([this.#data], this.#context, async () => this.#unlink(await scan.stillPassing(some)));
        this.#underWay -= some.length;
      }
    };
    await scan.workOn((names) =>
      deleteBatch(names).catch((error: unknown) => {
        hasFailed = true;
        throw error;
      }),
    );
  }

  async #unlink(names: readonly KeyName[]): Promise<void> {
    const { emit } = this.#context;
    const answers = await this.#data.askEach(names, ['UNLINK']).catch((error: unknown) => {
      this.isExact = false;
      throw error;
    });
    const keys = answers.filter(({ replies }) => replies[0] === 1).length;
    this.deleted += keys;
    emit({ type: 'keys-deleted', keys });
    emit(keyProgress('scan', this.deleted, this.#matching));
    for (const answer of answers) accepted(answer, 'UNLINK');
  }

  #tooMany(): Conflict {
    const approved = counted(this.#step.keys, 'key');
    return new Conflict(
      `More than ${maxDeleted(this.#step)} keys match, but the plan was made for ${approved}.`,
      {
        hint: 'To see what matches now, run trib delete-keys again.',
      },
    );
  }
}

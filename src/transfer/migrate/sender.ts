/**
 * Sends keys with MIGRATE and adapts the number of keys per command to the time for which the source is busy.
 *
 * The source executes all queued commands in one turn of its event loop and replies at the end, while its clients
 * wait. So MIGRATE commands whose replies arrive together are measured together.
 */

import type { Command, Reply } from '../../client/command.ts';
import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isBulkTooLong } from '../../protocol/text/request-limit.ts';
import type { StepContext } from '../../runtime/context.ts';
import { allowedPauseMs } from '../../runtime/context.ts';
import { askSizes } from '../../survey/key-samples.ts';
import { BatchSize } from './batch-size.ts';
import type { SizeGuard } from './large-keys.ts';
import { type MigrateWay, migrateCommand, replyTimeoutMs } from './migrate.ts';
import { refuseOversized } from './oversized.ts';

interface SenderEnds {
  readonly source: NodeClient;
  readonly target: NodeClient;
  readonly lost?: AbortController | undefined;
}

interface Turn {
  readonly startMs: number;
  endMs: number;
  keys: number;
  count: number;
}

export class Sender {
  readonly #context: StepContext;
  readonly #guard: SizeGuard;
  readonly #size: BatchSize;
  readonly #minKeys: number;
  #lastReplyMs = 0;
  /** Consecutive MIGRATE commands whose connection to the target broke. */
  #breaks = 0;
  #turn: Turn | undefined;

  /** `minKeys`: minimum number of keys per command, unless the operator chose a number. */
  constructor(guard: SizeGuard, context: StepContext, minKeys = 1) {
    this.#guard = guard;
    this.#context = context;
    this.#minKeys = minKeys;
    this.#size = new BatchSize(context.moveOptions.pipeline, () => allowedPauseMs(context));
  }

  /** Number of keys for the next MIGRATE. */
  get batchKeys(): number {
    const { moveOptions, pace } = this.#context;
    const keys = moveOptions.pipeline ?? Math.max(this.#minKeys, this.#size.keys);
    return Math.min(keys, pace?.portionKeys ?? Number.POSITIVE_INFINITY);
  }

  /** Returns the replies to MIGRATE and to the commands pipelined after it. Waits for the guard of the target first. */
  async send(
    { source, target, lost }: SenderEnds,
    way: Omit<MigrateWay, 'timeoutMs'>,
    keys: readonly Buffer[],
    next: readonly Command[] = [],
  ): Promise<Reply[]> {
    const { guards, emit, signal } = this.#context;
    const guard = guards?.of(target.address);
    const transmit = (): Promise<Reply[]> => this.#transmit(source, way, keys, next);
    const batch = { database: way.database ?? 0, keys };
    const replies = await (guard?.send(batch, { emit, signal, lost }, transmit) ?? transmit());
    const [reply] = replies;
    const failure = reply instanceof ReplyError ? reply.message : '';
    // One broken connection has many possible causes.
    this.#breaks = failure.startsWith('IOERR') ? this.#breaks + 1 : 0;
    if (this.#breaks > 2 || isBulkTooLong(failure)) {
      const sizes = await askSizes(source, keys, true);
      await refuseOversized(
        target,
        keys.map((key, index) => ({ key, bytes: sizes[index] ?? 0 })),
        failure,
      );
    }
    return replies;
  }

  async #transmit(
    source: NodeClient,
    way: Omit<MigrateWay, 'timeoutMs'>,
    keys: readonly Buffer[],
    next: readonly Command[],
  ): Promise<Reply[]> {
    const { clock, moveOptions } = this.#context;
    const { timeoutMs } = moveOptions;
    const sentMs = clock.monotonicMs();
    const replies = await source.pipeline([migrateCommand({ ...way, timeoutMs }, keys), ...next], {
      timeoutMs: replyTimeoutMs(timeoutMs),
    });
    this.#measure(keys.length, sentMs, clock.monotonicMs());
    return replies;
  }

  #measure(keys: number, sentMs: number, nowMs: number): void {
    let turn = this.#turn;
    if (turn === undefined) {
      turn = { startMs: Math.max(sentMs, this.#lastReplyMs), endMs: nowMs, keys: 0, count: 0 };
      this.#turn = turn;
      this.#context.clock.after(0, () => this.#learn());
    }
    turn.keys += keys;
    turn.count++;
    turn.endMs = nowMs;
    this.#lastReplyMs = nowMs;
  }

  #learn(): void {
    const turn = this.#turn;
    this.#turn = undefined;
    if (turn === undefined) return;
    const keys = Math.ceil(turn.keys / turn.count);
    const tookMs = turn.endMs - turn.startMs;
    this.#size.learn(keys, tookMs);
    this.#guard.learn(keys, tookMs);
  }
}

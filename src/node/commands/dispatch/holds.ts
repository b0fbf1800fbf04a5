/**
 * Delays commands on keys that an asynchronous command uses (MIGRATE), and during a pause (CLIENT PAUSE, a
 * failover). A delayed session retries its command when the hold or pause ends.
 * Source: Redis networking.c pauseClients, BLOCKED_POSTPONE; Redis blocks the whole server instead of single keys.
 */
import type { Clock, Timer } from '../../../core/clock.ts';
import { defer } from '../../../core/real-time.ts';
import type { Session } from './session.ts';

/** Each reason has its own timeout. Source: server.h pause_purpose. */
export type PauseReason = 'client' | 'failover' | 'migration' | 'shutdown' | 'debugger';

/** Longest setTimeout delay; longer pauses re-arm. */
const longestTimerMs = 2 ** 31 - 1;

interface Pause {
  readonly what: 'write' | 'all';
  readonly untilMs: number;
  readonly timer: Timer;
}

export class Holds {
  readonly #clock: Clock;
  /** Number of holds per key, by database index. */
  readonly #keys = new Map<number, Map<string, number>>();
  readonly #pauses = new Map<PauseReason, Pause>();
  #waiting: Session[] = [];
  #pausedAll = false;
  #pausedWrites = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** True if any key is held. */
  get anyKey(): boolean {
    return this.#keys.size > 0;
  }

  /** True if all commands of clients wait. */
  get pausedAll(): boolean {
    return this.#pausedAll;
  }

  get pausedWrites(): boolean {
    return this.#pausedWrites;
  }

  pausedFor(reason: PauseReason): boolean {
    return this.#pauses.has(reason);
  }

  /** Of the strictest pauses, the one that ends last. */
  get longestPause():
    | { readonly reason: PauseReason; readonly what: 'write' | 'all'; readonly untilMs: number }
    | undefined {
    const what = this.#pausedAll ? 'all' : 'write';
    const [longest] = [...this.#pauses]
      .filter(([, pause]) => pause.what === what)
      .sort(([, a], [, b]) => b.untilMs - a.untilMs);
    return longest && { reason: longest[0], what, untilMs: longest[1].untilMs };
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  isHeld(dbIndex: number, key: string): boolean {
    return this.#keys.get(dbIndex)?.has(key) ?? false;
  }

  /** Returns a function that releases the keys. Further calls of it do nothing. */
  holdKeys(dbIndex: number, keys: readonly string[]): () => void {
    let counts = this.#keys.get(dbIndex);
    if (counts === undefined) {
      counts = new Map();
      this.#keys.set(dbIndex, counts);
    }
    const held = counts;
    for (const key of keys) held.set(key, (held.get(key) ?? 0) + 1);
    let released = false;
    return () => {
      if (released) return;
      released = true;
      for (const key of keys) {
        const count = held.get(key) ?? 1;
        if (count > 1) held.set(key, count - 1);
        else held.delete(key);
      }
      if (held.size === 0 && this.#keys.get(dbIndex) === held) this.#keys.delete(dbIndex);
      this.#retryAll();
    };
  }

  /** Extends a pause for the same reason: the later end and the stricter mode win. */
  pause(reason: PauseReason, what: 'write' | 'all', untilMs: number): void {
    const before = this.#pauses.get(reason);
    before?.timer.cancel();
    const end = Math.max(untilMs, before?.untilMs ?? 0);
    const timer = this.#clock.after(Math.max(0, Math.min(end - this.#clock.nowMs(), longestTimerMs)), () =>
      this.#onTimeout(reason),
    );
    const strictest = before?.what === 'all' ? 'all' : what;
    this.#pauses.set(reason, { what: strictest, untilMs: end, timer });
    this.#refresh();
  }

  #onTimeout(reason: PauseReason): void {
    const pause = this.#pauses.get(reason);
    if (pause !== undefined && pause.untilMs > this.#clock.nowMs())
      this.pause(reason, pause.what, pause.untilMs);
    else this.unpause(reason);
  }

  unpause(reason: PauseReason): void {
    this.#pauses.get(reason)?.timer.cancel();
    if (!this.#pauses.delete(reason)) return;
    this.#refresh();
    this.#retryAll();
  }

  wait(session: Session): void {
    this.#waiting.push(session);
  }

  /** Removes a session whose connection was closed. */
  forget(session: Session): void {
    const at = this.#waiting.indexOf(session);
    if (at >= 0) this.#waiting.splice(at, 1);
  }

  close(): void {
    for (const pause of this.#pauses.values()) pause.timer.cancel();
    this.#pauses.clear();
    this.#waiting = [];
  }

  #refresh(): void {
    const pauses = [...this.#pauses.values()];
    this.#pausedAll = pauses.some((pause) => pause.what === 'all');
    this.#pausedWrites = pauses.length > 0;
  }

  /**
   * Retries in order of arrival; sessions that still must wait keep their order. Asynchronous, because commands are
   * atomic and this may run inside one.
   */
  #retryAll(): void {
    defer(() => {
      const waiting = this.#waiting;
      this.#waiting = [];
      for (const session of waiting) session.retry();
    });
  }
}

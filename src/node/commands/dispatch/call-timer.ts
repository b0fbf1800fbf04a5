/**
 * Measures when commands begin and how long they take. Reading the clock takes as long as a short command, so
 * consecutive brief commands are measured together and share the time evenly. All others are measured one by one.
 */
import type { Clock } from '../../../core/clock.ts';
import { Histogram } from '../table/histogram.ts';
import type { CommandStats } from '../table/table.ts';

export class CallTimer {
  /** Unix ms of the last `begin`. */
  readAtMs = 0;
  /** True if durations are recorded for percentiles (latency-tracking). */
  tracksLatency = true;
  readonly #clock: Clock;
  /** Monotonic time at which the last measurement ended and the next command begins. */
  #markMs = 0;
  /** Unix time minus monotonic time. */
  #wallOffsetMs = 0;
  /** Brief commands since the mark, grouped by consecutive calls of the same command. */
  #run: { stats: CommandStats; count: number }[] = [];
  #runCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts the first request of newly received data. */
  begin(): void {
    this.#markMs = this.#clock.monotonicMs();
    this.readAtMs = this.#clock.nowMs();
    this.#wallOffsetMs = this.readAtMs - this.#markMs;
  }

  /** Unix ms at which the next command begins, not counting brief commands that are not yet measured. */
  unixMs(): number {
    return Math.floor(this.#markMs + this.#wallOffsetMs);
  }

  /** Records the end of a brief command. */
  brief(stats: CommandStats): void {
    this.#runCount++;
    const last = this.#run.at(-1);
    if (last?.stats === stats) last.count++;
    else this.#run.push({ stats, count: 1 });
  }

  /** Ends a run of brief commands. Call before a command that is measured on its own, and after the last request. */
  settle(): void {
    if (this.#runCount === 0) return;
    const share = this.#elapsed() / this.#runCount;
    for (const { stats, count } of this.#run) this.record(stats, share, count);
    this.#run = [];
    this.#runCount = 0;
  }

  /** Measures a command that began at `startedMs` on this timer. Returns its duration in microseconds. */
  since(startedMs: number): number {
    this.#elapsed();
    return (this.#markMs - startedMs) * 1000;
  }

  /** Records calls that took `microseconds` each. */
  record(stats: CommandStats, microseconds: number, count = 1): void {
    stats.calls += count;
    stats.microseconds += microseconds * count;
    if (!this.tracksLatency) return;
    stats.latency ??= new Histogram();
    stats.latency.record(microseconds, count);
  }

  /** Monotonic ms at which the next command begins. */
  get markMs(): number {
    return this.#markMs;
  }

  /** Microseconds since the mark. Moves the mark to the current time. */
  #elapsed(): number {
    const nowMs = this.#clock.monotonicMs();
    const microseconds = (nowMs - this.#markMs) * 1000;
    this.#markMs = nowMs;
    return microseconds;
  }
}

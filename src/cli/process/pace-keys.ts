/**
 * Handles keys on the terminal of a running move: p pauses and continues, + and - change the rate, > and < the
 * maximum pause. The terminal is in raw mode meanwhile, so Ctrl-C and similar keys are turned into signals here.
 */

import { systemClock, type Timer } from '../../core/clock.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { isInForeground, signalFromKey } from '../../core/platform/processes.ts';
import { isWindows } from '../../core/platform/shell.ts';
import type { TribEvent } from '../../events/events.ts';
import { notesForServers } from '../../jobs/job.ts';
import type { PaceChange } from '../../jobs/messages.ts';
import { RateMeter } from '../../jobs/rate-meter.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import type { Pace, PaceLimits } from '../../throttle/pace.ts';

/** Signals that the terminal driver does not send in raw mode. */
const signals: Readonly<Record<string, NodeJS.Signals>> = {
  '\x03': 'SIGINT',
  '\x1a': 'SIGTSTP',
  '\x1c': 'SIGQUIT',
};

/** Matches one key, since one read may contain several. An arrow key has three characters. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: arrow keys begin with one.
const keyPattern = /\x1b\[.?|./gs;

/** 1, 2, 5, 10, ... */
const steps = Array.from({ length: 7 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();
const maxKeysPerSecond = 1_000_000;
const longestPauseMs = 10_000;

/** Short moves end before the hint appears. */
const hintAfterMs = 3000;
const hint = 'Press p to pause or continue, + or - for the rate';

export class PaceKeys {
  readonly #pace: Pace;
  readonly #note: (message: string) => void;
  readonly #rate = new RateMeter(systemClock);
  readonly #onData = (bytes: Buffer): void => {
    for (const [key] of bytes.toString().matchAll(keyPattern)) this.#pressed(key);
  };
  readonly #onContinue = (): void => this.#listen();
  #isByServers = false;
  #isOn = false;
  #hint: Timer | undefined;

  /** `note` shows the available keys and the limits of a change. */
  constructor(pace: Pace, note: (message: string) => void) {
    this.#pace = pace;
    this.#note = note;
  }

  /** Receives every event of the operation. Keys work from the first step that moves keys. */
  saw(event: TribEvent): void {
    const pacing = event.type === 'step-started' ? kindOf(event.step).pacing : 'none';
    if (pacing !== 'none')
      this.#start(pacing !== 'migrate' ? `${hint}.` : `${hint}, < or > for --max-pause.`);
    if (event.type === 'keys-moved' || event.type === 'keys-written' || event.type === 'keys-deleted')
      this.#rate.add(event.keys);
    if (event.type === 'progress') this.#isByServers = event.state !== undefined;
    if (event.type === 'finished') this.stop();
  }

  /** Restores the terminal. */
  stop(): void {
    if (!this.#isOn) return;
    this.#isOn = false;
    this.#hint?.cancel();
    process.off('SIGCONT', this.#onContinue);
    this.#release();
  }

  #start(keys: string): void {
    if (this.#isOn) return;
    this.#isOn = true;
    process.on('SIGCONT', this.#onContinue);
    this.#listen();
    this.#hint = systemClock.after(hintAfterMs, () => this.#note(keys));
  }

  #listen(): void {
    if (!isInForeground() || process.stdin.isRaw || !setRaw(true)) return;
    process.stdin.on('data', this.#onData);
    process.stdin.resume();
  }

  #release(): void {
    process.stdin.off('data', this.#onData);
    process.stdin.pause();
    setRaw(false);
  }

  #pressed(key: string): void {
    const signal = signals[key];
    if (signal !== undefined) {
      // A stopped process returns the terminal to the shell; SIGCONT takes it back.
      if (signal !== 'SIGINT' && !isWindows) this.#release();
      signalFromKey(signal);
      return;
    }
    const change = changeFor(key, this.#pace.limits, this.#rate.perSecond);
    if (change === undefined) return;
    this.#pace.change(change);
    if (this.#isByServers) for (const note of notesForServers(change)) this.#note(note);
  }
}

/** Returns false if the terminal was closed. */
function setRaw(isRaw: boolean): boolean {
  return unlessSystemError(() => process.stdin.setRawMode(isRaw)) !== undefined;
}

/** With and without Shift, and the arrow keys. */
const keysTo = {
  pause: ['p', 'P', ' '],
  raiseRate: ['+', '=', '\x1b[A'],
  lowerRate: ['-', '_', '\x1b[B'],
  raisePause: ['>', '.', '\x1b[C'],
  lowerPause: ['<', ',', '\x1b[D'],
};

/** Returns undefined for other keys. `measured` is the current rate, used if no limit is set. */
export function changeFor(key: string, limits: PaceLimits, measured: number): PaceChange | undefined {
  const { paused, keysPerSecond, maxPauseMs } = limits;
  if (keysTo.pause.includes(key)) return { paused: !paused };
  if (keysTo.raiseRate.includes(key))
    return { keysPerSecond: keysPerSecond === null ? null : above(keysPerSecond, maxKeysPerSecond) };
  if (keysTo.lowerRate.includes(key)) return { keysPerSecond: below(keysPerSecond ?? Math.max(measured, 2)) };
  if (keysTo.raisePause.includes(key)) return { maxPauseMs: above(maxPauseMs, longestPauseMs) ?? maxPauseMs };
  return keysTo.lowerPause.includes(key) ? { maxPauseMs: below(maxPauseMs) } : undefined;
}

/** Returns null above the highest step. */
function above(value: number, most: number): number | null {
  return steps.find((step) => step > value && step <= most) ?? null;
}

function below(value: number): number {
  return steps.findLast((step) => step < value) ?? 1;
}

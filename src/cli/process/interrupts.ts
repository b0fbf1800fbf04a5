/**
 * Handles SIGINT, SIGTERM and SIGHUP while an operation runs. Before the first change they end the process at once.
 * After it, the first signal lets the operation finish the work in progress, and a second SIGINT or SIGTERM ends the
 * process at once.
 */

import { exitCodes } from '../../core/errors.ts';
import type { Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import type { StopTexts } from '../views/output.ts';

/** 129 is the usual exit code for SIGHUP, which arrives when the terminal is closed. */
export const signalCodes = {
  SIGINT: exitCodes.interrupted,
  SIGTERM: exitCodes.terminated,
  SIGHUP: 129,
} as const;

export type SignalName = keyof typeof signalCodes;

/** The result stops listening. */
export function onSignals(listener: (name: SignalName) => void): () => void {
  const names = Object.keys(signalCodes);
  for (const name of names) process.on(name, listener);
  return () => {
    for (const name of names) process.off(name, listener);
  };
}

let ignoresHangup = false;

/** Lets the process go on after a logout, unless it writes to a terminal. Node.js undoes what `nohup` has set. */
export function surviveHangup(): void {
  if (process.stdout.isTTY || process.stderr.isTTY) return;
  ignoresHangup = true;
  process.on('SIGHUP', () => {});
}

const whileStepsRun: StopTexts = {
  stopping: 'Finishing the step in progress.\nPress Ctrl-C again to exit at once.',
  stopped: 'Stopped. The servers may have carried out the last step.',
};

const whileKeysMove: StopTexts = {
  stopping: 'Finishing the slots in progress.\nPress Ctrl-C again to exit at once; slots may stay open.',
  stopped: 'Stopped. Slots may be open; clients can still reach every key.',
};

const whileKeysReturn: StopTexts = {
  stopping:
    'Finishing the slots in progress.\nPress Ctrl-C again to exit at once; clients then cannot use these slots.',
  stopped: 'Stopped. Clients cannot use the slots that were returning until you continue.',
};

const whileServersMigrate: StopTexts = {
  stopping:
    'Cancelling the slot migrations.\nPress Ctrl-C again to exit at once; the migrations may continue.',
  stopped: 'Stopped. The servers may continue the slot migrations.',
};

interface InterruptsOptions {
  /** Those of the operation, if it has its own. */
  readonly texts: StopTexts | undefined;
  readonly show: (text: string) => void;
  /** Prints the ending before a second signal ends the process. */
  readonly showEnd: (message: Text) => void;
  /** Called before a signal ends the process at once. */
  readonly beforeExit?: (name: SignalName) => void;
}

export class Interrupts {
  readonly #controller = new AbortController();
  readonly signal = this.#controller.signal;
  readonly #options: InterruptsOptions;
  #texts = whileStepsRun;
  #hasWorkBegun = false;
  #exitCode: number | undefined;
  #stopListening = (): void => {};

  constructor(options: InterruptsOptions) {
    this.#options = options;
  }

  /** True once the operation changes nodes or writes files. */
  get hasWorkBegun(): boolean {
    return this.#hasWorkBegun;
  }

  /** The exit code for the first signal, if any. */
  get exitCode(): number | undefined {
    return this.#exitCode;
  }

  listen(): void {
    this.#stopListening = onSignals((name) => this.#signalled(name));
  }

  close(): void {
    this.#stopListening();
  }

  saw(event: TribEvent): void {
    const { texts } = this.#options;
    if (event.type === 'step-started' || event.type === 'file-started') this.#hasWorkBegun = true;
    const movesKeys =
      event.type === 'step-started' && ['move-slots', 'gather-keys'].includes(event.step.kind);
    if (movesKeys && this.#texts === whileStepsRun) this.#texts = whileKeysMove;
    if (event.type === 'step-started' && event.step.kind === 'roll-back') this.#texts = whileKeysReturn;
    if (event.type === texts?.from) this.#texts = texts;
    if (event.type === 'progress' && event.state !== undefined) this.#texts = whileServersMigrate;
    if (event.type === 'keys-moved' && this.#texts === whileServersMigrate) this.#texts = whileKeysMove;
  }

  #signalled(name: SignalName): void {
    if (name === 'SIGHUP' && ignoresHangup) return;
    if (!this.#hasWorkBegun) this.#exit(name);
    if (this.#exitCode === undefined) {
      this.#exitCode = signalCodes[name];
      this.#options.show(this.#texts.stopping);
      this.#controller.abort();
      return;
    }
    // The kernel and the shell both send SIGHUP when a terminal is closed: it must not count as a second signal.
    if (name === 'SIGHUP') return;
    this.#options.showEnd(this.#texts.stopped);
    this.#exit(name);
  }

  #exit(name: SignalName): never {
    this.#options.beforeExit?.(name);
    process.exit(signalCodes[name]);
  }
}

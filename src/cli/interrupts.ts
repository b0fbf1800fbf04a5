/**
 * Handles SIGINT, SIGTERM and SIGHUP while an operation runs. Before the first change they end the process at once.
 * After it, the first signal lets the operation finish the slots in progress, and a second SIGINT or SIGTERM ends the
 * process at once. A sync without a terminal ignores SIGHUP.
 */

import { exitCodes } from '../core/errors.ts';
import type { PlanOperation } from '../plan/plan.ts';
import type { TribEvent } from '../runtime/events.ts';

/** 129 is the usual exit code for SIGHUP, which arrives when the terminal is closed. */
const codes = { SIGINT: exitCodes.interrupted, SIGTERM: exitCodes.terminated, SIGHUP: 129 } as const;

type SignalName = keyof typeof codes;

let ignoresHangup = false;

/** Lets the process go on after a logout, unless it writes to a terminal. Node.js undoes what `nohup` has set. */
export function surviveHangup(): void {
  if (process.stdout.isTTY || process.stderr.isTTY) return;
  ignoresHangup = true;
  process.on('SIGHUP', () => {});
}

export interface InterruptsOptions {
  /** Shows a message to the operator. */
  readonly show: (text: string) => void;
  /** Lines that show how to continue after an immediate exit; empty if nothing is left. */
  readonly howToGoOn: () => readonly string[];
}

export class Interrupts {
  readonly #controller = new AbortController();
  readonly #options: InterruptsOptions;
  readonly #onSignal = (name: NodeJS.Signals): void => this.#signalled(name as SignalName);
  #changing = false;
  #savesFiles = false;
  #migratesAtomically = false;
  #failsOver = false;
  #operation: PlanOperation | undefined;
  #exitCode: number | undefined;

  constructor(options: InterruptsOptions) {
    this.#options = options;
    for (const name of Object.keys(codes)) process.on(name, this.#onSignal);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** The exit code for the first signal, if any. */
  get exitCode(): number | undefined {
    return this.#exitCode;
  }

  /** True once the operation changes nodes or writes files. */
  get hasWorkBegun(): boolean {
    return this.#changing || this.#savesFiles || this.#failsOver;
  }

  saw(event: TribEvent): void {
    if (event.type === 'step-started') this.#changing = true;
    if (event.type === 'planned') this.#operation = event.plan.operation;
    if (event.type === 'failover-started') this.#failsOver = true;
    // An interrupted backup is removed, not finished.
    if (event.type === 'file-started') this.#savesFiles = true;
    if (event.type === 'progress' && event.state !== undefined) this.#migratesAtomically = true;
  }

  close(): void {
    for (const name of Object.keys(codes)) process.off(name, this.#onSignal);
  }

  #signalled(name: SignalName): void {
    if (name === 'SIGHUP' && ignoresHangup) return;
    if (!this.hasWorkBegun) process.exit(codes[name]);
    if (this.#exitCode === undefined) {
      this.#exitCode = codes[name];
      this.#options.show(this.#whatFollows());
      this.#controller.abort();
      return;
    }
    // The kernel and the shell both send SIGHUP when a terminal is closed: it must not count as a second signal.
    if (name === 'SIGHUP') return;
    this.#options.show([this.#whatIsLeft(), ...this.#options.howToGoOn()].join('\n'));
    process.exit(codes[name]);
  }

  #whatFollows(): string {
    if (this.#operation === 'sync') return 'Stopping the sync.\nPress Ctrl-C again to exit at once.';
    if (this.#operation === 'restart')
      return 'Finishing the node in progress.\nPress Ctrl-C again to exit at once; a command that has started keeps running.';
    if (this.#savesFiles)
      return 'Stopping and removing the unfinished backup.\nPress Ctrl-C again to exit at once and leave partial files.';
    if (this.#failsOver)
      return 'Cancelling the failover, or finishing it if a replica is being promoted.\nPress Ctrl-C again to exit at once; the replicas may keep a changed replica-priority.';
    if (this.#migratesAtomically)
      return 'Cancelling the slot migrations.\nPress Ctrl-C again to exit at once; the migrations may continue.';
    return 'Finishing the slots in progress.\nPress Ctrl-C again to exit at once; slots may stay open.';
  }

  #whatIsLeft(): string {
    if (this.#operation === 'sync')
      return 'Stopped. If a cutover has locked the source, --release unlocks it.';
    if (this.#operation === 'restart') return 'Stopped. A node may still be restarting.';
    if (this.#savesFiles)
      return 'Stopped. Partial files are left; the next backup to the same folder removes them.';
    if (this.#failsOver) return 'Stopped. See the replica-priority of each replica: trib nodes shows it.';
    if (this.#migratesAtomically) return 'Stopped. The servers may continue the slot migrations.';
    return 'Stopped. Slots may be open; clients can still reach every key.';
  }
}

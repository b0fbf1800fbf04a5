/**
 * Suspends a slow script so that the node can answer other clients. Meanwhile its writes, the rest of its
 * transaction and the master's stream wait.
 * Source: Redis script.c enterScriptTimedoutMode, exitScriptTimedoutMode; blocked.c processEventsWhileBlocked;
 * networking.c processInputBuffer (CLIENT_MASTER).
 */
import { isError } from '../../../protocol/resp/encode.ts';
import type { Encoded } from '../../../protocol/resp/reply-writer.ts';
import { BLOCKED, NO_REPLY, type Reply } from '../table/row.ts';
import type { Caller } from './caller.ts';
import type { Session } from './session.ts';

/** A suspended script. Other clients get BUSY until it ends. */
export interface SuspendedCall {
  /** Runs the next part of the script as part of the same command. */
  run(part: () => void): void;
  /** Updates the time that the script sees, which is otherwise the time of its start. */
  updateTime(): void;
  /** Ends the script with this reply. `counted` is true if its error has already been counted. */
  end(reply: Encoded, counted: boolean): void;
}

export interface InterruptionDeps {
  readonly caller: Caller;
  /** Runs a request of the master's stream. */
  apply(argv: readonly string[]): void;
  /** Serves clients blocked on keys that the script wrote. */
  serveWaiting(): void;
}

/** Continues a transaction with the reply of the script that was suspended in it. */
type RestOfTransaction = (reply: Encoded) => Reply;

export class Interruption {
  readonly #deps: InterruptionDeps;
  #rest: RestOfTransaction | undefined;
  readonly #fromMaster: (readonly string[])[] = [];
  /** True while a script is suspended. */
  active = false;

  constructor(deps: InterruptionDeps) {
    this.#deps = deps;
  }

  /** Suspends the running script. */
  suspend(client: Session): SuspendedCall {
    const { caller } = this.#deps;
    const { command, run, updateTime, leave } = caller.suspend();
    this.active = true;
    return {
      run,
      updateTime,
      end: (reply, counted) => {
        if (typeof reply === 'string' && isError(reply)) {
          command.stats.failedCalls++;
          if (!counted) caller.errors.count(client, command, reply);
        }
        this.active = false;
        const answer = this.#finishTransaction(reply, run);
        leave();
        if (answer === BLOCKED) return;
        this.#deps.serveWaiting();
        if (answer !== NO_REPLY) client.resume(answer);
        this.#applyQueued();
      },
    };
  }

  /** Keeps the rest of the transaction until the suspended script ends. */
  keepTransaction(rest: RestOfTransaction): void {
    this.#rest = rest;
  }

  #finishTransaction(reply: Encoded, run: SuspendedCall['run']): Reply {
    const rest = this.#rest;
    this.#rest = undefined;
    let answer: Reply = reply;
    if (rest !== undefined)
      run(() => {
        answer = rest(reply);
      });
    return answer;
  }

  /** Queues a request of the master's stream until the script ends. */
  queueFromMaster(argv: readonly string[]): void {
    this.#fromMaster.push(argv);
  }

  #applyQueued(): void {
    while (!this.active) {
      const argv = this.#fromMaster.shift();
      if (argv === undefined) return;
      this.#deps.apply(argv);
    }
  }
}

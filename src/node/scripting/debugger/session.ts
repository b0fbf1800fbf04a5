/**
 * Runs one debugging session: connects the client to the debugger's thread and runs the commands that the script
 * calls. With SYNC they run on the real data while all other clients wait; otherwise on a copy. The connection closes
 * with the session.
 * Source: Redis eval.c ldbStartSession, ldbEndSession.
 */

import type { Client } from '../../clients/client.ts';
import type { SuspendedCall } from '../../commands/dispatch/interruption.ts';
import type { Result } from '../lua-to-reply.ts';
import type { ScriptingNode } from '../node.ts';
import type { ScriptRun } from '../run.ts';
import type { CopiedNode } from './copied-node.ts';
import type { ThreadEvent, ThreadRequest, ThreadTask } from './messages.ts';
import { ThreadLink, type ThreadListener } from './thread-link.ts';

const FAILED = 'internal error, see the server log';

export interface DebugSessionOptions {
  readonly parts: ScriptingNode;
  readonly client: Client;
  readonly run: ScriptRun;
  /** Undefined with SYNC. */
  readonly copy: CopiedNode | undefined;
  readonly task: Omit<ThreadTask, 'port' | 'signal'>;
  onEnd(): void;
}

export class DebugSession implements ThreadListener {
  readonly #options: DebugSessionOptions;
  readonly #thread: ThreadLink;
  /** With SYNC: the suspended call of EVAL. */
  readonly #suspended: SuspendedCall | undefined;
  /** Input from the client that the debugger has not read yet. */
  #input = '';
  #isConnected = true;
  #reader: ((input: string | undefined) => void) | undefined;

  /** Call it while EVAL runs; EVAL must then return BLOCKED. */
  constructor(options: DebugSessionOptions) {
    this.#options = options;
    const { client, copy, parts, task } = options;
    // Start the thread first: if that fails, there is nothing to undo.
    this.#thread = new ThreadLink(task, this);
    client.divert((bytes) => {
      this.#input += bytes.toString('latin1');
      this.#deliver();
    });
    client.onClose(() => this.clientDisconnected());
    if (copy === undefined) {
      this.#suspended = parts.dispatch.suspendCall(client);
      parts.dispatch.pause('debugger', 'all', Number.MAX_SAFE_INTEGER);
    }
  }

  get blocksOtherClients(): boolean {
    return this.#suspended !== undefined;
  }

  /** With SYNC the script runs on without stops; a script on a copy ends. */
  clientDisconnected(): void {
    this.#isConnected = false;
    if (this.#options.copy === undefined) this.#deliver();
    else this.stop();
  }

  #deliver(): void {
    const reader = this.#reader;
    if (reader === undefined || (this.#input === '' && this.#isConnected)) return;
    this.#reader = undefined;
    const input = this.#input;
    this.#input = '';
    (this.#suspended ?? this.#options.copy)?.updateTime();
    reader(input === '' ? undefined : input);
  }

  onRequest(question: ThreadRequest, answer: (value: unknown) => void): void {
    const { run } = this.#options;
    switch (question.request) {
      case 'input':
        this.#reader = answer;
        this.#deliver();
        return;
      case 'may run':
        answer(run.mayRun(question.argv));
        return;
      case 'call':
        void this.#call(question.argv).then(answer);
    }
  }

  /** Never rejects: the thread blocks until it gets an answer. */
  async #call(argv: readonly string[]): Promise<ReturnType<ScriptRun['call']>> {
    const { run, copy, parts } = this.#options;
    try {
      await copy?.prepare(argv);
      let answer: ReturnType<ScriptRun['call']> | undefined;
      const call = (): void => {
        answer = run.call(argv);
      };
      if (this.#suspended === undefined) call();
      else this.#suspended.run(call);
      return answer ?? { refused: FAILED };
    } catch (thrown) {
      const reason = thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);
      parts.log('warning', `A command of a debugged script failed unexpectedly: ${reason}`);
      return { refused: FAILED };
    }
  }

  onEvent(notice: ThreadEvent): void {
    const { client, run, parts } = this.#options;
    if (notice.event === 'output') client.write(notice.text);
    else if (notice.event === 'resp') run.setResp(notice.version);
    else if (notice.event === 'replication') run.setReplication(notice.targets);
    else if (notice.event === 'log') parts.log(notice.level, notice.text);
  }

  ended({ reply, counted }: Result): void {
    const { client, parts, onEnd } = this.#options;
    onEnd();
    if (this.#suspended === undefined) {
      client.resume(reply);
    } else {
      this.#suspended.end(reply, counted);
      parts.dispatch.unpause('debugger');
    }
    client.end();
  }

  stop(): void {
    this.#thread.stop();
    this.#options.onEnd();
  }
}

/**
 * Starts and stops the thread of a debugged script, and answers its requests.
 * Source: the documentation of Node's receiveMessageOnPort for how the thread waits.
 */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { error } from '../../../protocol/resp/encode.ts';
import type { Result } from '../lua-to-reply.ts';
import type { ThreadEvent, ThreadRequest, ThreadTask } from './messages.ts';

export interface ThreadListener {
  /** The thread blocks until `answer` is called. */
  onRequest(question: ThreadRequest, answer: (value: unknown) => void): void;
  onEvent(notice: ThreadEvent): void;
  /** Called once, whether the script finished or the thread failed. */
  ended(result: Result): void;
}

/** Threads need compiled JavaScript: a node that runs from source, as in tests, uses the last build. */
function programPath(): string {
  const root = dirname(createRequire(import.meta.url).resolve('trib/package.json'));
  return join(root, 'dist/programs/debugger-thread.cjs');
}

export class ThreadLink {
  readonly #worker: Worker;
  readonly #listener: ThreadListener;
  #ended = false;

  constructor(task: Omit<ThreadTask, 'port' | 'signal'>, listener: ThreadListener) {
    this.#listener = listener;
    const { port1, port2 } = new MessageChannel();
    const signal = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT);
    const answer = (value: unknown): void => {
      if (this.#ended) return;
      port1.postMessage(value);
      const flag = new Int32Array(signal);
      Atomics.add(flag, 0, 1);
      Atomics.notify(flag, 0);
    };
    const onMessage = (message: ThreadRequest | ThreadEvent): void => {
      if (this.#ended) return;
      if ('request' in message) listener.onRequest(message, answer);
      else if (message.event === 'end') this.#end(message.result);
      else listener.onEvent(message);
    };
    port1.on('message', onMessage);
    const workerData: ThreadTask = { ...task, port: port2, signal };
    this.#worker = new Worker(programPath(), { workerData, transferList: [port2] });
    this.#worker.on('error', (reason: Error) => this.#fail(reason.message));
    this.#worker.on('exit', () => {
      // Node can report the exit before the last messages, which have the result.
      for (let last = receiveMessageOnPort(port1); last !== undefined; last = receiveMessageOnPort(port1))
        onMessage(last.message);
      port1.close();
      this.#fail('the debugger thread exited');
    });
  }

  #fail(reason: string): void {
    this.#end({ reply: error(`ERR Error running script in the debugger: ${reason}`), counted: false });
  }

  #end(result: Result): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#listener.ended(result);
  }

  /** Terminates the thread without calling the listener. */
  stop(): void {
    this.#ended = true;
    void this.#worker.terminate();
  }
}

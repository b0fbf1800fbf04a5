/** A process of a simulation, with its own ID, environment, standard streams, signals and exit code. */
import { EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import { Readable } from 'node:stream';
import type { Owner } from './scheduler.ts';

export interface ProcessOptions {
  readonly pid: number;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly input: string;
  /** `code`: null after a signal. */
  onExit(code: number | null): void;
  /** For an error that the process has no listener for. */
  onCrash(error: unknown): void;
  onOutput(text: string): void;
}

const realProcess = process;
const memory = { rss: 64 << 20, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 };

export class SimProcess implements Owner {
  readonly process: NodeJS.Process;
  isDead = false;
  suspendedUntilMs = 0;
  clockStepMs = 0;
  stdout = '';
  stderr = '';
  readonly #options: ProcessOptions;

  constructor(options: ProcessOptions) {
    const { pid, args, env, input } = options;
    this.#options = options;
    const own = {
      pid,
      env,
      argv: [realProcess.execPath, 'trib', ...args],
      exitCode: undefined,
      stdin: Readable.from([Buffer.from(input)], { objectMode: false }),
      stdout: this.#pipe('stdout'),
      stderr: this.#pipe('stderr'),
      exit: (code = this.process.exitCode) => this.#end(Number(code ?? 0)),
      // No process may change the flags of the V8 that all share.
      getBuiltinModule: () => ({ setFlagsFromString() {} }),
      cpuUsage: () => ({ user: 0, system: 0 }),
      memoryUsage: Object.assign(() => memory, { rss: () => memory.rss }),
    };
    this.process = Object.create(realProcess, Object.getOwnPropertyDescriptors(own));
    EventEmitter.call(this.process);
  }

  /** Both streams then go to `stdout`. */
  useTerminal(columns: number): void {
    const clearLine = (): void => {
      this.stdout = this.stdout.slice(0, this.stdout.lastIndexOf('\n') + 1);
    };
    const terminal = { isTTY: true, columns, clearLine, cursorTo() {}, moveCursor() {} };
    Object.assign(this.process, { stderr: Object.assign(this.process.stdout, terminal) });
  }

  /** Call it as this process. */
  signal(name: NodeJS.Signals): void {
    if (name === 'SIGKILL' || !this.process.emit(name, name)) this.#end(null);
  }

  crash(error: unknown): void {
    if (!this.process.emit('uncaughtException', error as Error)) this.#options.onCrash(error);
  }

  #end(code: number | null): void {
    if (this.isDead) return;
    this.isDead = true;
    this.#options.onExit(code);
  }

  /** The pipes of a process are sockets. */
  #pipe(name: 'stdout' | 'stderr'): Socket {
    const write = (chunks: readonly unknown[], done: () => void): void => {
      const text = this.isDead ? '' : chunks.join('');
      this[name] += text;
      if (text !== '') this.#options.onOutput(text);
      done();
    };
    return Object.assign(new Socket(), {
      _write: (chunk: unknown, _encoding: string, done: () => void) => write([chunk], done),
      _writev: (parts: { chunk: unknown }[], done: () => void) =>
        write(
          parts.map(({ chunk }) => chunk),
          done,
        ),
    });
  }
}

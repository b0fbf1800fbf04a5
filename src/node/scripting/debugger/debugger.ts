/**
 * Debugs one script: stops it at lines and breakpoints and runs the client's commands. It is called from Lua's hook,
 * which cannot yield, so it blocks while it waits for the client; see thread.ts.
 * Source: Redis eval.c luaLdbLineHook, ldbRepl, ldbLog, ldbSendLogs; script_lua.c luaRedisGenericCommand.
 */
import type { Clock } from '../../../core/clock.ts';
import { atoi } from '../../commands/table/arguments.ts';
import type { Interpreter } from '../interpreter.ts';
import type { LuaThread } from '../lua/wasm.ts';
import { raiseError } from '../lua-errors.ts';
import type { DebuggerApi } from '../redis-api.ts';
import { MAX_INPUT_BYTES, readInput } from './input.ts';
import { Inspection } from './inspection.ts';
import { replyText } from './reply-text.ts';
import type { DebuggedSource } from './source.ts';
import { valueText } from './value-text.ts';

/** The connection to the debugging client. */
interface DebuggerClient {
  write(text: string): void;
  /** Waits for input (latin1). Returns undefined if the client has disconnected. */
  read(): string | undefined;
}

export interface DebuggerOptions {
  readonly interpreter: Interpreter;
  readonly source: DebuggedSource;
  readonly client: DebuggerClient;
  readonly clock: Clock;
  /** Stops a script that runs longer than this without a stop. */
  readonly timeoutMs: number;
}

/** Event type in Lua's debug record: a number of instructions has run, not a new line. */
const COUNT_EVENT = 3;
/** Chunk names of the node's own Lua code, which is not debugged. */
const ownSources: ReadonlySet<string> = new Set(['library', 'caller']);
const DEFAULT_MAX_LENGTH = 256;
/** Lower bound for `maxlen`. */
const MIN_MAX_LENGTH = 60;
/** Shown arguments per command. */
const SHOWN_ARGUMENTS = 10;
const TRIMMED = "<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.";

export class ScriptDebugger implements DebuggerApi {
  readonly #options: DebuggerOptions;
  readonly #inspection: Inspection;
  #lines: string[] = [];
  #input = '';
  /** Stop at the next line, and log commands until then. */
  #stepping = true;
  #stopsAtNextLine = false;
  /** True while the client's own commands run: code that it evaluates is not debugged. */
  #inClientCommand = false;
  #maxLength = DEFAULT_MAX_LENGTH;
  #trimHintShown = false;
  #resumedAtMs: number;

  constructor(options: DebuggerOptions) {
    this.#options = options;
    this.#resumedAtMs = options.clock.monotonicMs();
    this.#inspection = new Inspection(options.interpreter, options.source, {
      log: (line) => this.#log(line),
      logTruncated: (line) => this.#logTruncated(line),
      whileLogging: (part) => this.#whileLogging(part),
    });
    options.interpreter.vm.errorListener = (text) => {
      if (this.#stepping) this.#log(`<error> ${text}`);
    };
  }

  stopAtNextLine(): void {
    this.#stopsAtNextLine = true;
  }

  logValues(L: LuaThread): void {
    const { interpreter, source } = this.#options;
    const { api } = interpreter.vm;
    const texts: string[] = [];
    for (let i = 1, count = api.lua_gettop(L); i <= count; i++) {
      api.lua_pushvalue(L, i);
      texts.push(valueText(interpreter, L));
      api.lua_settop(L, -2);
    }
    this.#log(`<debug> line ${source.currentLine}: ${texts.join(', ')}`);
  }

  logCommand(argv: readonly string[]): void {
    if (!this.#stepping) return;
    const hidden = argv.length - SHOWN_ARGUMENTS;
    const words = argv.slice(0, SHOWN_ARGUMENTS);
    this.#log(`<redis> ${words.join(' ')}${hidden > 0 ? ` ... (${hidden - 1} more)` : ''}`);
  }

  logReply(reply: string): void {
    if (this.#stepping) this.#logTruncated(`<reply> ${replyText(reply)}`);
  }

  /** Lua's hook. Call it at each line of a script, and regularly in between. */
  readonly onEvent = (L: LuaThread, record: number): void => {
    if (this.#inClientCommand) return;
    const { interpreter, source, clock, timeoutMs } = this.#options;
    const { vm } = interpreter;
    const isCount = vm.bytes.readInt32LE(record) === COUNT_EVENT;
    const frame = vm.frame(L, 0);
    if (frame === undefined || ownSources.has(frame.shortSource)) return;
    source.currentLine = frame.line;
    if (!frame.shortSource.includes('user_script')) return;
    const isBreakpoint = source.hasBreakpoint(frame.line) || this.#stopsAtNextLine;
    const timedOut = isCount && !this.#stepping && !isBreakpoint;
    if (timedOut && clock.monotonicMs() - this.#resumedAtMs < timeoutMs) return;
    if (!timedOut && !this.#stepping && !isBreakpoint) return;
    let reason = 'step over';
    if (isBreakpoint) reason = this.#stopsAtNextLine ? 'redis.breakpoint() called' : 'break point';
    else if (timedOut) reason = 'timeout reached, infinite loop?';
    this.#stepping = false;
    this.#stopsAtNextLine = false;
    this.#log(`* Stopped at ${frame.line}, stop reason = ${reason}`);
    this.#log(source.show(frame.line));
    this.#send();
    const isConnected = this.#runClientCommands(L);
    // No client is left to stop the loop.
    if (!isConnected && timedOut)
      raiseError(vm, L, 'timeout during Lua debugging with client closing connection');
    this.#resumedAtMs = clock.monotonicMs();
  };

  /** Sends the remaining output and the end marker that clients expect. */
  end(): void {
    this.#log('<endsession>');
    this.#send();
  }

  /** Runs the client's commands until one resumes the script. Returns false if the client has disconnected. */
  #runClientCommands(L: LuaThread): boolean {
    const { interpreter, source } = this.#options;
    for (;;) {
      const words = this.#read();
      if (words === undefined) {
        source.removeBreakpoints();
        return false;
      }
      if (typeof words === 'string') return raiseError(interpreter.vm, L, words);
      // Like a C string, the name ends at a NUL byte.
      const [name = ''] = (words[0] as string).toLowerCase().split('\0');
      if (name === 's' || name === 'step' || name === 'n' || name === 'next') {
        this.#stepping = true;
        return true;
      }
      if (name === 'c' || name === 'continue') return true;
      if (name === 'a' || name === 'abort')
        return raiseError(interpreter.vm, L, 'script aborted for user request');
      if (name === 'm' || name === 'maxlen') this.#limit(words);
      else {
        this.#inClientCommand = true;
        try {
          this.#inspection.run(L, name, words);
        } finally {
          this.#inClientCommand = false;
        }
      }
      this.#send();
    }
  }

  /** Reads a command. Returns an error text for invalid input, undefined if the client has disconnected. */
  #read(): readonly string[] | string | undefined {
    for (;;) {
      const request = readInput(this.#input);
      if (request === 'protocol error') return request;
      if (request !== 'incomplete') {
        this.#input = request.rest;
        return request.words;
      }
      const more = this.#options.client.read();
      if (more === undefined) return undefined;
      this.#input += more;
      if (this.#input.length > MAX_INPUT_BYTES) {
        this.#input = '';
        return 'max client buffer reached';
      }
    }
  }

  #limit(words: readonly string[]): void {
    if (words.length === 2) {
      this.#trimHintShown = true;
      const wanted = atoi(words[1] as string);
      this.#maxLength = wanted === 0 ? 0 : Math.max(MIN_MAX_LENGTH, wanted);
    }
    this.#log(
      this.#maxLength === 0
        ? '<value> replies are unlimited.'
        : `<value> replies are truncated at ${this.#maxLength} bytes.`,
    );
  }

  /** Logs the commands that `part` calls. */
  #whileLogging(part: () => void): void {
    this.#stepping = true;
    try {
      part();
    } finally {
      this.#stepping = false;
    }
  }

  #log(line: string): void {
    this.#lines.push(line);
  }

  #logTruncated(line: string): void {
    const limit = this.#maxLength;
    if (limit === 0 || line.length <= limit) {
      this.#log(line);
      return;
    }
    this.#log(`${line.slice(0, limit)} ...`);
    if (this.#trimHintShown) return;
    this.#trimHintShown = true;
    this.#log(TRIMMED);
  }

  /** Sends the output as one reply: an array of simple strings. */
  #send(): void {
    const lines = this.#lines.map((line) => `+${line.replace(/[\r\n]/g, ' ')}\r\n`);
    this.#lines = [];
    this.#options.client.write(`*${lines.length}\r\n${lines.join('')}`);
  }
}

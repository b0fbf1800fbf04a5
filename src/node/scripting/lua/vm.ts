/**
 * Wraps one Lua state in its own WebAssembly instance: converts strings (latin1, one character per byte), exposes
 * JavaScript functions to Lua and raises Lua errors.
 * Source: the Lua 5.1 reference manual, "The Application Program Interface" and "The Auxiliary Library".
 */
import { TextCache } from '../../../core/text-cache.ts';
import {
  asWasmFunction,
  instantiateLua,
  type LuaApi,
  type LuaThread,
  luaStatus,
  luaType,
  REGISTRY,
} from './wasm.ts';

/** Like a lua_CFunction: reads arguments from the stack, pushes its results and returns their number. */
export type LuaFunction = (L: LuaThread) => number;

/** Copy shorter strings in a loop: a call into native code costs more. */
const SHORT = 48;
/** Size of the reusable buffer for strings passed to Lua; longer ones are allocated. */
const SCRATCH_BYTES = 16 * 1024;
/** Size and field offsets of struct lua_Debug. */
const RECORD_BYTES = 100;
const RECORD_NAME = 4;
const RECORD_CURRENT_LINE = 20;
const RECORD_WHAT = 12;
const RECORD_SOURCE = 16;
const RECORD_SHORT_SOURCE = 36;
/** Offsets in struct lua_State: nCcalls and baseCcalls, the C calls in progress now and at the last resume. */
const STATE_C_CALLS = 52;
const STATE_BASE_C_CALLS = 54;
/** Options of lua_gc. `count` returns the memory in use, in KB. */
export const gc = { restart: 1, count: 3, setPause: 6, setStepMultiplier: 7 } as const;

/** A stack frame, for the debugger. */
export interface LuaFrame {
  /** The function's name at the call site, if known. */
  readonly name: string | undefined;
  readonly shortSource: string;
  readonly line: number;
}

export class LuaVm {
  readonly api: LuaApi;
  readonly main: LuaThread;
  /** Rewords the errors of redis.* functions for the release that the node is limited to. */
  rewordError: ((text: string) => string) | undefined;
  /** Receives the text of each error that a redis.* function creates. Used by the debugger. */
  errorListener: ((text: string) => void) | undefined;
  #view: Buffer;
  readonly #scratch: number;
  readonly #lengthAddress: number;
  readonly #record: number;
  readonly #texts = new TextCache();
  readonly #constants = new Map<string, number>();
  readonly #functions = new Map<LuaFunction, number>();

  /** @internal Throws if there is not enough memory. */
  constructor(module: WebAssembly.Module, maxBytes: number) {
    const api = instantiateLua(module, maxBytes);
    this.api = api;
    this.#view = Buffer.from(api.memory.buffer);
    this.#scratch = api.malloc(SCRATCH_BYTES);
    this.#lengthAddress = api.malloc(8);
    this.#record = api.malloc(RECORD_BYTES);
    this.main = api.luaL_newstate();
    if (this.main === 0) throw new RangeError('not enough memory for a Lua state');
  }

  /** The instance's memory. Read it again after every call into Lua: growing replaces the buffer. */
  get bytes(): Buffer {
    if (this.#view.length === 0) this.#view = Buffer.from(this.api.memory.buffer);
    return this.#view;
  }

  get memoryBytes(): number {
    return this.bytes.length;
  }

  /** Memory used by Lua values. */
  get usedBytes(): number {
    return this.api.lua_gc(this.main, gc.count, 0) * 1024;
  }

  /** Returns a C string that is never freed. Use it for constants only. */
  constant(text: string): number {
    let address = this.#constants.get(text);
    if (address === undefined) {
      address = this.api.malloc(text.length + 1);
      this.bytes.latin1Write(`${text}\0`, address);
      this.#constants.set(text, address);
    }
    return address;
  }

  /** Returns the address of a JavaScript function for Lua's C API; the same address for the same function. */
  define(fn: LuaFunction): number {
    let address = this.#functions.get(fn);
    if (address === undefined) {
      address = this.#add(asWasmFunction(fn as (...args: number[]) => number, 1, true));
      this.#functions.set(fn, address);
    }
    return address;
  }

  /** Defines a hook. `record`: address of struct lua_Debug, which starts with the event type. */
  defineHook(fn: (L: LuaThread, record: number) => void): number {
    return this.#add(asWasmFunction(fn as (...args: number[]) => undefined, 2, false));
  }

  #add(fn: unknown): number {
    const table = this.api.__indirect_function_table;
    const index = table.grow(1);
    table.set(index, fn);
    return index;
  }

  /** The C function at `index`. Prepare the thread's stack before calling it. */
  functionAt(L: LuaThread, index: number): LuaFunction {
    const table = this.api.__indirect_function_table;
    return table.get(this.api.lua_tocfunction(L, index)) as LuaFunction;
  }

  pushFunction(L: LuaThread, fn: LuaFunction): void {
    this.api.lua_pushcclosure(L, this.define(fn), 0);
  }

  /** Pushes the characters `start` to `end` of a latin1 string. Raises a Lua error if memory runs out. */
  push(L: LuaThread, text: string, start = 0, end = text.length): void {
    const length = end - start;
    const { api } = this;
    if (length > SCRATCH_BYTES) {
      this.#pushLong(L, start === 0 && end === text.length ? text : text.slice(start, end));
      return;
    }
    const address = this.#scratch;
    const { bytes } = this;
    if (length > SHORT) bytes.latin1Write(text.slice(start, end), address);
    else for (let i = 0; i < length; i++) bytes[address + i] = text.charCodeAt(start + i);
    api.lua_pushlstring(L, address, length);
  }

  #pushLong(L: LuaThread, text: string): void {
    const { api } = this;
    const address = api.malloc(text.length);
    if (address === 0) this.raise(L, 'not enough memory');
    try {
      this.bytes.latin1Write(text, address);
      api.lua_pushlstring(L, address, text.length);
    } finally {
      api.free(address);
    }
  }

  /** Pushes `text` repeated `times` times. */
  pushRepeated(L: LuaThread, text: string, times: number): void {
    const { api } = this;
    const total = text.length * times;
    if (total <= SCRATCH_BYTES) {
      this.push(L, text.repeat(times));
      return;
    }
    const address = api.malloc(total);
    if (address === 0) this.raise(L, 'not enough memory');
    try {
      this.bytes.fill(text, address, address + total, 'latin1');
      api.lua_pushlstring(L, address, total);
    } finally {
      api.free(address);
    }
  }

  /** The string or number at `index` as text (converts a number in place); undefined for other types. */
  text(L: LuaThread, index: number): string | undefined {
    const address = this.api.lua_tolstring(L, index, this.#lengthAddress);
    if (address === 0) return undefined;
    return this.#slice(address);
  }

  #slice(address: number): string {
    const { bytes } = this;
    const length = bytes.readUInt32LE(this.#lengthAddress);
    return this.#texts.text(bytes, address, address + length);
  }

  /** Returns a string argument. Raises Lua's error for other types. */
  checkText(L: LuaThread, argument: number): string {
    return this.#slice(this.api.luaL_checklstring(L, argument, this.#lengthAddress));
  }

  /** Reads a NUL-terminated string. */
  cString(address: number): string {
    const { bytes } = this;
    return bytes.latin1Slice(address, bytes.indexOf(0, address));
  }

  /** Raises the value on top of the stack. */
  raiseTop(L: LuaThread): never {
    this.api.lua_error(L);
    throw new Error('lua_error returned');
  }

  /** Raises a text without position. */
  raise(L: LuaThread, text: string): never {
    this.push(L, text);
    return this.raiseTop(L);
  }

  /** Raises a text prefixed with the position in the script, like luaL_error. */
  raiseAt(L: LuaThread, text: string): never {
    this.api.luaL_where(L, 1);
    this.push(L, text);
    this.api.lua_concat(L, 2);
    return this.raiseTop(L);
  }

  /** Raises "bad argument #n to 'f' (text)". */
  argumentError(L: LuaThread, argument: number, text: string): never {
    const address = this.api._emscripten_stack_alloc(text.length + 1);
    this.bytes.latin1Write(`${text}\0`, address);
    this.api.luaL_argerror(L, argument, address);
    throw new Error('luaL_argerror returned');
  }

  /** Ensures stack space for `slots` more values, or raises an error. */
  reserve(L: LuaThread, slots: number, what: string): void {
    if (this.api.lua_checkstack(L, slots) === 0) this.raiseAt(L, `stack overflow (${what})`);
  }

  /**
   * Compiles source code and pushes the function. On failure returns the reason and pushes nothing. Rejects
   * precompiled chunks: malicious bytecode could break out of the sandbox.
   */
  load(L: LuaThread, code: string, name: string): string | undefined {
    const { api } = this;
    // ESC starts a precompiled chunk. A space before it makes Lua parse it as source, which fails, and keeps line
    // numbers.
    const text = code.startsWith('\x1b') ? ` ${code}` : code;
    const address = api.malloc(text.length + 1);
    if (address === 0) return 'not enough memory';
    this.bytes.latin1Write(text, address);
    const nameAddress = api.malloc(name.length + 1);
    this.bytes.latin1Write(`${name}\0`, nameAddress);
    const status = api.luaL_loadbuffer(L, address, text.length, nameAddress);
    api.free(address);
    api.free(nameAddress);
    if (status === luaStatus.ok) return undefined;
    const reason = this.text(L, -1) ?? 'the script cannot be compiled';
    api.lua_settop(L, -2);
    return reason;
  }

  /** Runs Lua code of the node itself and leaves `results` values on the stack. */
  run(L: LuaThread, code: string, name: string, args: number, results: number): void {
    const reason = this.load(L, code, name);
    if (reason !== undefined) throw new Error(reason);
    this.api.lua_insert(L, -1 - args);
    if (this.api.lua_pcall(L, args, results, 0) !== luaStatus.ok)
      throw new Error(this.text(L, -1) ?? 'the error value is not a string');
  }

  /** Position of the function at a stack level (0: innermost); undefined past the last. */
  place(
    L: LuaThread,
    level: number,
  ): { readonly isNative: boolean; readonly source: string; readonly line: number } | undefined {
    const { api } = this;
    if (api.lua_getstack(L, level, this.#record) === 0) return undefined;
    api.lua_getinfo(L, this.constant('Sl'), this.#record);
    const { bytes } = this;
    return {
      isNative: this.cString(bytes.readUInt32LE(this.#record + RECORD_WHAT)) === 'C',
      source: this.cString(bytes.readUInt32LE(this.#record + RECORD_SOURCE)),
      line: this.bytes.readInt32LE(this.#record + RECORD_CURRENT_LINE),
    };
  }

  /** Like `place`, with the details that the debugger shows. */
  frame(L: LuaThread, level: number): LuaFrame | undefined {
    const { api } = this;
    const record = this.#record;
    if (api.lua_getstack(L, level, record) === 0) return undefined;
    api.lua_getinfo(L, this.constant('Snl'), record);
    const { bytes } = this;
    const name = bytes.readUInt32LE(record + RECORD_NAME);
    return {
      name: name === 0 ? undefined : this.cString(name),
      shortSource: this.cString(record + RECORD_SHORT_SOURCE),
      line: bytes.readInt32LE(record + RECORD_CURRENT_LINE),
    };
  }

  /**
   * Pushes the n-th local variable (from 1) of the function at a level and returns its name; undefined past the last.
   */
  pushLocal(L: LuaThread, level: number, n: number): string | undefined {
    const { api } = this;
    if (api.lua_getstack(L, level, this.#record) === 0) return undefined;
    const name = api.lua_getlocal(L, this.#record, n);
    return name === 0 ? undefined : this.cString(name);
  }

  /** True if the thread is running a function. */
  isActive(L: LuaThread): boolean {
    return this.api.lua_getstack(L, 0, this.#record) !== 0;
  }

  /** True if the thread can yield: no C call is between it and its resume. */
  canYield(L: LuaThread): boolean {
    const { bytes } = this;
    return bytes.readUInt16LE(L + STATE_C_CALLS) === bytes.readUInt16LE(L + STATE_BASE_C_CALLS);
  }

  /** The string in a table's field; undefined for other types. Ignores metamethods. `name` must be a constant. */
  rawText(L: LuaThread, index: number, name: string): string | undefined {
    const { api } = this;
    this.rawField(L, index, name);
    const text = api.lua_type(L, -1) === luaType.string ? this.text(L, -1) : undefined;
    api.lua_settop(L, -2);
    return text;
  }

  /** Pushes a table's field. Ignores metamethods. `name` must be a constant. */
  rawField(L: LuaThread, index: number, name: string): void {
    const { api } = this;
    const at = index < 0 && index > REGISTRY ? index - 1 : index;
    api.lua_pushlstring(L, this.constant(name), name.length);
    api.lua_rawget(L, at);
  }

  /** Pops a value into a field of the table at `index`. Ignores metamethods. `name` must be a constant. */
  setRawField(L: LuaThread, index: number, name: string): void {
    const { api } = this;
    const at = index < 0 && index > REGISTRY ? index - 1 : index;
    api.lua_pushlstring(L, this.constant(name), name.length);
    api.lua_insert(L, -2);
    api.lua_rawset(L, at);
  }
}

/**
 * Runs scripts in one Lua state with the libraries and APIs that Redis provides. EVAL and functions use separate
 * states. After a method throws, the state must be discarded.
 * Source: Redis eval.c scriptingInit; function_lua.c luaEngineInitEngine; script_lua.c luaCallFunction.
 */
import type { RespVersion } from '../../protocol/resp/encode.ts';
import { formatDouble, formatShortest } from '../../protocol/text/double.ts';
import { lacks } from '../config/releases.ts';
import { bitFunctions } from './libraries/bit.ts';
import { Cjson } from './libraries/cjson.ts';
import { cmsgpackFunctions, cmsgpackTexts } from './libraries/cmsgpack.ts';
import { structFunctions } from './libraries/struct.ts';
import { type FiberState, Fibers, type InterruptAction } from './lua/fibers.ts';
import { Sandbox } from './lua/sandbox.ts';
import { LuaVm } from './lua/vm.ts';
import { GLOBALS, type LuaThread, luaType, REGISTRY } from './lua/wasm.ts';
import { failureOf, type Result, ResultReader } from './lua-to-reply.ts';
import { type ApiHost, RedisApi } from './redis-api.ts';

/** Memory limit of a state; beyond it Lua reports "not enough memory". */
const MAX_MEMORY_BYTES = 512 * 1024 * 1024;
/** WebAssembly memory never shrinks: replace a state that grew beyond this size. */
const LARGE_BYTES = 64 * 1024 * 1024;

export interface ScriptArguments {
  readonly keys: readonly string[];
  readonly args: readonly string[];
  /** True for EVAL: KEYS and ARGV are globals. Functions receive them as arguments. */
  readonly asGlobals: boolean;
}

/** Called regularly while a script runs, to pause or stop it. */
export type InterruptCheck = (canPause: boolean) => InterruptAction;

export class Interpreter {
  readonly vm: LuaVm;
  readonly api: RedisApi;
  readonly #fibers: Fibers;
  readonly #sandbox: Sandbox;
  readonly #formatDouble: (value: number) => string;

  /** @internal Throws if there is not enough memory. */
  constructor(module: WebAssembly.Module, host: ApiHost, forEval: boolean) {
    const vm = new LuaVm(module, MAX_MEMORY_BYTES);
    this.vm = vm;
    this.#formatDouble = lacks('7.2.0', host.release) ? formatDouble : formatShortest;
    this.api = new RedisApi(vm, host);
    this.#fibers = new Fibers(vm);
    const cjson = new Cjson(vm);
    let redisTable = 0;
    this.#sandbox = new Sandbox(vm, this.#fibers, {
      math: (L) => {
        vm.rawField(L, GLOBALS, 'math');
        this.api.setRandom(L);
      },
      redis: (L) => {
        this.api.push(L, forEval);
        vm.api.lua_pushvalue(L, -1);
        redisTable = vm.api.luaL_ref(L, REGISTRY);
      },
      ...(this.api.hasServerTable && { server: (L) => vm.api.lua_rawgeti(L, REGISTRY, redisTable) }),
      ...(!lacks('7.4.0,valkey-8.0.0', host.release) && {
        os: (L) => {
          vm.api.lua_createtable(L, 0, 1);
          this.api.setFunctions(L, { clock: (thread) => this.api.pushCpuSeconds(thread) });
        },
      }),
      cjson: (L) => cjson.push(L),
      cmsgpack: (L) => {
        vm.api.lua_createtable(L, 0, 8);
        this.api.setFunctions(L, cmsgpackFunctions(vm));
        for (const [name, text] of Object.entries(cmsgpackTexts)) {
          vm.push(L, text);
          vm.setRawField(L, -2, name);
        }
      },
      struct: (L) => this.#pushLibrary(L, structFunctions(vm)),
      bit: (L) => this.#pushLibrary(L, bitFunctions(vm)),
    });
  }

  #pushLibrary(L: LuaThread, functions: Parameters<RedisApi['setFunctions']>[1]): void {
    this.vm.api.lua_createtable(L, 0, 16);
    this.api.setFunctions(L, functions);
  }

  get usedBytes(): number {
    return this.vm.usedBytes;
  }

  /** True if the state should be replaced when it is idle. */
  get isLarge(): boolean {
    return this.vm.memoryBytes > LARGE_BYTES;
  }

  /** Compiles a chunk. Returns a reference to it, or an error text. */
  compile(code: string, name: string): { readonly ref: number } | { readonly error: string } {
    const { api, main } = this.vm;
    const reason = this.vm.load(main, code, name);
    return reason === undefined ? { ref: api.luaL_ref(main, REGISTRY) } : { error: reason };
  }

  /** Releases a reference from `compile` or `makeRef`. */
  release(ref: number): void {
    this.vm.api.luaL_unref(this.vm.main, REGISTRY, ref);
  }

  /** Pops a value from the stack and returns a reference to it. */
  makeRef(L: LuaThread): number {
    return this.vm.api.luaL_ref(L, REGISTRY);
  }

  /** Pops the table that replaces the globals while libraries load, protects it, and returns a reference to it. */
  makeLibraryApi(): number {
    const { main } = this.vm;
    this.protectTable(main);
    return this.makeRef(main);
  }

  /** Switches scripts to the table from `makeLibraryApi`, or back to the normal globals. */
  useGlobals(libraryApi: number | undefined): void {
    const { api, main } = this.vm;
    if (libraryApi !== undefined) api.lua_rawgeti(main, REGISTRY, libraryApi);
    this.#sandbox.redirectGlobals(main, libraryApi !== undefined);
  }

  /** Makes the table on top of the stack read-only, and missing fields an error, as for globals. */
  protectTable(L: LuaThread): void {
    this.#sandbox.protectLookups(L);
    this.#sandbox.tables.pushProxy(L);
  }

  /** Runs the referenced function. */
  start(ref: number, given: ScriptArguments | undefined, checkInterrupt: InterruptCheck): FiberState {
    const { api } = this.vm;
    const L = this.#fibers.main;
    api.lua_settop(L, 0);
    // A Lua thread cannot start with a C function: call it through a Lua function.
    api.lua_rawgeti(L, REGISTRY, ref);
    if (api.lua_iscfunction(L, -1) !== 0) {
      this.#fibers.pushCaller(L);
      api.lua_insert(L, -2);
    }
    if (given !== undefined) this.#pushArguments(L, given);
    return this.#fibers.start(api.lua_gettop(L) - 1, checkInterrupt);
  }

  #pushArguments(L: LuaThread, { keys, args, asGlobals }: ScriptArguments): void {
    this.#pushTexts(L, keys);
    if (asGlobals) this.#sandbox.setGlobal(L, 'KEYS');
    this.#pushTexts(L, args);
    if (asGlobals) this.#sandbox.setGlobal(L, 'ARGV');
  }

  #pushTexts(L: LuaThread, texts: readonly string[]): void {
    const { api } = this.vm;
    api.lua_createtable(L, texts.length, 0);
    for (let i = 0; i < texts.length; i++) {
      this.vm.push(L, texts[i] as string);
      api.lua_rawseti(L, -2, i + 1);
    }
  }

  /** Resumes after a pause. */
  resume(): FiberState {
    return this.#fibers.resumeRun();
  }

  /** Converts the result of a run to a reply. `scriptResp`: the protocol version set by redis.setresp. */
  finish(outcome: 'done' | 'failed', name: string, scriptResp: RespVersion, resp: RespVersion): Result {
    const { api } = this.vm;
    const L = this.#fibers.main;
    let result: Result;
    if (outcome === 'failed') {
      result = failureOf(this.vm, L, name);
      this.#fibers.abort();
    } else {
      // Only the first value is the result. Keep one slot below it for Redis's error handler, which affects the stack
      // limit.
      api.lua_settop(L, 1);
      api.lua_pushnil(L);
      api.lua_insert(L, 1);
      result = new ResultReader(this.vm, scriptResp, resp, this.#formatDouble).take(L);
      api.lua_settop(L, 0);
    }
    this.#sandbox.afterRun();
    return result;
  }

  /** Reads the error of a failed run. */
  failureText(read: (vm: LuaVm, L: LuaThread) => string): string {
    const text = read(this.vm, this.#fibers.main);
    this.#fibers.abort();
    return text;
  }

  /** Enables debugging: `hook` is called at each line. */
  debug(hook: (L: LuaThread, record: number) => void): void {
    this.#fibers.debug(hook);
  }

  /** The threads on the call stack of the running script, innermost first. */
  get callers(): readonly LuaThread[] {
    return this.#fibers.callers;
  }

  /** Replaces a proxy at `index` with its protected table. */
  unwrapProxy(L: LuaThread, index: number): void {
    this.#sandbox.tables.unwrapProxy(L, index);
  }

  /** Aborts a paused run. */
  abort(): void {
    this.#fibers.abort();
    this.#sandbox.afterRun();
  }

  isFunction(L: LuaThread, index: number): boolean {
    return this.vm.api.lua_type(L, index) === luaType.function;
  }
}

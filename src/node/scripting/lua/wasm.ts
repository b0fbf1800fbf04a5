/**
 * Loads Lua 5.1 as a WebAssembly module: types of its C API, the imports that it needs, and its memory limit. System
 * calls (files, clock, processes) are not implemented and fail.
 * Source: the Lua 5.1 reference manual, "The Application Program Interface"; Emscripten's ABI for setjmp and longjmp.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Address of a lua_State, which represents a Lua thread. */
export type LuaThread = number;

/** Status of a resume or a protected call. */
export const luaStatus = { ok: 0, yield: 1, runtimeError: 2, syntaxError: 3, memoryError: 4 } as const;

/** Results of lua_type. */
export const luaType = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
  userdata: 7,
  thread: 8,
} as const;

export const REGISTRY = -10000;
export const GLOBALS = -10002;

/** The exported C API. Addresses are offsets in the module's memory; C strings end with a NUL byte. */
export interface LuaApi {
  /** @internal */
  readonly memory: WebAssembly.Memory;
  /** @internal */
  readonly __indirect_function_table: WebAssembly.Table;
  __wasm_call_ctors(): void;
  emscripten_stack_init(): void;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(at: number): void;
  _emscripten_stack_alloc(bytes: number): number;
  setThrew(threw: number, value: number): void;
  malloc(bytes: number): number;
  free(address: number): void;
  luaL_newstate(): LuaThread;
  luaopen_base(L: LuaThread): number;
  luaopen_table(L: LuaThread): number;
  luaopen_string(L: LuaThread): number;
  luaopen_math(L: LuaThread): number;
  lua_gettop(L: LuaThread): number;
  lua_settop(L: LuaThread, index: number): void;
  lua_pushvalue(L: LuaThread, index: number): void;
  lua_remove(L: LuaThread, index: number): void;
  lua_insert(L: LuaThread, index: number): void;
  lua_replace(L: LuaThread, index: number): void;
  lua_checkstack(L: LuaThread, slots: number): number;
  lua_xmove(from: LuaThread, to: LuaThread, count: number): void;
  lua_type(L: LuaThread, index: number): number;
  lua_isnumber(L: LuaThread, index: number): number;
  lua_isstring(L: LuaThread, index: number): number;
  lua_iscfunction(L: LuaThread, index: number): number;
  lua_tonumber(L: LuaThread, index: number): number;
  lua_toboolean(L: LuaThread, index: number): number;
  lua_tolstring(L: LuaThread, index: number, lengthAddress: number): number;
  lua_tothread(L: LuaThread, index: number): LuaThread;
  lua_tocfunction(L: LuaThread, index: number): number;
  lua_topointer(L: LuaThread, index: number): number;
  lua_objlen(L: LuaThread, index: number): number;
  lua_pushnil(L: LuaThread): void;
  lua_pushnumber(L: LuaThread, value: number): void;
  lua_pushboolean(L: LuaThread, value: number): void;
  lua_pushlstring(L: LuaThread, address: number, length: number): void;
  lua_pushcclosure(L: LuaThread, fn: number, upvalues: number): void;
  lua_pushlightuserdata(L: LuaThread, address: number): void;
  lua_pushthread(L: LuaThread): number;
  lua_gettable(L: LuaThread, index: number): void;
  lua_settable(L: LuaThread, index: number): void;
  lua_setfield(L: LuaThread, index: number, name: number): void;
  lua_rawget(L: LuaThread, index: number): void;
  lua_rawset(L: LuaThread, index: number): void;
  lua_rawgeti(L: LuaThread, index: number, n: number): void;
  lua_rawseti(L: LuaThread, index: number, n: number): void;
  lua_createtable(L: LuaThread, arraySlots: number, hashSlots: number): void;
  lua_getmetatable(L: LuaThread, index: number): number;
  lua_setmetatable(L: LuaThread, index: number): number;
  lua_next(L: LuaThread, index: number): number;
  lua_concat(L: LuaThread, count: number): void;
  lua_error(L: LuaThread): number;
  lua_pcall(L: LuaThread, args: number, results: number, handler: number): number;
  lua_newthread(L: LuaThread): LuaThread;
  lua_resume(L: LuaThread, args: number): number;
  lua_yield(L: LuaThread, results: number): number;
  lua_status(L: LuaThread): number;
  lua_gc(L: LuaThread, what: number, data: number): number;
  lua_getstack(L: LuaThread, level: number, record: number): number;
  lua_getinfo(L: LuaThread, what: number, record: number): number;
  lua_getlocal(L: LuaThread, record: number, n: number): number;
  lua_sethook(L: LuaThread, fn: number, mask: number, count: number): number;
  luaL_loadbuffer(L: LuaThread, code: number, length: number, name: number): number;
  luaL_ref(L: LuaThread, table: number): number;
  luaL_unref(L: LuaThread, table: number, ref: number): void;
  luaL_where(L: LuaThread, level: number): void;
  luaL_argerror(L: LuaThread, argument: number, message: number): number;
  luaL_typerror(L: LuaThread, argument: number, type: number): number;
  luaL_checkany(L: LuaThread, argument: number): void;
  luaL_checktype(L: LuaThread, argument: number, type: number): void;
  luaL_checknumber(L: LuaThread, argument: number): number;
  luaL_checkinteger(L: LuaThread, argument: number): number;
  luaL_optinteger(L: LuaThread, argument: number, otherwise: number): number;
  luaL_checklstring(L: LuaThread, argument: number, lengthAddress: number): number;
}

const PAGE_BYTES = 65536;
/** WASI error code for "not implemented". */
const ENOSYS = 52;

/** @internal Compiles the module, which takes a few milliseconds. */
export function compileLua(): WebAssembly.Module {
  const path = createRequire(import.meta.url).resolve('wasmoon-lua5.1/dist/liblua5.1.wasm');
  return new WebAssembly.Module(readFileSync(path));
}

/** Thrown by longjmp. Any other exception unwinds the module's frames and leaves its state unusable. */
const LONGJMP = Number.POSITIVE_INFINITY;

/** @internal Creates an instance whose memory is limited to `maxBytes`; beyond it Lua reports "not enough memory". */
export function instantiateLua(module: WebAssembly.Module, maxBytes: number): LuaApi {
  const api = (): LuaApi => instance.exports as unknown as LuaApi;
  const env: Record<string, WebAssembly.ImportValue> = {
    _emscripten_throw_longjmp() {
      throw LONGJMP;
    },
    invoke_vii(fn: number, a: number, b: number) {
      const lua = api();
      const stack = lua.emscripten_stack_get_current();
      try {
        lua.__indirect_function_table.get(fn)(a, b);
      } catch (thrown) {
        lua._emscripten_stack_restore(stack);
        if (thrown !== LONGJMP) throw thrown;
        lua.setThrew(1, 0);
      }
    },
    emscripten_resize_heap(wantedBytes: number) {
      const { memory } = api();
      const wanted = wantedBytes >>> 0;
      const hasBytes = memory.buffer.byteLength;
      if (wanted > maxBytes) return 0;
      // Grow by at least 25 %: each growth copies the whole memory.
      const bytes = Math.min(maxBytes, Math.max(wanted, hasBytes * 1.25));
      try {
        memory.grow(Math.ceil((bytes - hasBytes) / PAGE_BYTES));
        return 1;
      } catch {
        return 0;
      }
    },
  };
  const imports: WebAssembly.Imports = { env, wasi_snapshot_preview1: {} };
  for (const { module: from, name } of WebAssembly.Module.imports(module)) {
    const given = imports[from] as Record<string, WebAssembly.ImportValue>;
    given[name] ??= () => ENOSYS;
  }
  const instance = new WebAssembly.Instance(module, imports);
  api().emscripten_stack_init();
  api().__wasm_call_ctors();
  return api();
}

const I32 = 0x7f;

/** Wraps a JavaScript function as a WebAssembly function with `parameters` 32-bit integers and an optional result. */
export function asWasmFunction(
  fn: (...args: number[]) => number | undefined,
  parameters: number,
  hasResult: boolean,
): unknown {
  const results = hasResult ? [I32] : [];
  const signature = [0x60, parameters, ...Array<number>(parameters).fill(I32), results.length, ...results];
  const bytes = [
    ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    // One function type, the import "e" "f" with this type, and its export as "f".
    ...[1, signature.length + 1, 1, ...signature],
    ...[2, 7, 1, 1, 0x65, 1, 0x66, 0, 0],
    ...[7, 5, 1, 1, 0x66, 0, 0],
  ];
  const module = new WebAssembly.Module(new Uint8Array(bytes));
  return new WebAssembly.Instance(module, { e: { f: fn } }).exports['f'];
}

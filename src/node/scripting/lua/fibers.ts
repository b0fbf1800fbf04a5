/**
 * Runs Lua threads so that a script can pause almost anywhere. Replaces pcall, xpcall and the coroutine library: each
 * protected call runs in its own thread. To pause, the hook makes every thread of the call chain yield; `resumeRun`
 * then resumes them from the innermost outwards and passes each one's results to its caller.
 * Lua cannot yield inside C functions that call back (table.sort, string.gsub, metamethods, iterators). There the
 * hook retries soon, and stops the script after a while.
 * Source: Lua 5.1 lbaselib.c auxresume, luaB_pcall, costatus; ldo.c lua_resume, lua_yield; Redis script_lua.c
 * luaRedisPcall.
 */
import type { LuaVm } from './vm.ts';
import { type LuaThread, luaStatus, luaType, REGISTRY } from './wasm.ts';

/** The hook's instruction: continue, pause as soon as possible, or stop with this error text. */
export type InterruptAction = 'continue' | 'pause' | { readonly error: string };

/** State of a run. */
export type FiberState = 'done' | 'failed' | 'paused';

interface Frame {
  /** `pcall` returns only the text of Redis errors; `protect` returns errors unchanged. */
  readonly kind: 'pcall' | 'protect' | 'resume';
  readonly parent: LuaThread;
  readonly child: LuaThread;
}

interface Thread {
  readonly L: LuaThread;
  /** Registry reference that keeps the thread from being collected. */
  readonly ref: number;
}

const HOOK_ON_COUNT = 8;
const HOOK_ON_LINE = 4;
/** Instructions between two calls of the hook. Source: script_lua.c luaCallFunction. */
const COUNT = 100000;
/** The same while a pause is pending. An odd number, so that the hook hits every position of a loop in turn. */
const PENDING_PAUSE_COUNT = 997;
/** Maximum nesting of protected calls and coroutines, similar to Lua's own limit for C calls. */
const MAX_DEPTH = 180;
const POOL_SIZE = 16;

const NO_YIELD = 'attempt to yield across metamethod/C-call boundary';

export class Fibers {
  readonly #vm: LuaVm;
  #hook: number;
  #hookMask = HOOK_ON_COUNT;
  readonly #frames: Frame[] = [];
  readonly #pool: Thread[] = [];
  /** Threads of protected calls in use, by address. */
  readonly #own = new Map<LuaThread, Thread>();
  readonly #callerRef: number;
  #main: Thread;
  #paused = false;
  /** A pause was requested where the script cannot yield. */
  #pausePending = false;
  #stopError: string | undefined;
  /** For each frame, whether its caller can yield. */
  #chainYields: boolean[] = [];
  /** Decides how a run continues; set while one is active. */
  #checkInterrupt: ((canPause: boolean) => InterruptAction) | undefined;

  constructor(vm: LuaVm) {
    this.#vm = vm;
    this.#hook = vm.defineHook((L) => this.#onHook(L));
    this.#main = this.#newThread();
    vm.run(vm.main, 'return function(f, ...) return f(...) end', '=caller', 0, 1);
    this.#callerRef = vm.api.luaL_ref(vm.main, REGISTRY);
  }

  /** Enables debugging: `hook` is called at each line, and regularly in between. Scripts are no longer paused. */
  debug(hook: (L: LuaThread, record: number) => void): void {
    this.#hook = this.#vm.defineHook(hook);
    this.#hookMask = HOOK_ON_LINE | HOOK_ON_COUNT;
    this.abort();
  }

  /** The threads on the current call stack, innermost first, up to the nearest coroutine. */
  get callers(): readonly LuaThread[] {
    const threads: LuaThread[] = [];
    for (const { kind, child } of this.#frames.toReversed()) {
      threads.push(child);
      if (kind === 'resume') return threads;
    }
    return [...threads, this.#main.L];
  }

  /** The thread for the next run. Push the function and its arguments onto it. */
  get main(): LuaThread {
    return this.#main.L;
  }

  /** Runs the function below `args` arguments on `main`. `checkInterrupt` is called regularly to pause or stop it. */
  start(args: number, checkInterrupt: (canPause: boolean) => InterruptAction): FiberState {
    this.#checkInterrupt = checkInterrupt;
    this.#stopError = undefined;
    this.#pausePending = false;
    return this.#settle(this.#vm.api.lua_resume(this.#main.L, args));
  }

  /** Resumes after a pause. */
  resumeRun(): FiberState {
    this.#paused = false;
    const { api } = this.#vm;
    let args = 0;
    for (;;) {
      const frame = this.#frames.at(-1);
      const status = api.lua_resume(frame?.child ?? this.#main.L, args);
      if (status === luaStatus.yield && this.#paused) return 'paused';
      if (frame === undefined) return this.#settle(status);
      if (this.#stopError !== undefined) {
        // The caller is paused, so no error can be raised in it. Abort the whole run.
        const text = this.#stopError;
        this.abort();
        this.#vm.push(this.#main.L, text);
        return 'failed';
      }
      args = this.#deliver(frame, status);
    }
  }

  /** Aborts a paused or failed run. Replaces `main`. */
  abort(): void {
    for (const { child } of this.#frames) this.#release(child);
    this.#frames.length = 0;
    this.#chainYields.length = 0;
    this.#paused = false;
    this.#checkInterrupt = undefined;
    this.#vm.api.luaL_unref(this.#vm.main, REGISTRY, this.#main.ref);
    this.#main = this.#newThread();
  }

  #settle(status: number): FiberState {
    if (status === luaStatus.yield && this.#paused) return 'paused';
    this.#checkInterrupt = undefined;
    // A coroutine.yield outside a coroutine never gets here: `yield` rejects it.
    return status === luaStatus.ok ? 'done' : 'failed';
  }

  #newThread(): Thread {
    const { api, main } = this.#vm;
    const L = api.lua_newthread(main);
    const ref = api.luaL_ref(main, REGISTRY);
    api.lua_sethook(L, this.#hook, this.#hookMask, COUNT);
    return { L, ref };
  }

  #take(): LuaThread {
    const thread = this.#pool.pop() ?? this.#newThread();
    this.#own.set(thread.L, thread);
    return thread.L;
  }

  /** Returns a thread to the pool. Only for threads that ended without an error. */
  #recycle(L: LuaThread): void {
    const thread = this.#own.get(L);
    if (thread === undefined) return;
    if (this.#pool.length >= POOL_SIZE) {
      this.#release(L);
      return;
    }
    this.#own.delete(L);
    this.#vm.api.lua_settop(L, 0);
    this.#pool.push(thread);
  }

  #release(L: LuaThread): void {
    const thread = this.#own.get(L);
    if (thread === undefined) return;
    this.#own.delete(L);
    this.#vm.api.luaL_unref(this.#vm.main, REGISTRY, thread.ref);
  }

  #onHook(L: LuaThread): void {
    const { api } = this.#vm;
    if (this.#checkInterrupt === undefined) return;
    const canPause = this.#vm.canYield(L) && !this.#chainYields.includes(false);
    const action = this.#checkInterrupt(canPause);
    if (action === 'continue') return;
    if (action === 'pause') {
      if (canPause) {
        if (this.#pausePending) api.lua_sethook(L, this.#hook, HOOK_ON_COUNT, COUNT);
        this.#pausePending = false;
        this.#paused = true;
        api.lua_yield(L, 0);
      } else {
        this.#pausePending = true;
        api.lua_sethook(L, this.#hook, HOOK_ON_COUNT, PENDING_PAUSE_COUNT);
      }
      return;
    }
    // Raise the error on every line from now on, so that the script cannot catch it and continue.
    this.#stopError = action.error;
    api.lua_sethook(L, this.#hook, HOOK_ON_LINE, 0);
    this.#vm.raise(L, action.error);
  }

  /** Runs `child`, with `args` arguments on its stack, inside a function that `parent` called. */
  #enter(frame: Frame, args: number): number {
    const { api } = this.#vm;
    const { parent } = frame;
    this.#frames.push(frame);
    this.#chainYields.push(this.#vm.canYield(parent));
    const status = api.lua_resume(frame.child, args);
    if (status === luaStatus.yield && this.#paused) return api.lua_yield(parent, 0);
    if (this.#stopError !== undefined) {
      this.#leave();
      this.#release(frame.child);
      this.#vm.raise(parent, this.#stopError);
    }
    return this.#deliver(frame, status);
  }

  #leave(): void {
    this.#frames.pop();
    this.#chainYields.pop();
  }

  /** Ends the innermost frame: moves its results to the caller and returns their number. */
  #deliver(frame: Frame, status: number): number {
    const { api } = this.#vm;
    const { parent, child, kind } = frame;
    this.#leave();
    if (status === luaStatus.ok || (kind === 'resume' && status === luaStatus.yield)) {
      const count = api.lua_gettop(child);
      if (api.lua_checkstack(parent, count + 1) === 0) {
        api.lua_settop(child, 0);
        return this.#failure(parent, 'too many results to resume');
      }
      api.lua_pushboolean(parent, 1);
      api.lua_xmove(child, parent, count);
      this.#recycle(child);
      return count + 1;
    }
    api.lua_pushboolean(parent, 0);
    api.lua_xmove(child, parent, 1);
    this.#release(child);
    if (kind === 'pcall' && api.lua_type(parent, -1) === luaType.table) {
      this.#vm.rawField(parent, -1, 'err');
      if (api.lua_isstring(parent, -1) !== 0) api.lua_remove(parent, -2);
      else api.lua_settop(parent, -2);
    }
    return 2;
  }

  #failure(L: LuaThread, text: string): number {
    this.#vm.api.lua_pushboolean(L, 0);
    this.#vm.push(L, text);
    return 2;
  }

  /** pcall(f, ...). Returns only the text of errors that Redis created. */
  readonly pcall = (L: LuaThread): number => this.#protected(L, 'pcall');

  /** Like `pcall`, but returns errors unchanged. */
  readonly protect = (L: LuaThread): number => this.#protected(L, 'protect');

  #protected(L: LuaThread, kind: 'pcall' | 'protect'): number {
    const { api } = this.#vm;
    api.luaL_checkany(L, 1);
    const count = api.lua_gettop(L);
    if (this.#frames.length >= MAX_DEPTH) return this.#failure(L, 'stack overflow');
    const child = this.#take();
    if (api.lua_checkstack(child, count + 1) === 0) return this.#failure(L, 'stack overflow');
    if (this.#mustBeCalled(L, 1)) this.pushCaller(child);
    api.lua_xmove(L, child, count);
    const extra = api.lua_gettop(child) - count;
    return this.#enter({ kind, parent: L, child }, count - 1 + extra);
  }

  /**
   * True if the value at `index` must be called through a Lua function, because a thread that starts with it could
   * not yield.
   */
  #mustBeCalled(L: LuaThread, index: number): boolean {
    const { api } = this.#vm;
    if (api.lua_iscfunction(L, index) !== 0) {
      const address = api.lua_tocfunction(L, index);
      return [this.pcall, this.protect, this.resume].some((fn) => this.#vm.define(fn) === address);
    }
    if (api.lua_type(L, index) === luaType.function || api.lua_getmetatable(L, index) === 0) return false;
    api.lua_settop(L, -2);
    return true;
  }

  /** Pushes function(f, ...) return f(...) end. */
  pushCaller(L: LuaThread): void {
    this.#vm.api.lua_rawgeti(L, REGISTRY, this.#callerRef);
  }

  /** coroutine.resume. */
  readonly resume = (L: LuaThread): number => {
    const { api } = this.#vm;
    const child = this.#coroutine(L);
    const args = api.lua_gettop(L) - 1;
    if (api.lua_checkstack(child, args) === 0) this.#vm.raiseAt(L, 'too many arguments to resume');
    const status = this.#statusOf(child);
    if (status !== 'suspended') {
      api.lua_settop(L, 0);
      return this.#failure(L, `cannot resume ${status} coroutine`);
    }
    if (this.#frames.length >= MAX_DEPTH) return this.#failure(L, 'C stack overflow');
    api.lua_xmove(L, child, args);
    return this.#enter({ kind: 'resume', parent: L, child }, args);
  };

  /** coroutine.yield. */
  readonly yield = (L: LuaThread): number => {
    const { api } = this.#vm;
    const isCoroutine = this.#frames.at(-1)?.kind === 'resume' && this.#frames.at(-1)?.child === L;
    if (!isCoroutine || !this.#vm.canYield(L)) this.#vm.raise(L, NO_YIELD);
    return api.lua_yield(L, api.lua_gettop(L));
  };

  /** coroutine.status. */
  readonly status = (L: LuaThread): number => {
    this.#vm.push(L, this.#statusOf(this.#coroutine(L)));
    return 1;
  };

  /** coroutine.running. Returns nil outside coroutines. */
  readonly running = (L: LuaThread): number => {
    const { api } = this.#vm;
    const current = this.#current();
    if (current === undefined) {
      api.lua_pushnil(L);
    } else {
      api.lua_pushthread(current);
      if (current !== L) api.lua_xmove(current, L, 1);
    }
    return 1;
  };

  /** The innermost coroutine that the script created. */
  #current(): LuaThread | undefined {
    return this.#frames.findLast(({ kind }) => kind === 'resume')?.child;
  }

  #coroutine(L: LuaThread): LuaThread {
    const thread = this.#vm.api.lua_tothread(L, 1);
    if (thread === 0) this.#vm.argumentError(L, 1, 'coroutine expected');
    return thread;
  }

  #statusOf(thread: LuaThread): 'running' | 'normal' | 'suspended' | 'dead' {
    const { api } = this.#vm;
    if (thread === this.#current()) return 'running';
    if (this.#frames.some(({ child }) => child === thread)) return 'normal';
    switch (api.lua_status(thread)) {
      case luaStatus.yield:
        return 'suspended';
      case luaStatus.ok:
        if (this.#vm.isActive(thread)) return 'normal';
        return api.lua_gettop(thread) === 0 ? 'dead' : 'suspended';
      default:
        return 'dead';
    }
  }
}

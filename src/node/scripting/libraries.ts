/**
 * Loads function libraries into a Lua state and keeps their functions by name. A library that fails to load changes
 * nothing.
 * Source: Redis functions.c functionsCreateWithLibraryCtx, libraryJoin; function_lua.c luaEngineCreate,
 * luaRegisterFunction.
 */

import { messageOf } from '../../core/errors.ts';
import { flagNames } from './flags.ts';
import type { Interpreter } from './interpreter.ts';
import { nameError, readLibraryCode } from './library-code.ts';
import { errorText } from './lua-to-reply.ts';
import { FunctionRegistrar, type Registered } from './register-function.ts';

interface LibraryFunction {
  readonly name: string;
  readonly description: string | undefined;
  /** Flag names for FUNCTION LIST. */
  readonly flags: readonly string[];
}

export interface FunctionLibrary {
  readonly name: string;
  /** The original code with its shebang line, as saved in RDB files and by FUNCTION DUMP. */
  readonly code: string;
  readonly functions: readonly LibraryFunction[];
}

/** Time limit for loading a library. Source: functions.c LOAD_TIMEOUT_MS. */
const LOAD_LIMIT_MS = 500;

export interface LoadedFunction extends Registered {
  readonly library: Library;
}

interface Library {
  readonly name: string;
  readonly code: string;
  readonly functions: Map<string, LoadedFunction>;
}

/** A set of libraries. FUNCTION RESTORE builds a new one and then swaps it in. */
interface LibrarySet {
  readonly libraries: Map<string, Library>;
  readonly functions: Map<string, LoadedFunction>;
  /** Total of all libraries. */
  codeBytes: number;
}

export interface LibrariesDeps {
  /** Creates a Lua state for functions. Throws if there is not enough memory. */
  makeInterpreter(): Interpreter;
  monotonicMs(): number;
}

export class FunctionLibraries {
  readonly #deps: LibrariesDeps;
  #interpreter: Interpreter | undefined;
  #registrar: FunctionRegistrar | undefined;
  #current: LibrarySet = emptySet();

  constructor(deps: LibrariesDeps) {
    this.#deps = deps;
  }

  get interpreter(): Interpreter {
    return this.#interpreter ?? this.#makeInterpreter();
  }

  get functionCount(): number {
    return this.#current.functions.size;
  }

  get libraryCount(): number {
    return this.#current.libraries.size;
  }

  get codeBytes(): number {
    return this.#current.codeBytes;
  }

  get stateBytes(): number {
    return this.#interpreter?.usedBytes ?? 0;
  }

  /** Ignores case, like Redis. */
  find(name: string): LoadedFunction | undefined {
    return this.#current.functions.get(name.toLowerCase());
  }

  #makeInterpreter(): Interpreter {
    const interpreter = this.#deps.makeInterpreter();
    this.#interpreter = interpreter;
    this.#registrar = new FunctionRegistrar(interpreter);
    return interpreter;
  }

  /** Loads all libraries into a new Lua state. */
  reloadAll(): void {
    const codes = [...this.#current.libraries.values()].map(({ code }) => code);
    this.#current = emptySet();
    this.#interpreter = undefined;
    for (const code of codes) this.load(code, { replace: false, limited: true });
  }

  all(): readonly FunctionLibrary[] {
    return [...this.#current.libraries.values()].map(({ name, code, functions }) => ({
      name,
      code,
      functions: [...functions.values()].map((fn) => ({
        name: fn.name,
        description: fn.description,
        flags: flagNames.filter(([, flag]) => (fn.flags & flag) !== 0).map(([flagName]) => flagName),
      })),
    }));
  }

  /** `limited`: enforce the time limit. */
  load(
    code: string,
    options: { readonly replace: boolean; readonly limited: boolean },
  ): { readonly name: string } | { readonly error: string } {
    const result = this.#loadInto(this.#current, code, options);
    if (typeof result !== 'string') return { name: result.name };
    this.#recover();
    return { error: `ERR ${result}` };
  }

  /** Loads a library into a set. Returns an error text, with the set unchanged, if that fails. */
  #loadInto(
    target: LibrarySet,
    code: string,
    { replace, limited }: { readonly replace: boolean; readonly limited: boolean },
  ): Library | string {
    const meta = readLibraryCode(code);
    if (typeof meta === 'string') return meta;
    const { name, engine, body } = meta;
    const wrongName = nameError(name);
    if (wrongName !== undefined) return wrongName;
    if (engine.toLowerCase() !== 'lua') return `Engine '${engine}' not found`;
    const old = target.libraries.get(name);
    if (old !== undefined && !replace) return `Library '${name}' already exists`;
    const registered = this.#run(body, limited);
    if (typeof registered === 'string') return registered;
    const library: Library = { name, code, functions: new Map() };
    for (const [key, fn] of registered) library.functions.set(key, { ...fn, library });
    const problem = registered.size === 0 ? 'No functions registered' : collision(target, library, old);
    if (problem !== undefined) {
      this.#release(library);
      return problem;
    }
    if (old !== undefined) {
      unlink(target, old);
      this.#release(old);
    }
    link(target, library);
    return library;
  }

  /** Runs the code and returns the functions that it registers, or an error text. */
  #run(body: string, limited: boolean): ReadonlyMap<string, Registered> | string {
    const interpreter = this.interpreter;
    const registrar = this.#registrar as FunctionRegistrar;
    try {
      const compiled = interpreter.compile(body, '@user_function');
      if ('error' in compiled) return `Error compiling function: ${compiled.error}`;
      const endMs = this.#deps.monotonicMs() + LOAD_LIMIT_MS;
      registrar.begin();
      const outcome = interpreter.start(compiled.ref, undefined, () =>
        limited && this.#deps.monotonicMs() > endMs ? { error: 'ERR FUNCTION LOAD timeout' } : 'continue',
      );
      let failure: string | undefined;
      if (outcome === 'done') interpreter.finish('done', '', 2, 2);
      else failure = interpreter.failureText((vm, L) => errorText(vm, L).text);
      const registered = registrar.end();
      interpreter.release(compiled.ref);
      if (failure === undefined) return registered;
      for (const { ref } of registered.values()) interpreter.release(ref);
      return `Error registering functions: ${failure.replace(/^ERR (?=ERR )/, '')}`;
    } catch (thrown) {
      // The Lua state is unusable; see `#recover`.
      this.#interpreter = undefined;
      return `Error registering functions: ${messageOf(thrown)}`;
    }
  }

  /** Loads the libraries into a new Lua state if the code of another one has crashed theirs. */
  #recover(): void {
    if (this.#interpreter === undefined) this.reloadAll();
  }

  #release(library: Library): void {
    for (const { ref } of library.functions.values()) this.#interpreter?.release(ref);
  }

  delete(name: string): boolean {
    const library = this.#current.libraries.get(name);
    if (library === undefined) return false;
    unlink(this.#current, library);
    this.#release(library);
    return true;
  }

  /** Also drops the Lua state, since its memory never shrinks. */
  clear(): void {
    this.#current = emptySet();
    this.#interpreter = undefined;
  }

  /**
   * FUNCTION RESTORE: loads all libraries or none; 'flush' replaces the present ones. Returns an error text if it
   * failed.
   * Source: functions.c functionRestoreCommand, libraryJoin.
   */
  restore(codes: readonly string[], policy: 'append' | 'replace' | 'flush'): string | undefined {
    const added = emptySet();
    const fail = (text: string): string => {
      for (const library of added.libraries.values()) this.#release(library);
      this.#recover();
      return `ERR ${text}`;
    };
    for (const code of codes) {
      const result = this.#loadInto(added, code, { replace: false, limited: false });
      if (typeof result === 'string') return fail(result);
    }
    const kept = policy === 'flush' ? emptySet() : copyOf(this.#current);
    for (const { name } of added.libraries.values()) {
      const old = kept.libraries.get(name);
      if (old === undefined) continue;
      if (policy !== 'replace') return fail(`Library ${name} already exists`);
      unlink(kept, old);
    }
    for (const { name } of added.functions.values())
      if (kept.functions.has(name.toLowerCase())) return fail(`Function ${name} already exists`);
    for (const library of this.#current.libraries.values())
      if (kept.libraries.get(library.name) !== library) this.#release(library);
    for (const library of added.libraries.values()) link(kept, library);
    this.#current = kept;
    return undefined;
  }
}

function emptySet(): LibrarySet {
  return { libraries: new Map(), functions: new Map(), codeBytes: 0 };
}

function copyOf({ libraries, functions, codeBytes }: LibrarySet): LibrarySet {
  return { libraries: new Map(libraries), functions: new Map(functions), codeBytes };
}

function link(target: LibrarySet, library: Library): void {
  target.libraries.set(library.name, library);
  target.codeBytes += library.code.length;
  for (const fn of library.functions.values()) target.functions.set(fn.name.toLowerCase(), fn);
}

function unlink(target: LibrarySet, library: Library): void {
  target.libraries.delete(library.name);
  target.codeBytes -= library.code.length;
  for (const fn of library.functions.values()) target.functions.delete(fn.name.toLowerCase());
}

/** Returns an error text if a function name exists in another library than the replaced one. */
function collision(target: LibrarySet, library: Library, replaced: Library | undefined): string | undefined {
  for (const { name } of library.functions.values()) {
    const other = target.functions.get(name.toLowerCase());
    if (other !== undefined && other.library !== replaced) return `Function ${name} already exists`;
  }
  return undefined;
}

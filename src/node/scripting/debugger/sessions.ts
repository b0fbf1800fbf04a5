/**
 * Tracks the clients that enabled SCRIPT DEBUG, and starts their debugging sessions.
 * Source: Redis eval.c scriptCommand, ldbEnable, ldbDisable, evalGenericCommandWithDebugging.
 */

import { error, OK } from '../../../protocol/resp/encode.ts';
import type { Client } from '../../clients/client.ts';
import { BLOCKED, type Reply } from '../../commands/table/row.ts';
import { readKeyCount } from '../key-count.ts';
import type { Context, ScriptingNode } from '../node.ts';
import { type RunOptions, refusalToRun, ScriptRun } from '../run.ts';
import type { CachedScript } from '../script-cache.ts';
import { CopiedNode } from './copied-node.ts';
import { DebugSession } from './session.ts';

const PLEASE_USE_EVAL = error('ERR Please use EVAL instead of EVALSHA for debugging');
const IN_A_PIPELINE = error('ERR SCRIPT DEBUG must be called outside a pipeline');
const NOT_IN_A_TRANSACTION = error('ERR Use SCRIPT DEBUG SYNC to debug a script in a transaction');
const NO_SUCH_MODE = error('ERR Use SCRIPT DEBUG YES/SYNC/NO');
/** The reply of a session that fails to start; clients expect the end marker. */
const END = '*1\r\n+<endsession>\r\n';
/** Used if busy-reply-threshold is 0. */
const DEFAULT_TIMEOUT_MS = 5000;

/** 'copy': debug on a copy of the data. 'sync': debug on the real data while all other clients wait. */
export type DebugMode = 'copy' | 'sync';

export interface DebugSessionsDeps {
  readonly parts: ScriptingNode;
  /** Creates a second, empty node. */
  makeCopy(): ScriptingNode;
  /** Creates a session for the commands of one script. */
  makeSession(): Client;
  compiled(): WebAssembly.Module;
  /** Returns the script with this body, or an error text. `keep`: add it to the script cache. */
  scriptOf(body: string, keep: boolean): CachedScript | string;
}

export class DebugSessions {
  readonly #deps: DebugSessionsDeps;
  readonly #modes = new Map<Client, DebugMode>();
  readonly #sessions = new Set<DebugSession>();

  constructor(deps: DebugSessionsDeps) {
    this.#deps = deps;
  }

  /** SCRIPT DEBUG. */
  set(client: Client, word: string): string {
    // The client could not tell pending replies from the debugger's output.
    if (client.gatheredBytes > 0) return IN_A_PIPELINE;
    const mode = word.toLowerCase();
    if (mode !== 'no' && mode !== 'yes' && mode !== 'sync') return NO_SUCH_MODE;
    if (mode === 'no') {
      this.#modes.delete(client);
      return OK;
    }
    if (!this.#modes.has(client)) client.onClose(() => this.#modes.delete(client));
    this.#modes.set(client, mode === 'sync' ? 'sync' : 'copy');
    return OK;
  }

  /** The client's debug mode, if enabled. */
  modeOf(client: Client): DebugMode | undefined {
    return this.#modes.size === 0 ? undefined : this.#modes.get(client);
  }

  /** EVAL with debugging: runs the script in its own thread and replies when it ends. */
  evaluate(
    context: Context,
    argv: readonly string[],
    { bySha, readOnly }: { readonly bySha: boolean; readonly readOnly: boolean },
    mode: DebugMode,
  ): Reply {
    if (bySha) return PLEASE_USE_EVAL;
    if (mode === 'copy' && !context.mayBlock) return NOT_IN_A_TRANSACTION;
    const { parts, makeSession, scriptOf } = this.#deps;
    const { client } = context;
    const [, body = '', countText = ''] = argv;
    const count = readKeyCount(countText, argv.length - 3);
    if (typeof count === 'string') return refuse(client, count);
    // A script that is debugged on a copy does not enter the cache.
    const script = scriptOf(body, mode === 'sync');
    if (typeof script === 'string') return refuse(client, error(script));
    const options: RunOptions = {
      ...{ parts, client, readOnly, argv, name: script.sha, flags: script.flags, kind: 'eval' },
      session: makeSession(),
      keys: argv.slice(3, 3 + count),
    };
    const refusal = refusalToRun(options);
    if (refusal !== undefined) return refuse(client, error(refusal));
    context.preventPropagation();
    this.#start(options, script, mode);
    return BLOCKED;
  }

  #start(options: RunOptions, script: CachedScript, mode: DebugMode): void {
    const { parts, makeCopy, compiled } = this.#deps;
    const { client, session, argv, keys } = options;
    const copy = mode === 'copy' ? new CopiedNode(parts, makeCopy()) : undefined;
    const run = new ScriptRun(copy === undefined ? options : { ...options, calls: copy });
    if (copy !== undefined) {
      session.db = copy.database(client.db.index);
      copy.copyKeys(keys);
    }
    const how = mode === 'copy' ? 'on a copy of the data' : 'while all other clients wait';
    parts.log('warning', `Debugging a script ${how}.`);
    const debugged: DebugSession = new DebugSession({
      ...{ parts, client, run, copy },
      task: {
        ...{ module: compiled(), name: script.sha, body: script.body, shebangLength: script.shebangLength },
        ...{ keys, args: argv.slice(3 + keys.length), resp: client.resp },
        release: parts.commands.limit,
        timeoutMs: parts.config.number('busy-reply-threshold') || DEFAULT_TIMEOUT_MS,
      },
      onEnd: () => this.#sessions.delete(debugged),
    });
    this.#sessions.add(debugged);
  }

  /**
   * Treats the client of a SYNC session as disconnected, so that its script runs to the end. Returns false if there
   * is none.
   */
  releaseSyncSession(): boolean {
    const sync = [...this.#sessions].find((session) => session.blocksOtherClients);
    sync?.clientDisconnected();
    return sync !== undefined;
  }

  close(): void {
    for (const session of this.#sessions) session.stop();
  }
}

/** Rejects EVAL in the form that debugging clients expect. */
function refuse(client: Client, reply: string): string {
  client.write(END);
  client.end();
  return reply;
}

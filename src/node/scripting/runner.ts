/**
 * Runs one script or function at a time, in time slices once it is slow, so that other clients get replies.
 * Source: Redis script.c scriptInterrupt, scriptKill.
 */

import { messageOf } from '../../core/errors.ts';
import { nextTurn, type Timer } from '../../core/real-time.ts';
import { error, OK } from '../../protocol/resp/encode.ts';
import type { SuspendedCall } from '../commands/dispatch/interruption.ts';
import { BLOCKED, type Reply } from '../commands/table/row.ts';
import type { Interpreter, InterruptCheck } from './interpreter.ts';
import type { Result } from './lua-to-reply.ts';
import type { Context, ScriptingNode } from './node.ts';
import { type BusyScript, type RunOptions, refusalToRun, type ScriptKind, ScriptRun } from './run.ts';

const NOT_BUSY = error('NOTBUSY No scripts in execution right now.');
const UNKILLABLE_MASTER = error(
  'UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot be killed.',
);
const UNKILLABLE = error(
  'UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the ' +
    'script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.',
);
const busyRefusals: Readonly<Record<ScriptKind, string>> = {
  eval: 'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.',
  function: 'BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.',
};
const KILLED = 'ERR Script killed by user with SCRIPT KILL...';

/** Time slice of a slow script before other clients are served. */
const SLICE_MS = 5;
/** Maximum time that a slow script may run where it cannot pause. */
const UNINTERRUPTED_MS = 5000;

/** Code in a Lua state. */
export interface CompiledScript {
  readonly interpreter: Interpreter;
  /** Reference to the function. */
  readonly ref: number;
}

/** The running script. */
interface Active {
  readonly run: ScriptRun;
  readonly interpreter: Interpreter;
  /** Monotonic ms at which it must pause or stop. 0: busy-reply-threshold is not exceeded yet. */
  sliceEndMs: number;
  suspended: SuspendedCall | undefined;
  /** False if it cannot pause, because its caller needs the reply at once. */
  readonly canWait: boolean;
}

export class ScriptRunner {
  readonly #parts: ScriptingNode;
  readonly #resetState: (kind: ScriptKind) => void;
  #active: Active | undefined;
  #nextSlice: Timer | undefined;
  #busyThresholdMs = 0;

  /** `resetState`: replaces the Lua state of scripts or functions. */
  constructor(parts: ScriptingNode, resetState: (kind: ScriptKind) => void) {
    this.#parts = parts;
    this.#resetState = resetState;
    const { config } = parts;
    const readThreshold = (): void => {
      this.#busyThresholdMs = config.number('busy-reply-threshold');
    };
    readThreshold();
    config.onChange('busy-reply-threshold', readThreshold);
  }

  /** The running script, if any. */
  get current(): ScriptRun | undefined {
    return this.#active?.run;
  }

  /** The running script, once it exceeds busy-reply-threshold and other clients are served. */
  get busy(): BusyScript | undefined {
    const active = this.#active;
    if (active?.suspended === undefined) return undefined;
    const { kind, name, argv } = active.run.options;
    return { kind, name, argv, elapsedMs: active.run.elapsedMs, refusal: busyRefusals[kind] };
  }

  /** Runs a script that may run now. `compile` returns its code. */
  run(context: Context, options: RunOptions, compile: () => CompiledScript): Reply {
    const refusal = refusalToRun(options);
    if (refusal !== undefined) return error(refusal);
    try {
      return this.#start(context, options, compile());
    } catch (thrown) {
      return this.#handleCrash(options, thrown);
    }
  }

  #start(context: Context, options: RunOptions, { interpreter, ref }: CompiledScript): Reply {
    const run = new ScriptRun(options);
    const canWait = options.client.takesLateReplies;
    const active: Active = { run, interpreter, sliceEndMs: 0, suspended: undefined, canWait };
    this.#active = active;
    context.preventPropagation();
    const { keys, argv, kind } = options;
    const given = { keys, args: argv.slice(3 + keys.length), asGlobals: kind === 'eval' };
    const outcome = interpreter.start(ref, given, this.#checkInterrupt);
    if (outcome === 'paused') {
      active.suspended = this.#parts.dispatch.suspendCall(options.client);
      this.#scheduleSlice(active);
      return BLOCKED;
    }
    const { reply, counted } = this.#finish(active, outcome);
    if (counted) context.errorCounted();
    return reply;
  }

  readonly #checkInterrupt: InterruptCheck = (canPause) => {
    const active = this.#active;
    if (active === undefined || this.#busyThresholdMs === 0 || !active.canWait) return 'continue';
    const { clock, log } = this.#parts;
    const { run } = active;
    const nowMs = clock.monotonicMs();
    if (active.sliceEndMs === 0) {
      const elapsedMs = nowMs - run.startedMs;
      if (elapsedMs < this.#busyThresholdMs) return 'continue';
      const { kind, name } = run.options;
      log(
        'warning',
        `Slow script detected: still in execution after ${Math.trunc(elapsedMs)} milliseconds. ` +
          `You can try killing the script using the ${kind === 'eval' ? 'SCRIPT KILL' : 'FUNCTION KILL'} command. ` +
          `Script name is: ${name}.`,
      );
      active.sliceEndMs = nowMs;
    }
    if (nowMs < active.sliceEndMs) return 'continue';
    if (!canPause && nowMs - active.sliceEndMs > UNINTERRUPTED_MS)
      return { error: 'ERR script exceeded its time limit in code that cannot be interrupted' };
    return 'pause';
  };

  #scheduleSlice(active: Active): void {
    this.#nextSlice = nextTurn(() => {
      this.#nextSlice = undefined;
      this.#runSlice(active);
    });
  }

  #runSlice(active: Active): void {
    const { run, interpreter, suspended } = active;
    if (suspended === undefined) return;
    if (run.killed) {
      this.#parts.log('warning', 'Lua script killed by user with SCRIPT KILL.');
      interpreter.abort();
      this.#active = undefined;
      suspended.end(error(KILLED), false);
      return;
    }
    active.sliceEndMs = this.#parts.clock.monotonicMs() + SLICE_MS;
    let ended: Result | undefined;
    suspended.run(() => {
      try {
        const outcome = interpreter.resume();
        if (outcome !== 'paused') ended = this.#finish(active, outcome);
      } catch (thrown) {
        ended = { reply: this.#handleCrash(run.options, thrown), counted: false };
      }
    });
    if (ended === undefined) this.#scheduleSlice(active);
    else suspended.end(ended.reply, ended.counted);
  }

  #finish({ run, interpreter }: Active, outcome: 'done' | 'failed'): Result {
    const { name, client, kind } = run.options;
    const result = interpreter.finish(outcome, name, run.resp, client.resp);
    this.#active = undefined;
    if (interpreter.isLarge) this.#resetState(kind);
    return result;
  }

  /** Handles exceptions from a Lua state: replaces the state and returns an error reply. */
  #handleCrash({ name, kind }: RunOptions, thrown: unknown): string {
    const reason = messageOf(thrown);
    this.#parts.log('warning', `Script ${name} crashed. Resetting its Lua state: ${reason}`);
    this.#active = undefined;
    this.#resetState(kind);
    return error(`ERR Error running script ${name}, ${reason}`);
  }

  /** SCRIPT KILL and FUNCTION KILL: the encoded reply. */
  kill(kind: ScriptKind): string {
    const run = this.current;
    if (run === undefined) return NOT_BUSY;
    if (run.options.client.kind === 'master') return UNKILLABLE_MASTER;
    if (run.wrote) return UNKILLABLE;
    if (run.options.kind !== kind) return error(busyRefusals[run.options.kind]);
    run.killed = true;
    return OK;
  }

  close(): void {
    this.#nextSlice?.cancel();
    this.#active = undefined;
  }
}

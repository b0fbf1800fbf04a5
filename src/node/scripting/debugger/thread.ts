/**
 * The program of the thread that runs a debugged script, with its own Lua state. Lua calls the debugger at each line,
 * even inside a sort or a metamethod, where it cannot yield. So the whole thread blocks until the client sends its
 * next command, or until the main thread has run a command of the script.
 */
import { receiveMessageOnPort, workerData } from 'node:worker_threads';
import { systemClock } from '../../../core/clock.ts';
import { error } from '../../../protocol/resp/encode.ts';
import { Interpreter } from '../interpreter.ts';
import { ScriptRandom } from '../lua/random.ts';
import type { Result } from '../lua-to-reply.ts';
import type { ApiHost, RunApi } from '../redis-api.ts';
import { ScriptDebugger } from './debugger.ts';
import type { ThreadEvent, ThreadRequest, ThreadTask } from './messages.ts';
import { DebuggedSource } from './source.ts';

const task = workerData as ThreadTask;
const signal = new Int32Array(task.signal);
let answers = 0;

function notify(notice: ThreadEvent): void {
  task.port.postMessage(notice);
}

/** Blocks until the node has answered. The node counts its answers in `signal`. */
function request(question: ThreadRequest): unknown {
  task.port.postMessage(question);
  // Compare the count: a late wake-up for the previous answer must not end the wait.
  while (Atomics.load(signal, 0) === answers) Atomics.wait(signal, 0, answers);
  answers++;
  return receiveMessageOnPort(task.port)?.message;
}

const run: RunApi = {
  call(argv) {
    const answer = request({ request: 'call', argv }) as ReturnType<RunApi['call']>;
    // Redis includes the line break in these texts; the debugger shows it as spaces.
    if ('refused' in answer && answer.refused.startsWith('-')) return { refused: `${answer.refused}\r\n` };
    return answer;
  },
  mayRun: (argv) => request({ request: 'may run', argv }) as boolean | undefined,
  setResp(version) {
    scriptResp = version;
    notify({ event: 'resp', version });
  },
  setReplication: (targets) => notify({ event: 'replication', targets }),
};

let scriptResp: 2 | 3 = 2;
let scriptDebugger: ScriptDebugger | undefined;

const host: ApiHost = {
  run,
  random: new ScriptRandom(),
  release: task.release,
  get debugger() {
    return scriptDebugger;
  },
  log: (level, text) => notify({ event: 'log', level, text }),
};

function debug(): Result {
  const { name, body, shebangLength, keys, args, resp, timeoutMs } = task;
  const interpreter = new Interpreter(task.module, host, true);
  scriptDebugger = new ScriptDebugger({
    ...{ interpreter, timeoutMs, source: new DebuggedSource(body), clock: systemClock },
    client: {
      write: (text) => notify({ event: 'output', text }),
      read: () => request({ request: 'input' }) as string | undefined,
    },
  });
  const compiled = interpreter.compile(body.slice(shebangLength), '@user_script');
  if ('error' in compiled)
    return {
      reply: error(`ERR Error compiling script (new function): ${compiled.error}`),
      counted: false,
    };
  interpreter.debug(scriptDebugger.onEvent);
  const outcome = interpreter.start(compiled.ref, { keys, args, asGlobals: true }, () => 'continue');
  return interpreter.finish(outcome === 'done' ? 'done' : 'failed', name, scriptResp, resp);
}

function debugSafely(): Result {
  try {
    return debug();
  } catch (thrown) {
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    return { reply: error(`ERR Error running script ${task.name}, ${reason}`), counted: false };
  }
}

const { reply, counted } = debugSafely();
scriptDebugger?.end();
// A LongReply would lose its class on the way to the other thread.
notify({ event: 'end', result: { reply: reply.toString(), counted } });
task.port.close();

/**
 * Runs the command of --exec. It has a session of its own and writes to a file, not a pipe, so that neither Ctrl-C nor the
 * end of trib stops it between the stop and the start of a node.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { RestartFlags } from '../../cli/flags/restart.ts';
import { SavedPlans } from '../../cli/runs/saved-plans.ts';
import type { NodeToRestart, RestartMeans } from '../../context/restart-options.ts';
import { TribError } from '../../core/errors.ts';
import { passwordVariables } from '../../core/password-variables.ts';
import { terminateGroup } from '../../core/platform/processes.ts';
import { foreign } from '../../core/secrets.ts';
import { withDetails } from '../../core/text.ts';
import { OutputTail } from './output-tail.ts';
import { PendingFiles } from './pending-files.ts';

/** Throws a TribError ("usage") for an empty command. */
export function restartMeansOf(flags: RestartFlags): RestartMeans {
  const command = flags.exec;
  if (command === undefined) return {};
  if (command.trim() === '')
    throw new TribError('usage', '--exec is empty; it takes the command that restarts a node.');
  const pending = new PendingFiles(new SavedPlans().dir);
  const timeout = flags['restart-timeout'];
  return {
    restartNode: (node, signal) => exec(command, node, pending, signal),
    restartTimeoutMs: timeout === undefined ? undefined : Math.round(timeout * 1000),
    pendingRestarts: pending,
  };
}

async function exec(
  command: string,
  node: NodeToRestart,
  pending: PendingFiles,
  signal: AbortSignal,
): Promise<void> {
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !passwordVariables.includes(name))),
    TRIB_NODE_HOST: node.host,
    TRIB_NODE_PORT: String(node.port),
    TRIB_NODE_ID: node.id,
  };
  using output = new OutputTail();
  const file = output.file ?? 'ignore';
  const child = spawn(pending.prologue + command, {
    shell: true,
    detached: true,
    windowsHide: true,
    env,
    stdio: ['pipe', file, file],
  });
  if (child.pid !== undefined) pending.add(node, child.pid);
  child.stdin?.on('error', () => {}).end('\n');
  signal.addEventListener('abort', () => terminate(child));
  const [code, killedBy] = await once(child, 'exit', { signal });
  if (code === 0) return;
  const how = code === null ? `it was ended by ${killedBy}.` : `exit code ${code}.`;
  throw new TribError('failed', withDetails(how, output.lastLines().map(foreign)));
}

/** The next run waits for a command that ignores the signal. */
function terminate(child: ChildProcess): void {
  child.unref();
  terminateGroup(child);
}

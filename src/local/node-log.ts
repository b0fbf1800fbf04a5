/** Reads in the log of a local node why it does not start. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { TribError } from '../core/errors.ts';
import { unlessSystemError } from '../core/expected-errors.ts';
import { foreign } from '../core/secrets.ts';

export const LOG_FILE = 'node.log';

const remedies: readonly (readonly [RegExp, string])[] = [
  [
    />>> 'cluster-announce-hostname.*Bad directive/,
    'Only Redis 7.0 and later announce a name. Give --announce an IP address.',
  ],
  [/>>> '.*Bad directive/, 'Correct or remove that directive, or choose an --engine that has it.'],
  [/>>> '/, 'Correct that directive. --set NAME=VALUE overrides a line of a file.'],
  [
    /Unknown command .* reading the append only file/,
    'The data needs that command, so leave out the rename-command or --compatibility that removes it, or load its module.',
  ],
];

/** `end` says how the process has ended. */
export function failedStart(port: number, dir: string, end: string): TribError {
  const log = lastLogLines(dir);
  return new TribError('failed', `The node on port ${port} ended at its start (${end}): ${log}`, {
    reason: /listening|in use\b/i.test(log) ? 'port-taken' : 'failed',
    hint: remedies.find(([pattern]) => pattern.test(log))?.[1],
  });
}

export function lastLogLines(dir: string): string {
  const lines = logLines(dir);
  return lines === undefined ? 'it has no log' : lines.slice(-3).join(' | ') || 'it logged nothing';
}

/** The first reply with which a master has denied this node its replication. */
export function denialInLog(dir: string): string | undefined {
  return /\b(?:NOPERM|WRONGPASS) .*/.exec(logLines(dir)?.join('\n') ?? '')?.[0];
}

function logLines(dir: string): string[] | undefined {
  const log = unlessSystemError(() => readFileSync(join(dir, LOG_FILE), 'utf8'));
  if (log === undefined) return undefined;
  // A server repeats a line that it refuses, and secrets are the values that are escaped.
  return (
    foreign(log)
      .replace(/"(?:\\x[\da-f]{2})+"/g, '***')
      // The line numbers are not those of the user's file, and a misspelled name can have a password.
      .replace(/(configuration file), at line \d+/g, '$1')
      .replace(/^(>>> '\S+) .*'(\r?\nBad directive)/gm, "$1 ...'$2")
      .trim()
      .split('\n')
  );
}

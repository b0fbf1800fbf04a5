/**
 * Since Redis 8.12, a cluster node without TLS starts only if it is told that its bus may be unauthenticated. Most
 * other servers exit at that directive (redis#15722).
 */

import { spawnSync } from 'node:child_process';
import { withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { childEnvironment } from './child-environment.ts';
import type { Directives } from './directives.ts';
import { lastValue } from './directives.ts';
import type { Listening } from './listening.ts';
import { isExposed } from './listening.ts';

const directive = 'cluster-bus-port-protected-mode';
const versionTimeoutMs = 5000;

/** The directives that `program` needs beside the `given` ones, without TLS. Throws a TribError ("usage") beyond loopback. */
export function busWaiver(program: string, listening: Listening, given: Directives): Directives {
  if (lastValue(given, directive) !== undefined || !protectsBus(program)) return [];
  if (!isExposed(listening)) return [[directive, 'no']];
  throw new TribError('usage', `${program} does not open its cluster bus to other machines without TLS.`, {
    hint: withFlag(
      `Add --tls. If only trusted machines can reach the bus ports, add --set ${directive}=no instead.`,
      '--tls',
    ),
  });
}

/** False for a program that does not run: its start reports why. */
function protectsBus(program: string): boolean {
  const env = childEnvironment(process.env);
  const { stdout } = spawnSync(program, ['--version'], { env, timeout: versionTimeoutMs, windowsHide: true });
  const [, version = ''] = /^Redis server v=(\S+)/.exec(String(stdout)) ?? [];
  const { major, minor } = versionFrom({ version });
  // Release candidates have the odd number before their release.
  return major > 8 || (major === 8 && minor >= 11);
}

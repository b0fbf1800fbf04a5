/** What the tests of migration.*test.ts share. */
import { expect } from 'vitest';
import type { TestEngine } from '../../../helpers/servers/engines.ts';
import {
  type ClusterMember,
  type MixedCluster,
  startJoined,
} from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

export const seed = 20_261_220;
export const keyCount = 600;

export function startMasters(engines: readonly TestEngine[]): Promise<MixedCluster> {
  return startJoined(engines, '--cluster-node-timeout', '3000', '--appendonly', 'no');
}

/** The state and the message of the latest migration that the node lists. */
export async function latest(member: ClusterMember): Promise<string> {
  const reply = await member.call('CLUSTER', 'GETSLOTMIGRATIONS');
  const words = (reply as unknown[][])[0]?.map(String) ?? [];
  const field = (name: string): string => words[words.indexOf(name) + 1] ?? '';
  return `${field('state')} ${field('message')}`.trim();
}

export async function move(
  from: ClusterMember,
  to: ClusterMember,
  first: number,
  last: number,
): Promise<void> {
  const command = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', first, last, 'NODE', await to.id()];
  let reply = '';
  // The target may not know yet that an earlier migration has ended.
  await until(async () => {
    reply = String(await from.call(...command).catch((error: unknown) => error));
    return reply === 'OK';
  }, 'the start').catch(() => expect(reply).toBe('OK'));
  expect(await untilEnded(from)).toBe('success');
}

/** Waits for the end of the latest migration, and returns its state and message. */
export async function untilEnded(source: ClusterMember): Promise<string> {
  await until(async () => /^(?:success|failed|cancelled)/.test(await latest(source)), 'the end');
  return latest(source);
}

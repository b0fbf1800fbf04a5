import { readdirSync } from 'node:fs';
import { expect } from 'vitest';
import { startIdOf } from '../../../src/core/platform/processes.ts';
import { readState } from '../../../src/local/state.ts';
import { cleanly, signalled, trib } from '../../helpers/programs/run.ts';
import { textAt } from '../../helpers/servers/clusters.ts';
import { dir, parent } from '../../operations/up/folder.shared.ts';

export interface UpData {
  readonly ok: boolean;
  readonly addresses: readonly string[];
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

export async function upDetached(...args: string[]): Promise<UpData> {
  const ran = await cleanly(trib(['up', '--port', '0', '--dir', dir, '--detach', '--json', ...args]));
  return JSON.parse(ran.stdout) as UpData;
}

export async function expectServing(port: number): Promise<void> {
  const info = await textAt(port, 'CLUSTER', 'INFO');
  expect(info).toContain('cluster_state:ok');
  expect(info).toContain('cluster_slots_ok:16384');
  const role = await textAt(port, 'INFO', 'replication');
  if (role.includes('role:slave')) expect(role).toContain('master_link_status:up');
}

export const interrupt = async (engine: string): Promise<void> => {
  const words = ['up', '--port', '0', '--dir', dir, '--engine', engine];
  const { code } = await signalled(words, 'SIGTERM', () => readState(dir)?.nodes.length === 6);
  expect(code).toBe(143);
  expect(readdirSync(parent)).toEqual([]);
};

export const isGone = (pid: number): boolean => startIdOf(pid) === undefined;

/** What the tests of local-cluster.*test.ts share. */
import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import { startIdOf } from '../../../src/core/platform.ts';
import { readState } from '../../../src/local/state.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { trib, tribScript } from '../../helpers/programs/run.ts';
import { until } from '../../helpers/servers/servers.ts';

export let parent: string;
export let dir: string;

export interface UpData {
  readonly ok: boolean;
  readonly addresses: readonly string[];
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

export async function upDetached(...args: string[]): Promise<UpData> {
  const ran = await trib(['up', '--port', '0', '--dir', dir, '--detach', '--json', ...args]);
  expect(ran.stderr).toBe('');
  expect(ran.code).toBe(0);
  return JSON.parse(ran.stdout) as UpData;
}

export async function expectServing(port: number): Promise<void> {
  const connection = await RawConnection.open(port);
  const info = await connection.text('CLUSTER', 'INFO');
  expect(info).toContain('cluster_state:ok');
  expect(info).toContain('cluster_slots_ok:16384');
  const role = await connection.text('INFO', 'replication');
  if (role.includes('role:slave')) expect(role).toContain('master_link_status:up');
  connection.close();
}

export const interrupt = async (engine: string): Promise<void> => {
  const words = ['up', '--port', '0', '--dir', dir, '--engine', engine];
  const child = spawn(process.execPath, [tribScript, ...words], { stdio: 'ignore' });
  const exitCode = new Promise<number | null>((resolve) => child.once('close', resolve));
  await until(() => readState(dir)?.nodes.length === 6, 'the start of all nodes');
  child.kill('SIGTERM');
  expect(await exitCode).toBe(143);
  expect(readdirSync(parent)).toEqual([]);
};

export const isGone = (pid: number): boolean => startIdOf(pid) === undefined;

export function useSetUp(): void {
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'trib-test-'));
    dir = join(parent, 'cluster');
  });
  afterEach(async () => {
    if (existsSync(join(dir, 'cluster.json'))) await trib(['down', '--dir', dir, '--purge']);
    rmSync(parent, { recursive: true, force: true });
  });
}

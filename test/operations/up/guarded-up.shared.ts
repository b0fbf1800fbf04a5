/** What the tests of guarded-flags.servers.test.ts and guarded-up.servers.test.ts share. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect } from 'vitest';
import type { TlsFiles } from '../../../src/local/tls.ts';
import { trib } from '../../helpers/programs/run.ts';

export const password = `hunter2 is "secret"`;

export let parent: string;
export let dir: string;

export interface UpData {
  readonly user?: string;
  readonly tls?: TlsFiles;
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

export async function up(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<UpData> {
  const ran = await trib(['up', '--port', '0', '--dir', dir, '--detach', '--json', ...words], {
    env: environment,
  });
  expect([ran.code, ran.stderr]).toEqual([0, '']);
  expect(ran.stdout).not.toContain('hunter2');
  return JSON.parse(ran.stdout) as UpData;
}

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

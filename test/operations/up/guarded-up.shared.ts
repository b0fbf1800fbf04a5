import { expect } from 'vitest';
import type { TlsFiles } from '../../../src/local/tls.ts';
import { cleanly, trib } from '../../helpers/programs/run.ts';
import { dir } from './folder.shared.ts';

export const password = `hunter2 is "secret"`;

export interface UpData {
  readonly user?: string;
  readonly tls?: TlsFiles;
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

export async function up(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<UpData> {
  const ran = await cleanly(
    trib(['up', '--port', '0', '--dir', dir, '--detach', '--json', ...words], {
      env: environment,
    }),
  );
  expect(ran.stdout).not.toContain('hunter2');
  return JSON.parse(ran.stdout) as UpData;
}

/** What the tests of restore-sources.*test.ts share. */

import { cpSync, mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect } from 'vitest';
import type { TribError } from '../../src/core/errors.ts';
import { rendered } from '../../src/core/render.ts';
import { restore } from '../../src/operations/restore/run.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import type { TestEngine } from '../helpers/servers/engines.ts';
import { until, untilGone } from '../helpers/servers/servers.ts';
import { startForTest } from '../helpers/servers/standalone.ts';

let cluster: TestCluster;
let work: string;

export const newFolder = (): string => mkdtempSync(join(work, 'd'));
export const values = () => Promise.all(['a', 'b'].map((key) => cluster.masterOf(key).call('GET', key)));

/** Returns the notes. */
export async function restoreFrom(dir: string): Promise<string> {
  let notes = '';
  for await (const event of restore({ seeds: cluster.addresses, dir }))
    if (event.type === 'note') notes += rendered(event.message);
  return notes;
}

export async function refusalOf(dir: string): Promise<TribError> {
  const error: unknown = await restoreFrom(dir).catch((reason: unknown) => reason);
  expect(error, dir).toMatchObject({ code: 'unsafe' });
  expect(await values()).toEqual([null, null]);
  return error as TribError;
}

/** Data folders of a server: after a rewrite, and after a SAVE and further writes. */
export async function dataFoldersOf(engine: TestEngine): Promise<{ rewritten: string; data: string }> {
  const [data, rewritten] = [newFolder(), newFolder()];
  const server = await startForTest(engine, '--dir', data, '--appendonly', 'yes', '--appendfsync', 'always');
  await server.client.text('SET', 'a', 'old');
  await server.client.text('BGREWRITEAOF');
  await until(async () => (await server.info('aof_rewrite_in_progress')) === '0', 'the rewrite');
  await untilGone(() => readdirSync(data, { recursive: true }), '.aof.1.');
  cpSync(data, rewritten, { recursive: true });
  await server.client.text('SAVE');
  await server.client.text('SET', 'a', '1');
  await server.client.text('SET', 'b', '2');
  return { rewritten, data };
}

export function useSetUp(): void {
  beforeAll(async () => {
    work = tempDir();
    cluster = await startCluster({ masters: 1 });
  });
  afterAll(() => cluster.stop());
  beforeEach(() => cluster.flush());
}

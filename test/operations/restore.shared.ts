/** What the tests of restore-backups.servers.test.ts and restore.servers.test.ts share. */

import { cpSync, mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';
import { loadAllTypes } from '../helpers/data/all-types.ts';
import { copiesOn } from '../helpers/data/copies.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { countKeys, type LiveCluster, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { stopEach } from '../helpers/servers/use-started.ts';

const seed = 20_251_123;
const keyCount = 160;
export const library = "#!lua name=mylib\nredis.register_function('answer', function() return 42 end)";
let source: Standalone;
export let live: LiveCluster;
export let first: string;
export let masters: readonly number[];
let work: string;
export let dump: string;
export let expected: Awaited<ReturnType<typeof copiesOn>>;
export let dir: string;

export const onMasters = (...command: string[]): Promise<string[]> => textsOf(live, ...command);
export const keysThere = (): Promise<number> => countKeys(live);

export async function saveTo({ client }: Standalone, file: string): Promise<void> {
  await client.text('SAVE');
  const [, dir] = (await client.call('CONFIG', 'GET', 'dir')) as [Buffer, Buffer];
  cpSync(join(String(dir), 'dump.rdb'), file);
}

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    work = tempDir();
    dump = join(work, 'dump');
    mkdirSync(dump);
    live = await startCluster(5, { ...redis7, nodeTimeoutMs: 3000 });
    first = live.addresses[0] ?? '';
    masters = live.ports;
    source = await startStandalone(redis7.engine, ['--maxmemory-policy', 'allkeys-lfu']);
    await loadAllTypes(source.client, keyCount, Date.now() + 3_600_000, seed);
    await source.client.text('FUNCTION', 'LOAD', library);
    expected = await copiesOn([source.port]);
    await saveTo(source, join(dump, 'dump.rdb'));
  });
  afterAll(() => stopEach(source, live));
  beforeEach(() => {
    dir = mkdtempSync(join(work, 'case-'));
  });
  afterEach(() => onMasters('FLUSHALL'));
}

/** Vector sets in files, payloads and replication, shared by bundled nodes and Redis 8. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { run } from '../../helpers/data/expiring-hashes.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { addVectorSets, readVectorSets, vectorKeys } from '../../helpers/data/vector-sets.ts';
import { rewriteAof, shutDown, startLoaded } from '../../helpers/servers/standalone.ts';

const dir = useTempDir();

describe('vector sets of a bundled node', () => {
  it('survive a rewrite of the append only file as commands', async () => {
    const directives = ['--dir', dir(), '--appendonly', 'yes', '--aof-use-rdb-preamble', 'no'];
    const writer = await startLoaded('bundled', ...directives);
    await addVectorSets(writer.client);
    await rewriteAof(writer);
    const expected = await readVectorSets(writer.client, true);
    await shutDown(writer);
    const reader = await startLoaded('bundled', ...directives);
    expect(await readVectorSets(reader.client, true)).toEqual(expected);
  });

  it('keep their state in a snapshot while clients change them', async () => {
    const writer = await startLoaded('bundled', '--dir', dir(), '--rdb-key-save-delay', '20000');
    await addVectorSets(writer.client);
    const expected = await readVectorSets(writer.client, true);
    await run(writer.client, [['BGSAVE']]);
    await run(
      writer.client,
      vectorKeys.flatMap((key) => [
        ['VREM', key, 'e1'],
        ['VSETATTR', key, 'e3', 'changed'],
      ]),
    );
    await writer.untilInfo('rdb_bgsave_in_progress', '0');
    await shutDown(writer);
    const reader = await startLoaded('bundled', '--dir', dir());
    expect(await readVectorSets(reader.client, true)).toEqual(expected);
  });

  it('make a file that older servers refuse, with all hashes in the format of Redis', async () => {
    const file = (): string => readFileSync(dir('dump.rdb')).latin1Slice(0, 9);
    const node = await startLoaded('bundled', '--dir', dir());
    await run(node.client, [['VADD', 'k', 'VALUES', 1, 1, 'a'], ['SAVE']]);
    expect(file()).toBe('REDIS0012');
    await run(node.client, [['HSETEX', 'h', 'EX', 100, 'FIELDS', 1, 'a', 1], ['SAVE']]);
    expect(file()).toBe('REDIS0012');
    await run(node.client, [['DEL', 'k'], ['SAVE']]);
    expect(file()).toBe('VALKEY080');
    await run(node.client, [['DEL', 'h'], ['SAVE']]);
    expect(file()).toBe('REDIS0010');
  });
});

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { recordedFile } from '../../fixtures/rdb/files.ts';
import { plainOf, readData } from '../../helpers/data/readable-data.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { refusedStart } from './load.shared.ts';

const LATER = 4_102_444_800_000;

describe('loading files of newer servers', () => {
  const dir = useTempDir();
  const put = (file: Buffer): void => writeFileSync(dir('dump.rdb'), file);

  it.each(['redis8', 'valkey9'] as const)('loads every type, functions and databases: %s', async (name) => {
    put(recordedFile(name));
    await using node = await startStandalone('bundled', ['--dir', dir()]);
    const values = [...(await readData([node.port]))].map(([key, { value, expireAtMs }]) => [
      key,
      value.split('\n').slice(0, 3).join(' '),
      expireAtMs,
    ]);
    expect(values.sort()).toEqual([
      ['h', 'hash [["f","v"]]', -1],
      ['i', 'set [["1"],["2"]]', -1],
      ['l', 'list ["a","b"]', -1],
      ['m', 'set [["x"],["y"]]', -1],
      ['n', 'string "12"', LATER],
      ['s', 'string "text"', -1],
      ['x', 'stream [["1-1",["f","v"]]] 1', -1],
      ['z', 'zset ["a","1.5"]', -1],
    ]);
    expect(await node.client.text('XPENDING', 'x', 'g')).toBe('1,1-1,1-1,c,1');
    expect(await node.client.text('FCALL', 'f', 0)).toBe('1');
    await node.client.text('SELECT', 2);
    expect(await node.client.text('GET', 'elsewhere')).toBe('2');
  });

  it('loads an append only file with a base of Valkey 9', async () => {
    const folder = dir('appendonlydir');
    mkdirSync(folder);
    writeFileSync(join(folder, 'appendonly.aof.1.base.rdb'), recordedFile('valkey9'));
    writeFileSync(join(folder, 'appendonly.aof.1.incr.aof'), '*3\r\n$3\r\nSET\r\n$4\r\nmore\r\n$1\r\nv\r\n');
    const files = ['base.rdb seq 1 type b', 'incr.aof seq 1 type i'];
    const manifest = files.map((file) => `file appendonly.aof.1.${file}\n`).join('');
    writeFileSync(join(folder, 'appendonly.aof.manifest'), manifest);
    await using node = await startStandalone('bundled', ['--dir', dir(), '--appendonly', 'yes']);
    expect([await node.client.text('GET', 's'), await node.client.text('GET', 'more')]).toEqual([
      'text',
      'v',
    ]);
  });

  it('skips the incomplete slots of a Valkey import', async () => {
    put(recordedFile('importing'));
    await using node = await startStandalone('bundled', ['--dir', dir()]);
    expect(await node.client.text('DBSIZE')).toBe('0');
  });

  it.each([
    ['Redis 8', recordedFile('hashesOfRedis8')],
    ['Valkey 9', recordedFile('hashesOfValkey9')],
  ])('loads the times to live of hash fields: %s', async (_name, file) => {
    put(file);
    await using node = await startStandalone('bundled', ['--dir', dir()]);
    const { client } = node;
    expect([
      plainOf(await client.call('HPEXPIRETIME', 'small', 'FIELDS', 2, 'f', 'g')),
      plainOf(await client.call('HPEXPIRETIME', 'table', 'FIELDS', 3, 'a', 'b', 'c')),
      plainOf(await client.call('HMGET', 'table', 'a', 'b', 'c')),
      await client.text('HTTL', 'persisted', 'FIELDS', 1, 'f'),
    ]).toEqual([[LATER + 123, -1], [LATER + 123, LATER + 5123, -1], ['1', '2', '3'], '-1']);
  });

  it('loads the vector sets of Redis 8', async () => {
    put(recordedFile('hashesOfRedis8'));
    await using node = await startStandalone('bundled', ['--dir', dir()]);
    expect(await node.client.text('VCARD', 'vectors')).not.toBe('0');
  });

  it('fails for a value of another module, and logs the key and its type', async () => {
    put(otherModule());
    const { log } = await refusedStart(dir());
    expect(log).toContain('key "vectors" is a value of the module type AAAAorset');
  });
});

/** A file that only contains the vector set of Redis 8, as if it was of another module, without a checksum. */
function otherModule(): Buffer {
  const file = Buffer.from(recordedFile('hashesOfRedis8'));
  const key = file.indexOf('\x07\x07vectors');
  const id = key + 10;
  file.fill(0, id, id + 3);
  return Buffer.concat([Buffer.from('REDIS0012'), file.subarray(key, -8), Buffer.alloc(8)]);
}

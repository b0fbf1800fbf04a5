/** Backups and restores of what is not a plain RDB file of a known version: future formats and append only files. */

import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { BackupFolder } from '../../src/backup/folder.ts';
import { systemClock } from '../../src/core/clock.ts';
import { withChecksum } from '../helpers/data/rdb-file.ts';
import {
  dataFoldersOf,
  newFolder,
  refusalOf,
  restoreFrom,
  useSetUp,
  values,
} from './restore-sources.shared.ts';

useSetUp();

describe.each(['REDIS0015', 'REDIS0080', 'REDIS0099', 'VALKEY081'])('A file that begins with %s', (magic) => {
  /** Two strings; `type` is the byte before the second. */
  function fileWith(type: number): Buffer {
    const body = `${magic}\xfe\0\xfb\x02\0\0\x01a\x011${String.fromCharCode(type)}\x01b\x012\xff`;
    return withChecksum(Buffer.from(body, 'latin1'));
  }

  async function save(bytes: Buffer) {
    const folder = await BackupFolder.prepare(newFolder(), systemClock);
    const saved = await folder.save(
      'a.rdb',
      Readable.from([...bytes].map((byte) => Buffer.of(byte))),
      () => {},
    );
    await folder.complete();
    expect(readFileSync(join(folder.dir, 'a.rdb'))).toEqual(bytes);
    return { ...saved, dir: folder.dir };
  }

  it('is kept and restored with a warning if all its types are known', async () => {
    const saved = await save(fileWith(0));
    expect(saved).toMatchObject({ keys: 2, warning: expect.stringContaining('verified to its end') });
    expect(await restoreFrom(saved.dir)).toContain('newer than this trib');
    expect(await values()).toEqual(['1', '2']);
  });

  it.each([
    [60, 'unknown type 60 at the key "b"'],
    [240, 'unknown opcode 240'],
    magic.startsWith('VALKEY') ? [27, 'unknown type 27'] : [243, 'key metadata of a module'],
  ] as [number, string][])('is kept but not restored with the byte %i', async (type, reason) => {
    const saved = await save(fileWith(type));
    expect(saved).toMatchObject({ keys: 2, warning: expect.stringContaining('Only the checksum') });
    expect((await refusalOf(saved.dir)).message).toContain(reason);
  });

  it.each([0, 60])('is not kept with a wrong checksum (type %i)', async (type) => {
    const bytes = fileWith(type);
    await expect(save(bytes.fill(1, bytes.length - 8))).rejects.toThrow('checksum is wrong');
  });
});

it('A compressed file is refused with the way to load it', async () => {
  const dir = newFolder();
  writeFileSync(join(dir, 'dump.rdb'), 'VCS'.padEnd(100, '\x01'));
  const { message, hint } = await refusalOf(dir);
  expect(message).toContain('compressed');
  expect(hint).toContain('valkey-server --dir');
});

describe('An append only file', () => {
  it('is restored if its snapshot has all writes', async () => {
    await restoreFrom(join((await dataFoldersOf('bundled')).rewritten, 'appendonlydir'));
    expect(await values()).toEqual(['old', null]);
  });

  it('is refused whichever part of it is named', async () => {
    const { data } = await dataFoldersOf('bundled');
    const folder = join(data, 'appendonlydir');
    const parts = readdirSync(folder)
      .sort()
      .map((name) => join(folder, name));
    const [base = '', increment = '', manifest = ''] = parts;
    const single = join(newFolder(), 'any-name');
    writeFileSync(single, Buffer.concat([base, increment].map((part) => readFileSync(part))));
    for (const path of [data, folder, ...parts, single])
      expect((await refusalOf(path)).hint).toContain('To convert the AOF');
    rmSync(increment);
    expect((await refusalOf(folder)).message).toContain(`Cannot read ${increment}`);
    rmSync(manifest);
    expect((await refusalOf(base)).message).toContain('its manifest is missing');
  });

  it('is named in a warning if the operator chooses a snapshot', async () => {
    const { data } = await dataFoldersOf('bundled');
    expect(await restoreFrom(join(data, 'dump.rdb'))).toContain('is not restored');
    const copy = newFolder();
    cpSync(join(data, 'appendonlydir/appendonly.aof.2.base.rdb'), join(copy, 'dump.rdb'));
    expect(await restoreFrom(copy)).toContain('lacks the writes since its last rewrite');
    expect(await values()).toEqual(['old', null]);
  });
});

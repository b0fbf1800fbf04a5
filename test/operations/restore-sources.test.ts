/** Backups and restores of what is not a plain RDB file of a known version: future formats and append only files. */
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import type { TribError } from '../../src/core/errors.ts';
import { freePorts } from '../../src/core/ports.ts';
import { systemRandom } from '../../src/core/random.ts';
import { restore } from '../../src/operations/restore/run.ts';
import { Crc64 } from '../../src/protocol/rdb/crc64.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { BackupFolder } from '../../src/transfer/backup/folder.ts';
import { outputOf, tribScript } from '../helpers/programs/run.ts';
import {
  describeOn,
  isRedis6,
  needs,
  programOf,
  serversAnd,
  type TestEngine,
} from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';

let cluster: TestCluster;
let work: string;
beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), 'trib sources-'));
  cluster = await startCluster({ masters: 1 });
});
afterAll(async () => {
  await cluster.stop();
  rmSync(work, { recursive: true, force: true });
});
beforeEach(() => cluster.flush());

const newFolder = (): string => mkdtempSync(join(work, 'd'));
const values = () => Promise.all(['a', 'b'].map((key) => cluster.masterOf(key).call('GET', key)));

/** Returns the notes. */
async function restoreFrom(dir: string): Promise<string> {
  let notes = '';
  for await (const event of restore({ seeds: cluster.addresses, dir }))
    if (event.type === 'note') notes += event.message;
  return notes;
}

async function refusalOf(dir: string): Promise<TribError> {
  const error: unknown = await restoreFrom(dir).catch((reason: unknown) => reason);
  expect(error, dir).toMatchObject({ code: 'unsafe' });
  expect(await values()).toEqual([null, null]);
  return error as TribError;
}

describe.each(['REDIS0015', 'REDIS0080', 'REDIS0099', 'VALKEY081'])('A file that begins with %s', (magic) => {
  /** Two strings; `type` is the byte before the second. */
  function fileWith(type: number): Buffer {
    const bytes = Buffer.from(
      `${magic}\xfe\0\xfb\x02\0\0\x01a\x011${String.fromCharCode(type)}\x01b\x012\xff${'\0'.repeat(8)}`,
      'latin1',
    );
    const crc = new Crc64().update(bytes, 0, bytes.length - 8);
    bytes.writeUInt32LE(crc.low, bytes.length - 8);
    bytes.writeUInt32LE(crc.high, bytes.length - 4);
    return bytes;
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

/** Data folders of a server: after a rewrite, and after a SAVE and further writes. */
async function dataFoldersOf(engine: TestEngine): Promise<{ rewritten: string; data: string }> {
  const [data, rewritten] = [newFolder(), newFolder()];
  const server = await startStandalone(engine, [
    '--dir',
    data,
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ]);
  onTestFinished(() => server.stop());
  await server.client.text('SET', 'a', 'old');
  await server.client.text('BGREWRITEAOF');
  await until(async () => (await server.info('aof_rewrite_in_progress')) === '0', 'the rewrite');
  await until(
    () => !readdirSync(data, { recursive: true }).join().includes('.aof.1.'),
    'the removal of old parts',
  );
  cpSync(data, rewritten, { recursive: true });
  await server.client.text('SAVE');
  await server.client.text('SET', 'a', '1');
  await server.client.text('SET', 'b', '2');
  return { rewritten, data };
}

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

/** Runs the commands of the refusal, and restores their result. */
async function followAdvice(path: string, engine: TestEngine): Promise<void> {
  const { hint = '' } = await refusalOf(path);
  const [port] = await freePorts(1, systemRandom);
  const server = engine === 'bundled' ? `${process.execPath} ${tribScript} node` : programOf(engine);
  const script = hint
    .split('\n')
    .filter((line) => line.startsWith('  '))
    .join('\n')
    .replace('redis-server', server)
    .replace(/cluster-port \d+/, `cluster-port ${port}`);
  const TMPDIR = newFolder();
  await outputOf('bash', ['-c', script], { env: { TMPDIR } });
  expect(await restoreFrom(join(TMPDIR, readdirSync(TMPDIR).join(), 'dump.rdb'))).toBe('');
}

describeOn(['bundled', ...serversAnd('redis-6.2')], (engine) => {
  it('The advised commands convert an append only file', needs('redis-cli', 'bash'), async () => {
    const { data } = await dataFoldersOf(engine);
    await followAdvice(join(data, isRedis6(engine) ? 'appendonly.aof' : 'appendonlydir'), engine);
    expect(await values()).toEqual(['1', '2']);
  });
});

it(
  'The advised commands do not revive keys that Redis has trimmed',
  needs('redis-8.8', 'redis-cli', 'bash'),
  async () => {
    const { data } = await dataFoldersOf('redis-8.8');
    const slot = String(keySlot('b'));
    const words = ['TRIMSLOTS', 'RANGES', '1', slot, slot].map((word) => `$${word.length}\r\n${word}\r\n`);
    appendFileSync(join(data, 'appendonlydir/appendonly.aof.2.incr.aof'), `*5\r\n${words.join('')}`);
    await followAdvice(data, 'redis-8.8');
    expect(await values()).toEqual(['1', null]);
  },
);

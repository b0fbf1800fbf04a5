import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { startNode } from '../../../src/node/node.ts';
import { RdbWriter } from '../../../src/protocol/rdb/writer.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { freePort, until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { refusedStart } from './load.shared.ts';

const POSITION = { id: 'a'.repeat(40), offset: 1234, streamDb: 1 };

interface Key {
  readonly name: string;
  readonly value?: string;
  readonly expireAtMs?: number;
}

/** An RDB with keys in database 0. */
function rdbOf(keys: readonly Key[], checksum = true): Buffer {
  const writer = new RdbWriter({ compress: false, checksum });
  const info = { redisVersion: '7.0.15', createdAtSeconds: 1, usedMemoryBytes: 1000 };
  writer.header({ ...info, replication: POSITION });
  writer.resizeDb(0, keys.length, 0);
  for (const { name, value = `value of ${name}`, expireAtMs = -1 } of keys)
    writer.entry(name, value, expireAtMs);
  writer.end();
  return writer.take();
}

describe('loading an RDB file', () => {
  const dir = useTempDir();
  const file = (): string => dir('dump.rdb');

  it.each([
    ['truncated', (rdb: Buffer) => rdb.subarray(0, -20), /Short read or OOM loading DB/],
    ['truncated before its checksum', (rdb: Buffer) => rdb.subarray(0, -8), /Short read or OOM loading DB/],
    ['with a flipped bit', (rdb: Buffer) => flipped(rdb), /Internal error in RDB reading .* RDB CRC error/],
    ['of an unknown type', (rdb: Buffer) => retyped(rdb), /Internal error in RDB reading .* unknown type/],
  ])('fails for a file that is %s', async (_name, damage, reason) => {
    writeFileSync(file(), damage(rdbOf([{ name: 'a' }, { name: 'b' }])));
    const before = readFileSync(file());
    const { log, message } = await refusedStart(dir());
    expect(message).toBe('Terminating server after rdb file reading failure.');
    expect(log).toMatch(reason);
    expect(readFileSync(file()).equals(before)).toBe(true);
  });

  it.each([
    ['not an RDB', 'a text of more than nine bytes', /Wrong signature trying to load DB from file/],
    ['of a later version', 'REDIS0099 whatever', /Can't handle RDB format version 99/],
  ])('fails for a file that is %s', async (_name, content, reason) => {
    writeFileSync(file(), content);
    const { log, message } = await refusedStart(dir());
    expect(message).toBe('Fatal error loading the DB: Invalid argument. Exiting.');
    expect(log).toMatch(reason);
  });

  it('fails for an empty file and for duplicate keys', async () => {
    writeFileSync(file(), '');
    expect((await refusedStart(dir())).log).toContain('Short read or OOM loading DB');
    writeFileSync(file(), rdbOf([{ name: 'twice' }, { name: 'twice' }]));
    expect((await refusedStart(dir())).log).toContain("RDB has duplicated key 'twice' in DB 0");
  });

  it('ignores the checksum with rdbchecksum no, and accepts files without one', async () => {
    writeFileSync(file(), flipped(rdbOf([{ name: 'a' }])));
    const lax = await startStandalone('bundled', ['--dir', dir(), '--rdbchecksum', 'no']);
    expect(await lax.client.text('DBSIZE')).toBe('1');
    await lax.stop();
    writeFileSync(file(), rdbOf([{ name: 'a' }], false));
    await using strict = await startStandalone('bundled', ['--dir', dir()]);
    expect(await strict.client.text('GET', 'a')).toBe('value of a');
  });

  it('drops expired keys on a master, but not on a replica', async () => {
    const past = Date.now() - 1000;
    writeFileSync(file(), rdbOf([{ name: 'a' }, { name: 'gone', expireAtMs: past }]));
    const master = await startStandalone('bundled', ['--dir', dir()]);
    expect(await master.client.text('DBSIZE')).toBe('1');
    expect(await master.info('rdb_last_load_keys_expired')).toBe('1');
    expect(await master.info('rdb_last_load_keys_loaded')).toBe('1');
    expect(await master.info('rdb_changes_since_last_save')).toBe('0');
    expect(master.log.join('\n')).toContain('Done loading RDB, keys loaded: 1, keys expired: 1.');
    expect(master.log.join('\n')).toMatch(/DB loaded from disk: \d+\.\d{3} seconds/);
    expect(master.node?.parts.persistence.position).toEqual(POSITION);
    await master.stop();
    const nobody = `127.0.0.1 ${await freePort()}`;
    await using replica = await startStandalone('bundled', ['--dir', dir(), '--replicaof', nobody]);
    expect(await replica.client.text('DBSIZE')).toBe('2');
    expect(await replica.client.text('GET', 'a')).toBe('value of a');
  });

  it('makes commands fail with LOADING, and reports the progress', async () => {
    const keys = Array.from({ length: 3000 }, (_, n) => ({ name: `key${n}`, value: 'x'.repeat(100) }));
    writeFileSync(file(), rdbOf(keys));
    const slow = [
      '--enable-protected-configs',
      'yes',
      '--key-load-delay',
      '500',
      '--loading-process-events-interval-bytes',
      '1024',
    ];
    const replies: string[] = [];
    let queries: Promise<void> | undefined;
    const node = await startNode({
      anyPort: true,
      argv: ['--dir', dir(), '--bind', '127.0.0.1', ...slow],
      onListening: ({ port }) => {
        queries = (async () => {
          using client = await RawConnection.open(port);
          // The node listens before it opens the file.
          await until(async () => (await client.text('INFO')).includes('loading_start_time'), 'the loading');
          for (const words of [
            ['GET', 'key0'],
            ['PING'],
            ['INFO', 'persistence'],
            ['CONFIG', 'SET', 'dir', '/'],
          ])
            replies.push(String(await client.call(...words)));
        })();
      },
    });
    await queries;
    const [get, ping, info = '', set] = replies;
    for (const reply of [get, ping, set])
      expect(reply).toMatch(/LOADING Redis is loading the dataset in memory/);
    const size = statSync(file()).size;
    expect(info).toMatch(/^loading:1\r$/m);
    expect(info).toMatch(new RegExp(`^loading_total_bytes:${size}\r$`, 'm'));
    const loaded = Number(/^loading_loaded_bytes:(\d+)/m.exec(info)?.[1]);
    expect(loaded).toBeLessThan(size);
    expect(info).toMatch(/^loading_start_time:\d{10}\r$/m);
    expect(info).toMatch(/^loading_eta_seconds:\d+\r$/m);
    expect(node.parts.loading).toBe(false);
    expect(node.parts.databases[0]?.size).toBe(3000);
    await node.close();
  });

  it('can be interrupted by a shutdown, which keeps the file', async () => {
    writeFileSync(file(), rdbOf(Array.from({ length: 1000 }, (_, n) => ({ name: `key${n}` }))));
    const before = readFileSync(file());
    const argv = ['--dir', dir(), '--bind', '127.0.0.1', '--save', '1 1', '--key-load-delay', '100000'];
    const node = await startNode({
      anyPort: true,
      argv: [...argv, '--loading-process-events-interval-bytes', '1024'],
      onListening: ({ parts }) => {
        parts.stopping.begin({ save: true, nosave: false, now: false, force: false }, undefined);
      },
    });
    expect(await node.ended).toBe(0);
    expect(readFileSync(file()).equals(before)).toBe(true);
  });

  it('in cluster mode claims the unassigned slots of the loaded keys', async () => {
    writeFileSync(file(), rdbOf([{ name: 'foo' }, { name: 'bar' }]));
    await using node = await startStandalone('bundled', ['--dir', dir(), '--cluster-enabled', 'yes']);
    expect(node.log.join('\n')).toContain(
      'I have keys for unassigned slot 12182. Taking responsibility for it.',
    );
    expect(await node.client.text('CLUSTER', 'SLOTS')).toMatch(/5061.*12182/);
    expect(await node.client.text('CLUSTER', 'COUNTKEYSINSLOT', 5061)).toBe('1');
    expect(existsSync(dir('nodes.conf'))).toBe(true);
  });
});

function flipped(rdb: Buffer): Buffer {
  const damaged = Buffer.from(rdb);
  const at = damaged.indexOf('value of a');
  damaged[at] = (damaged[at] as number) ^ 1;
  return damaged;
}

/** Changes the type of the first key to an unknown one. */
function retyped(rdb: Buffer): Buffer {
  const damaged = Buffer.from(rdb);
  const at = damaged.indexOf('value of a');
  // Before the value: the type, the length of the key, the key, the length of the value.
  damaged[at - 4] = 200;
  return damaged;
}

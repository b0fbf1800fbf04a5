import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { itAnswersAlike, usePair } from '../../helpers/compat/compat.ts';
import { keysOfRdb } from '../../helpers/data/rdb-file.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { dir, file, node, saved, useSetUp } from './saves.shared.ts';

const MISCONF = /^MISCONF Redis is configured to save RDB snapshots/;

describe('saves', () => {
  /** Process ids of the running writer processes. */
  const writers = (): string[] =>
    execFileSync('ps', ['-o', 'pid=,args=', '--ppid', String(process.pid)], { encoding: 'latin1' })
      .split('\n')
      .filter((line) => line.includes('rdb-bgsave') && line.includes(dir))
      .map((line) => line.trim().split(' ')[0] as string);
  useSetUp();

  it('fail if the writer process dies, and writes are refused until a save succeeds', async () => {
    const { client } = node;
    await client.text('CONFIG', 'SET', 'save', '3600 1', 'rdb-key-save-delay', 1_000_000);
    await client.text('MSET', 'a', '1', 'b', '2', 'c', '3');
    await client.text('BGSAVE');
    let found: string[] = [];
    await until(() => {
      found = writers();
      return found.length > 0 && existsSync(join(dir, `temp-${found[0]}.rdb`));
    }, 'the process that writes');
    process.kill(Number(found[0]), 'SIGKILL');
    await saved();
    expect(readdirSync(dir)).toEqual([]);
    expect(await node.info('rdb_last_bgsave_status')).toBe('err');
    expect(node.log.join('\n')).toContain('Background saving terminated by signal 9');
    await expect(client.text('SET', 'a', '2')).rejects.toThrow(MISCONF);
    await expect(client.text('PING')).rejects.toThrow(MISCONF);
    expect(await client.text('GET', 'a')).toBe('1');
    await client.text('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'no');
    expect(await client.text('SET', 'a', '2')).toBe('OK');
    await client.text('CONFIG', 'SET', 'stop-writes-on-bgsave-error', 'yes', 'rdb-key-save-delay', 0);
    await expect(client.text('SET', 'a', '3')).rejects.toThrow(MISCONF);
    await client.text('BGSAVE');
    await saved();
    expect(await client.text('SET', 'a', '4')).toBe('OK');
  });

  it('are aborted by FLUSHALL, which saves an empty file if there are save points', async () => {
    const { client } = node;
    await client.text('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
    await client.text('MSET', 'a', '1', 'b', '2');
    await client.text('BGSAVE');
    expect(await node.info('rdb_bgsave_in_progress')).toBe('1');
    await client.text('FLUSHALL');
    expect(await node.info('rdb_bgsave_in_progress')).toBe('0');
    expect(await node.info('rdb_last_bgsave_status')).toBe('ok');
    await until(() => writers().length === 0, 'the end of the process');
    await until(() => readdirSync(dir).length === 0, 'the end of its file');
    await client.text('CONFIG', 'SET', 'save', '3600 1', 'rdb-key-save-delay', 0);
    await client.text('SET', 'a', '1');
    await client.text('SAVE');
    await client.text('FLUSHALL');
    expect(keysOfRdb(file()).size).toBe(0);
  });
});

/** Uses its own servers, because the scheduled save may still run after the test. */
describe('BGSAVE in a transaction, compared with redis-server', needs('redis-server'), () => {
  const pair = usePair();

  it('is scheduled', () => pair().same('MULTI', 'BGSAVE', 'EXEC'));
});

describe('SAVE, BGSAVE and DEBUG RELOAD compared with redis-server', needs('redis-server'), () => {
  itAnswersAlike(usePair(), {
    'saves and their errors': [
      'SAVE',
      'SAVE now',
      'BGSAVE later',
      'BGSAVE SCHEDULE now',
      'MULTI',
      'SAVE',
      'DISCARD',
      'LASTSAVE 1',
    ],
    'DEBUG RELOAD': [
      'SET a 1 EX 1000',
      'SET b text',
      'DEBUG RELOAD',
      'GET a',
      'OBJECT ENCODING a',
      'OBJECT ENCODING b',
      'DEBUG RELOAD NOSAVE',
      'GET b',
      'DEBUG RELOAD WRONG',
      'DEBUG SET-SKIP-CHECKSUM-VALIDATION 1',
      ['RESTORE', 'c', 0, `\x00\x01x\x0a\x00${'\x00'.repeat(8)}`],
      'GET c',
      ['RESTORE', 'd', 0, `\x00\x01x\xff\x00${'\x00'.repeat(8)}`],
      'DEBUG RELOAD MERGE',
      'DEBUG SET-SKIP-CHECKSUM-VALIDATION 0',
    ],
    'a watched key after a reload': ['SET a 1', 'WATCH a', 'DEBUG RELOAD', 'MULTI', 'GET a', 'EXEC'],
  });
});

import { existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { keysOfRdb } from '../../helpers/data/rdb-file.ts';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { dir, file, node, saved, useSetUp } from './saves.shared.ts';

describe('saves', () => {
  useSetUp();

  it('contain the data set of their start', async () => {
    const { client } = node;
    await client.text('MSET', ...Array.from({ length: 500 }, (_, n) => [`key${n}`, 'before']).flat());
    await client.text('CONFIG', 'SET', 'rdb-key-save-delay', 500);
    expect(await client.text('BGSAVE')).toBe('Background saving started');
    await client.pipeline([
      ...Array.from({ length: 250 }, (_, n) => ['SET', `key${n}`, 'after']),
      ['APPEND', 'key300', 'after'],
      ['DEL', 'key499'],
      ['SET', 'new', 'after'],
    ]);
    expect(await node.info('rdb_bgsave_in_progress')).toBe('1');
    expect(Number(await node.info('current_cow_size'))).toBeGreaterThan(0);
    await saved();
    const keys = keysOfRdb(file());
    expect(keys.size).toBe(500);
    expect([...keys.values()].every((value) => value === 'before')).toBe(true);
    expect(await node.info('rdb_changes_since_last_save')).toBe('253');
    expect(await node.info('total_forks')).toBe('1');
    expect(await client.text('SAVE')).toBe('OK');
    expect(keysOfRdb(file()).get('0 key300')).toBe('beforeafter');
    expect(await node.info('rdb_changes_since_last_save')).toBe('0');
    expect(await node.info('rdb_saves')).toBe('2');
  });

  it('keep the old file on failure', async () => {
    const { client } = node;
    await client.text('SET', 'a', '1');
    mkdirSync(file());
    await expect(client.text('SAVE')).rejects.toThrow(/^ERR/);
    expect(node.log.join('\n')).toMatch(
      /Error moving temp DB file temp-\d+\.rdb on the final destination dump\.rdb \(in server root dir .*\): Is a directory/,
    );
    await client.text('BGSAVE');
    await saved();
    expect(node.log.join('\n')).toMatch(
      /Error moving temp DB file temp-\d+\.rdb[\s\S]*Background saving error/,
    );
    expect(await node.info('rdb_last_bgsave_status')).toBe('err');
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
    rmSync(dir, { recursive: true });
    await expect(client.text('SAVE')).rejects.toThrow(/^ERR/);
    expect(node.log.at(-1)).toMatch(
      /Failed opening the temp RDB file temp-\d+\.rdb .* No such file or directory/,
    );
    mkdirSync(dir);
    expect(await client.text('SAVE')).toBe('OK');
    expect(await node.info('rdb_last_bgsave_status')).toBe('ok');
  });

  it('start automatically at a save point', async () => {
    const { client } = node;
    await client.text('CONFIG', 'SET', 'save', '1 2');
    await client.text('SET', 'a', '1');
    await client.text('SET', 'b', '1');
    await until(() => existsSync(file()), 'the save');
    expect(node.log.join('\n')).toContain('2 changes in 1 seconds. Saving...');
    await node.untilInfo('rdb_changes_since_last_save', '0');
  });

  it('wait for the end of a transaction', async () => {
    const { client } = node;
    await client.pipeline([['MULTI'], ['SET', 'a', '1'], ['BGSAVE'], ['SET', 'b', '2']]);
    expect(String(await client.call('EXEC'))).toBe('OK,Background saving scheduled,OK');
    await until(() => existsSync(file()), 'the save');
    expect(keysOfRdb(file()).size).toBe(2);
  });

  it('that fail make a replica exit on the next write of its master, unless replica-ignore-disk-write-errors is set', async () => {
    await using master = await startStandalone('bundled');
    const { client } = node;
    await client.text('CONFIG', 'SET', 'replica-ignore-disk-write-errors', 'yes');
    await client.text('REPLICAOF', '127.0.0.1', master.port);
    await node.untilInfo('master_link_status', 'up');
    // The full sync may have left a file.
    rmSync(file(), { force: true });
    mkdirSync(file());
    await client.text('CONFIG', 'SET', 'save', '3600 1');
    await client.text('BGSAVE');
    await saved();
    await master.client.text('SET', 'a', '1');
    await until(async () => (await client.text('EXISTS', 'a')) === '1', 'the write');
    expect(node.log.join('\n')).toContain('Replica is applying a command even though it is unable to write');
    await client.text('CONFIG', 'SET', 'replica-ignore-disk-write-errors', 'no');
    await master.client.text('SET', 'a', '2');
    expect(await node.node?.ended).toBe(1);
    expect(node.log.at(-1)).toContain('Replica was unable to write command to disk.');
  });

  it('can be loaded with DEBUG RELOAD', async () => {
    const { client } = node;
    await client.text('MSET', 'a', '1', 'b', '2');
    await client.text('SET', 'volatile', 'x', 'PX', 1_000_000);
    expect(await client.text('DEBUG', 'RELOAD')).toBe('OK');
    expect(await client.text('DBSIZE')).toBe('3');
    await client.text('SET', 'a', 'changed');
    await client.text('SET', 'more', '3');
    await expect(client.text('DEBUG', 'RELOAD', 'NOSAVE', 'NOFLUSH')).rejects.toThrow('Error trying to load');
    expect(await client.text('DEBUG', 'RELOAD', 'NOSAVE', 'NOFLUSH', 'MERGE')).toBe('OK');
    expect(String(await client.call('MGET', 'a', 'b', 'more'))).toBe('1,2,3');
    expect(Number(await client.text('PTTL', 'volatile'))).toBeGreaterThan(0);
    expect(await client.text('DEBUG', 'RELOAD', 'NOSAVE')).toBe('OK');
    expect(await client.text('EXISTS', 'more')).toBe('0');
  });
});

/** Commands and options that Redis and Valkey added after 7.0, compared with the servers that have them. */
import { describe, expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { simulated } from '../../sim/world/vitest.ts';

describe('WAITAOF', () => {
  simulated();

  it.each(['always', 'everysec'])(
    'waits for the append only files of both nodes with appendfsync %s',
    async (policy) => {
      const directives = ['--appendonly', 'yes', '--appendfsync', policy, '--repl-diskless-sync-delay', '0'];
      await using master = await startStandalone('bundled', directives);
      await using replica = await startStandalone('bundled', directives);
      expect(await master.client.text('SET', 'a', 1)).toBe('OK');
      expect(await master.client.text('WAITAOF', 1, 0, 0)).toBe('1,0');
      await replica.client.text('REPLICAOF', '127.0.0.1', master.port);
      await until(async () => (await master.info('slave0')).includes('state=online'), 'the replica');
      await master.client.text('SET', 'a', 2);
      expect(await master.client.text('WAITAOF', 1, 1, 0)).toBe('1,1');
      await replica.client.text('CONFIG', 'SET', 'appendonly', 'no');
      await master.client.text('SET', 'a', 3);
      expect(await master.client.text('WAITAOF', 1, 1, 1500)).toBe('1,0');
    },
  );
});

describe('compatibility', () => {
  it('allows to rename commands that the release lacks', async () => {
    const renames = ['--rename-command', 'MSETEX', 'other', '--rename-command', 'GET', 'read'];
    await using server = await startStandalone('bundled', [...renames, '--compatibility', 'redis-7.0']);
    expect(await server.client.text('READ', 'a')).toBe('null');
  });
});

describe('CLIENT NO-TOUCH', () => {
  it('keeps the access times of keys, except for TOUCH', async () => {
    await using server = await startStandalone('bundled', [
      '--maxmemory-policy',
      'allkeys-lfu',
      '--lfu-log-factor',
      '0',
    ]);
    const { client } = server;
    await client.text('SET', 'a', 1);
    const before = await client.text('OBJECT', 'FREQ', 'a');
    await client.pipeline([
      ['CLIENT', 'NO-TOUCH', 'ON'],
      ['GET', 'a'],
      ['GET', 'a'],
    ]);
    await client.text('GET', 'a');
    expect(await client.text('OBJECT', 'FREQ', 'a')).toBe(before);
    await client.text('TOUCH', 'a');
    expect(await client.text('OBJECT', 'FREQ', 'a')).toBe(String(Number(before) + 1));
    await client.text('CLIENT', 'NO-TOUCH', 'OFF');
    await client.text('GET', 'a');
    expect(await client.text('OBJECT', 'FREQ', 'a')).toBe(String(Number(before) + 2));
  });
});

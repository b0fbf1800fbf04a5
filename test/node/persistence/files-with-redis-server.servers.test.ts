import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { allTypeCommands } from '../../helpers/data/all-types.ts';
import { run } from '../../helpers/data/expiring-hashes.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { needs, type TestEngine } from '../../helpers/servers/engines.ts';
import { type Standalone, startForTest } from '../../helpers/servers/standalone.ts';

const IN_AN_HOUR = 3_600_000;

describe('RDB files shared with redis-server', needs('redis-server'), () => {
  const dir = useTempDir();
  const file = (): string => dir('dump.rdb');
  const digestOf = (server: Standalone): Promise<string> => server.client.text('DEBUG', 'DIGEST');

  const start = (engine: TestEngine, directives: readonly string[] = []): Promise<Standalone> =>
    startForTest(engine, '--dir', dir(), ...directives);

  /** Writes keys of every type. */
  async function fill({ client }: Standalone, seed: number): Promise<void> {
    const commands = allTypeCommands(120, Date.now() + IN_AN_HOUR, seed);
    await run(client, [...commands, ['SELECT', 3], ['SET', 'elsewhere', '1'], ['SELECT', 0]]);
  }

  it.each([
    ['redis-server', 'bundled', []],
    ['bundled', 'redis-server', []],
    ['redis-server', 'bundled', ['--maxmemory-policy', 'allkeys-lru']],
    ['bundled', 'redis-server', ['--maxmemory-policy', 'allkeys-lfu', '--rdbcompression', 'no']],
  ] as const)('saved by %s can be loaded by %s (%j)', async (from, to, directives) => {
    const writer = await start(from, directives);
    await fill(writer, 7);
    const digest = await digestOf(writer);
    const keyCount = Number(await writer.client.text('DBSIZE')) + 1;
    expect(keyCount).toBeGreaterThan(50);
    if (from === 'bundled') {
      await writer.client.text('BGSAVE');
      await writer.untilInfo('rdb_bgsave_in_progress', '0');
      expect(await writer.info('rdb_last_bgsave_status')).toBe('ok');
    } else {
      await writer.client.text('SAVE');
    }
    expect(execFileSync('redis-check-rdb', [file()], { encoding: 'latin1' })).toContain('RDB looks OK!');
    const reader = await start(to, directives);
    expect(await digestOf(reader)).toBe(digest);
    expect(await reader.info('rdb_last_load_keys_loaded')).toBe(String(keyCount));
    // Then in the other direction.
    await reader.client.text('SAVE');
    cpSync(file(), dir('again.rdb'));
    const last = await start(from, [...directives, '--dbfilename', 'again.rdb']);
    expect(await digestOf(last)).toBe(digest);
  });

  it('contain the usage data that the eviction policy needs', async () => {
    const node = await start('bundled', ['--maxmemory-policy', 'allkeys-lru']);
    await node.client.pipeline([['RESTORE', 'old', 0, await dumpOf(node, 'a'), 'IDLETIME', 1000]]);
    await node.client.text('SAVE');
    const redis = await start('redis-server', ['--maxmemory-policy', 'allkeys-lru']);
    expect(Number(await redis.client.text('OBJECT', 'IDLETIME', 'old'))).toBeGreaterThanOrEqual(999);
    expect(Number(await redis.client.text('OBJECT', 'IDLETIME', 'a'))).toBeLessThan(100);
  });

  it('have the same fields in INFO persistence', async () => {
    const fields = async (engine: 'redis-server' | 'bundled', section: string): Promise<string[]> => {
      const server = await start(engine);
      const text = await server.client.text('INFO', section);
      return text.split('\r\n').map((line) => line.split(':')[0] as string);
    };
    expect(await fields('bundled', 'persistence')).toEqual(await fields('redis-server', 'persistence'));
  });
});

async function dumpOf({ client }: Standalone, key: string): Promise<Buffer> {
  // Not a small number: redis-server shares one object among all keys with the same one.
  await client.text('SET', key, 'text');
  return (await client.call('DUMP', key)) as Buffer;
}

import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import type { RawConnection } from '../../../helpers/clients/raw-connection.ts';
import { allTypeCommands } from '../../../helpers/data/all-types.ts';
import { run } from '../../../helpers/data/expiring-hashes.ts';
import { useTempDir } from '../../../helpers/data/temp-dirs.ts';
import { needs, pairsWithBundled, type TestEngine } from '../../../helpers/servers/engines.ts';
import {
  rewriteAof,
  type Standalone,
  shutDown,
  startForTest,
  startLoaded,
} from '../../../helpers/servers/standalone.ts';

const LATER_MS = Date.now() + 3_600_000;

/** Writes keys of every type to a database. */
async function write(client: RawConnection, db: number, count: number): Promise<void> {
  const commands = allTypeCommands(count, LATER_MS, db);
  await run(client, [['SELECT', db], ...commands, ['SELECT', 0]]);
}

describe('append only files shared with redis-server', needs('redis-server'), () => {
  const dir = useTempDir();

  const start = (engine: TestEngine, ...directives: string[]): Promise<Standalone> =>
    startLoaded(engine, '--dir', dir(), '--appendonly', 'yes', ...directives);
  const check = (): string => {
    const manifest = dir('appendonlydir', 'appendonly.aof.manifest');
    return execFileSync('redis-check-aof', [manifest], { encoding: 'utf8' });
  };

  describe.each(['yes', 'no'])('with aof-use-rdb-preamble %s', (preamble) => {
    it.each(pairsWithBundled)('written by %s can be read and continued by %s', async (writer, reader) => {
      const one = await start(writer, '--aof-use-rdb-preamble', preamble);
      await write(one.client, 1, 60);
      await one.client.text('SELECT', 3);
      await one.client.text('SET', 'elsewhere', 'x\r\n\xff');
      await one.client.text('SELECT', 0);
      expect(await rewriteAof(one)).toBe('ok');
      await write(one.client, 2, 40);
      const digest = await one.client.text('DEBUG', 'DIGEST');
      await shutDown(one);
      expect(check()).toContain('All AOF files and manifest are valid');

      const two = await start(reader, '--aof-use-rdb-preamble', preamble);
      expect(await two.client.text('DEBUG', 'DIGEST')).toBe(digest);
      await two.client.text('SET', 'of the second', '1');
      expect(await rewriteAof(two)).toBe('ok');
      await two.client.text('APPEND', 'of the second', '2');
      await shutDown(two);

      const three = await start(writer);
      expect(await three.client.text('GET', 'of the second')).toBe('12');
      await three.client.text('DEL', 'of the second');
      expect(await three.client.text('DEBUG', 'DIGEST')).toBe(digest);
    });
  });

  it('have the same INFO fields and BGREWRITEAOF replies', async () => {
    const ours = await start('bundled');
    const theirs = await startForTest('redis-server', '--appendonly', 'yes');
    const fields = async ({ client }: Standalone): Promise<string[]> =>
      (await client.text('INFO', 'persistence')).split('\r\n').map((line) => line.split(':')[0] as string);
    expect(await fields(ours)).toEqual(await fields(theirs));
    for (const server of [ours, theirs]) {
      await server.client.text('CONFIG', 'SET', 'rdb-key-save-delay', '200000');
      await server.client.text('DEBUG', 'POPULATE', '20');
    }
    const words = async ({ client }: Standalone): Promise<string[]> => {
      const replies = [await client.call('BGREWRITEAOF'), await client.call('BGREWRITEAOF')];
      await client.call('CONFIG', 'SET', 'appendonly', 'no');
      await client.call('MULTI');
      await client.call('BGREWRITEAOF');
      replies.push(...((await client.call('EXEC')) as (string | Error)[]));
      return replies.map(String);
    };
    expect(await words(ours)).toEqual(await words(theirs));
  });
});

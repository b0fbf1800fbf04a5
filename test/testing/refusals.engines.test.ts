/** `refuse` and `failNext` in transactions and scripts, and beside servers that are really in that state. */
import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type Refusal, type ServerOptions, startServer } from '../../src/testing/index.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Standalone, startForTest } from '../helpers/servers/standalone.ts';
import { connect, script } from './refusals.shared.ts';

const causes: Record<Refusal, (server: Standalone) => Promise<unknown>> = {
  'out of memory': ({ client }) => client.text('CONFIG', 'SET', 'maxmemory', 1),
  // As its own replica it never syncs, and keeps its keys.
  'read only': ({ client, port }) => client.text('REPLICAOF', '127.0.0.1', port),
  'disk full': async ({ client, info }) => {
    const [, dir] = (await client.call('CONFIG', 'GET', 'dir')) as Buffer[];
    rmSync(String(dir), { recursive: true });
    await client.pipeline([['CONFIG', 'SET', 'save', '3600 1'], ['BGSAVE']]);
    await until(async () => (await info('rdb_last_bgsave_status')) === 'err', 'the save to fail');
  },
  loading: async ({ client, info, port }) => {
    await client.text('DEBUG', 'POPULATE', 5000, 'key', 1024);
    await client.text(
      'CONFIG',
      'SET',
      'rdbcompression',
      'no',
      'key-load-delay',
      10_000,
      'loading-process-events-interval-bytes',
      1024,
    );
    // The test ends before the reply.
    (await connect({ port }))('DEBUG RELOAD').catch(() => {});
    await until(async () => (await info('loading')) === '1', 'the load to begin');
  },
};

async function transcript(server: { readonly port: number }, cause: () => unknown): Promise<string[]> {
  const send = await connect(server);
  const library =
    "#!lua name=l\nredis.register_function('f', function() return redis.call('set','k','f') end)";
  await send(['FUNCTION', 'LOAD', library], 'SET k old', 'MULTI', 'SET k queued');
  await cause();
  const replies = await send(
    ...['EXEC', 'PING', 'SET k new', 'SET k', 'GET k', 'DEL other', 'PUBLISH c m', 'FCALL f 0'],
    ...['MULTI', 'DEL k', 'SET k new', 'EXEC', 'MULTI', 'GET k', 'EXEC'],
    script("return redis.call('get','k')"),
    script("return redis.call('set','k','x')"),
    script("return redis.pcall('set','k','x')"),
    script('#!lua\nreturn 1'),
    script("#!lua flags=no-writes\nreturn redis.call('get','k')"),
    script("#!lua flags=allow-oom\nreturn redis.call('set','k','allowed')"),
    script("redis.call('del','k') return redis.call('set','k','after a write')"),
    ...['MULTI', script("return redis.call('set','k','x')"), 'EXEC', 'GET k'],
  );
  // One server fails to write its RDB file, the other its append only file.
  return replies.map((reply) => reply.replace(/MISCONF .*(?:RDB error\.|on device)/, 'MISCONF'));
}

describeOnRedis7('refuse', ({ engine }) => {
  const options: ServerOptions = engine === 'bundled' ? {} : { version: 'redis-7.0' };
  // A bundled node answers nothing during DEBUG RELOAD.
  const states = Object.keys(causes).filter((state) => engine !== 'bundled' || state !== 'loading');
  it.each(states as Refusal[])('answers as a server in the state "%s"', async (state) => {
    const real = await startForTest(engine);
    await using server = await startServer(options);
    const replies = await transcript(server, () => server.refuse(state));
    expect(replies).toEqual(await transcript(real, () => causes[state](real)));
    expect(replies[0]).toMatch(/^EXECABORT/);
    expect(await server.call('EVAL', "return redis.call('set','k','own')", 0)).toBe('OK');
    server.heal();
    expect(await (await connect(server))(script("return redis.call('set','k','x')"))).toEqual(['OK']);
  });
});

/** `refuse` and `failNext` in transactions and scripts, and beside servers that are really in that state. */
import { rmSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Refusal, type ServerOptions, startServer } from '../../src/testing/index.ts';
import { RawConnection, type RawReply } from '../helpers/clients/raw-connection.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';

type Line = string | readonly string[];

const script = (code: string): Line => ['EVAL', code, '1', 'k'];
const textOf = (reply: RawReply): string =>
  Array.isArray(reply) ? `[${reply.map(textOf)}]` : String(reply instanceof Error ? reply.message : reply);

/** Returns a function that sends commands on one connection. */
async function connect({
  port,
}: {
  readonly port: number;
}): Promise<(...lines: Line[]) => Promise<string[]>> {
  const client = await RawConnection.open(port);
  onTestFinished(() => client.close());
  return async (...lines) =>
    (await client.pipeline(lines.map((line) => (typeof line === 'string' ? line.split(' ') : line)))).map(
      textOf,
    );
}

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
    const real = await startStandalone(engine);
    onTestFinished(real.stop);
    await using server = await startServer(options);
    const replies = await transcript(server, () => server.refuse(state));
    expect(replies).toEqual(await transcript(real, () => causes[state](real)));
    expect(replies[0]).toMatch(/^EXECABORT/);
    expect(await server.call('EVAL', "return redis.call('set','k','own')", 0)).toBe('OK');
    server.heal();
    expect(await (await connect(server))(script("return redis.call('set','k','x')"))).toEqual(['OK']);
  });
});

describe('failNext', () => {
  const aborted = 'EXECABORT Transaction discarded because of';
  it.each([
    ['SET', 'ERR no', ['ERR no', `${aborted} previous errors.`, 'null']],
    ['SET', 'WRONGTYPE no', ['QUEUED', '[1,WRONGTYPE no]', '1']],
    ['EXEC', 'OOM no', ['QUEUED', `${aborted}: OOM no`, 'null']],
    ['EXEC', 'TRYAGAIN no', ['QUEUED', 'TRYAGAIN no', 'null']],
  ])('of %s with "%s" in a transaction', async (command, error, replies) => {
    await using server = await startServer();
    server.failNext(command, error);
    const send = await connect(server);
    expect(await send('MULTI', 'INCR n', 'SET k v', 'EXEC', 'GET n', 'GET k')).toEqual([
      'OK',
      'QUEUED',
      ...replies,
      'null',
    ]);
  });

  it('fails commands of scripts, and subcommands', async () => {
    await using server = await startServer();
    server.failNext('set', 'OOM no');
    server.failNext('CLIENT', 'ERR any');
    server.failNext('CONFIG GET', 'ERR one');
    const write = script("return redis.call('set','k','x')");
    expect(await (await connect(server))(write, 'GET k', write, 'CLIENT ID', 'CONFIG GET port')).toEqual([
      expect.stringMatching(/^OOM no script: /),
      'null',
      'OK',
      'ERR any',
      'ERR one',
    ]);
  });
});

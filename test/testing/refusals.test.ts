/** `refuse` and `failNext` in transactions and scripts, and beside servers that are really in that state. */
import { describe, expect, it } from 'vitest';
import { startServer } from '../../src/testing/index.ts';
import { connect, script } from './refusals.shared.ts';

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

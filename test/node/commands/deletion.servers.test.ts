import { expect, it } from 'vitest';
import { startPair } from '../../helpers/compat/compat.ts';
import { WriteStream } from '../../helpers/fakes/write-stream.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

const restoreExpired =
  "return redis.call('RESTORE', KEYS[1], 1, redis.call('DUMP', KEYS[1]), 'REPLACE', 'ABSTTL')";

describeOn(['redis-server', 'redis-8', 'valkey-8', 'valkey-9'], (server) => {
  it.each(['no', 'yes'])('propagates the same deletions if lazy deletion is set to %s', async (lazy) => {
    const pair = await startPair({
      server,
      directives: ['--repl-diskless-sync', 'no', '--repl-ping-replica-period', '3600'],
    });
    const streams: WriteStream[] = [];
    try {
      for (const { port } of [pair.redis, pair.node]) streams.push(await WriteStream.open(port));
      await pair.same(
        `CONFIG SET lazyfree-lazy-server-del ${lazy} lazyfree-lazy-user-del ${lazy}`,
        'SADD set 1',
        'SPOP set 5',
        'SET old 1',
        ['EVAL', restoreExpired, 1, 'old'],
        'SET taken 1',
        'GETDEL taken',
        'SET end 1',
      );
      for (const { writes } of streams) await until(() => writes.includes('SET end 1'), 'the last write');
      const [redis, node] = streams.map(({ writes }) => writes.filter((write) => write !== 'ping'));
      expect(node).toEqual(redis);
      expect(redis?.filter((write) => /^(DEL|UNLINK) /.test(write))).toHaveLength(3);
    } finally {
      for (const stream of streams) stream.close();
      await pair.stop();
    }
  });
});

import { expect, it } from 'vitest';
import { startServer } from '../../src/testing/index.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';

/** One command line each. The keys do not exist, except for the sorted set and the stream. */
const lines = [
  'GETDEL k',
  'GETEX k EX 10',
  'SMISMEMBER k a b',
  'zrangestore a z 0 -1',
  'FUNCTION LIST',
  'EXPIRETIME k',
  'NOSUCH a b c',
  'CONFIG NOSUCH',
  'SET k v',
  'SET k v EX 10 NX',
  'SET k v KEEPTTL XX',
  'SET k v GET',
  'SET k v XX GET',
  'SET k GET',
  'SET k v PXAT 9999999999999',
  'SET k v NOSUCH',
  'EXPIRE k 10',
  'EXPIRE k 10 NX',
  'PEXPIREAT k 9999999999999 GT',
  'ZADD z NX CH 1 GT',
  'ZADD z GT 1 a',
  'ZADD z XX LT 1 a',
  'ZRANGE z 0 -1 WITHSCORES',
  'ZRANGE z 0 -1 REV',
  'ZRANGE z 0 1 BYSCORE LIMIT 0 1',
  'LPOP list',
  'LPOP list 2',
  'BITCOUNT s 0 -1',
  'BITCOUNT s 0 -1 BIT',
  'BITPOS s 1 0 -1 BIT',
  'XTRIM stream MAXLEN 10',
  'XTRIM stream MINID 0',
  'XTRIM stream MAXLEN ~ 10 LIMIT 5',
  'XPENDING stream group IDLE 10 - + 5',
  'XPENDING stream group - + 5',
  'GEORADIUS g 0 0 1 m COUNT 1 ANY',
  'GEORADIUSBYMEMBER g a 1 m COUNT 1 ANY',
  'FLUSHDB ASYNC',
  'FLUSHDB SYNC',
  'SCRIPT FLUSH',
  'SCRIPT FLUSH SYNC',
  'CONFIG GET maxmemory',
  'CONFIG GET maxmemory port',
  'INFO nosuch',
  'INFO nosuch nosuch',
];

const setup = [
  ['SET', 's', 'x'],
  ['ZADD', 'z', '1', 'a'],
  ['XADD', 'stream', '1-1', 'a', 'b'],
  ['XGROUP', 'CREATE', 'stream', 'group', '0'],
  ['GEOADD', 'g', '0', '0', 'a'],
];

describeOn(['redis-6'], (engine) => {
  it("version: 'redis-6.0' answers like that server", async () => {
    await using real = await startStandalone(engine);
    await using server = await startServer({ version: 'redis-6.0' });
    using client = await RawConnection.open(server.port);
    for (const words of setup) for (const one of [real.client, client]) await one.call(...words);
    const replies = async (one: RawConnection): Promise<string[]> => {
      const found: string[] = [];
      for (const line of lines) found.push(`${line}: ${await one.call(...line.split(' '))}`);
      return found;
    };
    expect(await replies(client)).toEqual(await replies(real.client));
  });
});

/** Commands and options that Redis and Valkey added after 7.0, compared with the servers that have them. */
import { describe, expect, it } from 'vitest';
import { type Command, itAnswersAlike, usePair } from '../../helpers/compat/compat.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';

const FAR = '99999999999999';

/** Scripts for both servers: a command that one of them lacks must fail in the same way. */
const scripts: Record<string, readonly Command[]> = {
  'SET IFEQ': [
    'SET a 1',
    'SET a 2 IFEQ 1',
    'SET a 3 IFEQ 1',
    'GET a',
    'SET a 3 IFEQ 2 GET',
    'SET a 4 GET IFEQ 2',
    'SET a 5 IFEQ 3 EX 100',
    'SET a 6 ifeq 5 KEEPTTL',
    'TTL a',
    'SET none 1 IFEQ 1',
    'SET none 1 IFEQ 1 GET',
    ['SET', 'none', 1, 'IFEQ', ''],
    'SET a 1 IFEQ',
    'SET a 1 IFEQ 6 NX',
    'SET a 1 XX IFEQ 6',
    'SET a 1 IFEQ 6 IFEQ 7',
    'RPUSH l 1',
    'SET l 1 IFEQ 1',
    'SET l 1 IFEQ 1 GET',
    'GET a',
    'SET n 10',
    'SET n 11 IFEQ 010',
  ],
  DELIFEQ: [
    'SET a 1',
    'DELIFEQ a 2',
    'DELIFEQ a 1',
    'DELIFEQ a 1',
    'RPUSH l 1',
    'DELIFEQ l 1',
    'DELIFEQ a',
    'EXISTS a l',
  ],
  MSETEX: [
    'MSETEX 2 a 1 b 2',
    'MSETEX 2 a 3 c 4 NX',
    'MSETEX 2 a 3 c 4 XX',
    'MSETEX 2 a 3 b 4 XX',
    'MSETEX 2 c 1 d 2 NX EX 100',
    'MSETEX 2 c 3 d 4 KEEPTTL',
    'TTL c',
    `MSETEX 1 c 3 PXAT ${FAR}`,
    'PEXPIRETIME c',
    'MSETEX 2 c 3 d 4',
    'TTL d',
    'MGET a b c d',
    'MSETEX 2 a 1 b',
    'MSETEX 3 a 1 b 2',
    'MSETEX 1 a 1 b 2',
    'MSETEX 0 a 1',
    'MSETEX -1 a 1',
    'MSETEX x a 1',
    'MSETEX 1 a 1 GET',
    'MSETEX 1 a 1 NX XX',
    'MSETEX 1 a 1 EX 10 PX 10',
    'MSETEX 1 a 1 EX 0',
    'MSETEX 1 a 1 EX x',
    'RPUSH l 1',
    'MSETEX 1 l 1',
    'TYPE l',
  ],
  'CLIENT options': [
    'CLIENT SETINFO lib-name name',
    'CLIENT SETINFO LIB-VER 1.2',
    ['CLIENT', 'SETINFO', 'lib-name', 'a b'],
    ['CLIENT', 'SETINFO', 'lib-ver', '\n'],
    ['CLIENT', 'SETINFO', 'lib-ver', ''],
    'CLIENT SETINFO nosuch 1',
    'CLIENT SETINFO lib-ver',
    'CLIENT CAPA redirect',
    'CLIENT CAPA nosuch redirect',
    'CLIENT CAPA',
    'CLIENT IMPORT-SOURCE on',
    'CLIENT IMPORT-SOURCE nosuch',
    'CLIENT IMPORT-SOURCE off',
    'CLIENT NO-TOUCH on',
    'CLIENT NO-TOUCH nosuch',
    'CLIENT NO-TOUCH off',
    'CLIENT NO-TOUCH',
  ],
  'CLIENT LIST and KILL with filters': [
    'CLIENT LIST nosuch',
    'CLIENT LIST nosuch 1',
    'CLIENT LIST TYPE nosuch',
    'CLIENT LIST TYPE primary',
    'CLIENT LIST TYPE',
    'CLIENT LIST ID',
    'CLIENT LIST ID x',
    'CLIENT LIST ID 99999 99998',
    'CLIENT LIST ID 99999 TYPE normal',
    'CLIENT LIST ID 99999 x',
    'CLIENT LIST ID 0',
    'CLIENT LIST USER nosuch',
    'CLIENT LIST USER default ID 99999',
    'CLIENT LIST ADDR 1.2.3.4:5',
    'CLIENT LIST SKIPME nosuch',
    'CLIENT LIST MAXAGE x',
    'CLIENT LIST MAXAGE 0',
    'CLIENT LIST MAXAGE 1000000',
    'CLIENT LIST NAME nosuch',
    'CLIENT LIST IDLE x',
    'CLIENT LIST IDLE -1',
    'CLIENT LIST IDLE 99999',
    'CLIENT LIST FLAGS Z',
    'CLIENT LIST FLAGS M',
    'CLIENT LIST LIB-NAME nosuch',
    'CLIENT LIST LIB-VER nosuch',
    'CLIENT LIST DB x',
    'CLIENT LIST DB 99',
    'CLIENT LIST DB 15',
    'CLIENT LIST CAPA x',
    'CLIENT LIST CAPA r',
    'CLIENT LIST IP 1.2.3.4',
    'CLIENT LIST NOT-ID x',
    'CLIENT LIST NOT-TYPE normal TYPE master',
    'CLIENT LIST NOT-USER default',
    'CLIENT LIST NOT-FLAGS Z',
    'CLIENT LIST NOT-DB x',
    'CLIENT LIST NOT-SKIPME yes',
    'CLIENT LIST NOT-MAXAGE 10',
    'CLIENT LIST NOT-IDLE 10',
    'CLIENT KILL ID 99999 99998',
    'CLIENT KILL ID x',
    'CLIENT KILL ID 0',
    'CLIENT KILL ID 99999 TYPE nosuch',
    'CLIENT KILL TYPE primary',
    'CLIENT KILL MAXAGE x',
    'CLIENT KILL MAXAGE 0',
    'CLIENT KILL MAXAGE 100000',
    'CLIENT KILL NAME nosuch',
    'CLIENT KILL DB 99',
    'CLIENT KILL IDLE 10000',
    'CLIENT KILL CAPA x',
  ],
  'COMMANDLOG and SLOWLOG': [
    'COMMANDLOG RESET slow',
    'COMMANDLOG LEN nosuch',
    'COMMANDLOG LEN',
    'COMMANDLOG LEN large-reply',
    'COMMANDLOG GET -2 slow',
    'COMMANDLOG GET x slow',
    'COMMANDLOG GET 10 nosuch',
    'COMMANDLOG GET slow',
    'COMMANDLOG GET -1 LARGE-REQUEST',
    'COMMANDLOG RESET nosuch',
    'COMMANDLOG HELP',
    'SLOWLOG GET 1 2',
    'CONFIG GET commandlog-execution-slower-than',
    'CONFIG GET slowlog-log-slower-than',
  ],
  'SCRIPT SHOW': [
    ['SCRIPT', 'LOAD', 'return 1'],
    'SCRIPT SHOW e0e1f9fabfc9d4800c877a703b823ac0578ff8db',
    'SCRIPT SHOW E0E1F9fabfc9d4800c877a703b823ac0578ff8db',
    'SCRIPT SHOW nosuch',
    'SCRIPT SHOW',
  ],
  'tables of scripts': [
    ['EVAL', 'return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}', 0],
    ['EVAL', 'return {redis.VALKEY_VERSION or 0, redis.VALKEY_VERSION_NUM or 0, redis.SERVER_NAME or 0}', 0],
    [
      'EVAL',
      "local names = {} for name in pairs(_G) do if name:sub(1, 2) ~= '__' then names[#names + 1] = name end end table.sort(names) return names",
      0,
    ],
    ['EVAL', 'return type(os.clock())', 0],
  ],
  'ZRANK and ZREVRANK WITHSCORE': [
    'ZADD z 1 a 2.5 b 0.1 c',
    'ZRANK z b WITHSCORE',
    'ZREVRANK z b withscore',
    'ZRANK z none WITHSCORE',
    'ZRANK none a WITHSCORE',
    'ZRANK z b',
    'ZRANK z b nosuch',
    'ZRANK z b WITHSCORE x',
    'ZREVRANK z b WITHSCORE x',
  ],
  'HSCAN NOVALUES and ZSCAN NOSCORES': [
    'ZADD z 1 a 2.5 b',
    'ZSCAN z 0 NOSCORES',
    'ZSCAN z 0 NOVALUES',
    'HSET h a 1 b 2',
    'HSCAN h 0 NOVALUES',
    'HSCAN h 0 COUNT 10 NOVALUES MATCH a',
    'SCAN 0 NOVALUES',
    'SCAN 0 TYPE list',
  ],
  'scores with few digits': [
    'ZADD z 78648.03080263043 a 1234567.125 b 0.0001 c 0.00001234 d 1e21 e 123456789.123 f 1e-8 g',
    'ZADD z 12345678901234567890 h 4611686018427387904 i 0.1 j -0.00012345 k 1.5e300 l 99999.99999 m',
    'ZRANGE z 0 -1 WITHSCORES',
    'ZSCORE z j',
    'ZINCRBY z 0.2 j',
    'ZPOPMIN z 2',
    'DEBUG DIGEST-VALUE z',
  ],
  'arguments of BITCOUNT and BITPOS': [
    'SET s foobar',
    'BITCOUNT s 1',
    'BITCOUNT s -1',
    'BITCOUNT s x',
    'BITCOUNT s 1 2 BIT x',
    'BITCOUNT none x',
    'BITCOUNT none 1 2 nosuch',
    'BITCOUNT s -1 -2 nosuch',
    'BITPOS none 0 5 x',
    'RPUSH l 1',
    'BITCOUNT l x',
  ],
  'encodings of small lists and sets': [
    'RPUSH l 1',
    'OBJECT ENCODING l',
    'SADD s a',
    'OBJECT ENCODING s',
    ['SADD', 'long', 'x'.repeat(65)],
    'OBJECT ENCODING long',
    ['RPUSH', 'large', 'x'.repeat(9000), 'y'],
    'OBJECT ENCODING large',
    'CONFIG SET list-max-listpack-size 3',
    'RPUSH three 1 2 3',
    'OBJECT ENCODING three',
    'RPUSH three 4',
    'OBJECT ENCODING three',
    ['RPUSH', 'bytes', 'x'.repeat(8170), 'y'],
    'OBJECT ENCODING bytes',
    ['RPUSH', 'more-bytes', 'x'.repeat(8190), 'y'],
    'OBJECT ENCODING more-bytes',
    'CONFIG SET list-max-listpack-size 0',
    'RPUSH one 1',
    'OBJECT ENCODING one',
    'CONFIG SET list-max-listpack-size -2',
  ],
  'timeouts of blocking commands': [
    'BLPOP a inf',
    'BLPOP a 1e400',
    'BLPOP a -1',
    'BZPOPMIN a 9223372036854775807',
  ],
  'XREAD of the last entry': [
    'XADD x 1-1 a 1',
    'XADD x 2-1 a 2',
    'XREAD STREAMS x +',
    'XREAD STREAMS none +',
    'XREAD COUNT 2 STREAMS x +',
    'XGROUP CREATE x g 0',
    'XREADGROUP GROUP g c STREAMS x +',
    ['EVAL', "return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', KEYS[1], '$')", 1, 'x'],
  ],
  'consumers that found nothing': [
    'XADD x 1-1 a 1',
    'XGROUP CREATE x g $',
    'XREADGROUP GROUP g reader STREAMS x >',
    'XCLAIM x g claimer 100000 1-1',
    'XAUTOCLAIM x g auto 100000 0',
    'XINFO GROUPS x',
  ],
  'GEOPOS and GEOHASH': [
    'GEOADD g 13.361389 38.115556 Palermo',
    'GEOPOS g Palermo none',
    'GEOHASH g',
    'GEOPOS g',
    'GEOSEARCH g FROMMEMBER none BYRADIUS 1 km',
    'GEOSEARCH g FROMLONLAT 15 37 ASC ASC ASC ASC',
    'GEOSEARCH g BYPOLYGON 3 13 38 14 38 13.5 39',
  ],
  'numbers in scripts': [
    [
      'EVAL',
      "return {redis.call('ECHO', 0.1), redis.call('ECHO', 2^70), redis.call('ECHO', 78648.03080263043)}",
      0,
    ],
    ['EVAL', "return {redis.call('ECHO', 0), redis.call('ECHO', 2^62), redis.call('ECHO', 1e-7)}", 0],
    ['EVAL', 'return {double=0.1}', 0],
  ],
  'SET with an expiry in the past': [
    'SET a 1 PXAT 1',
    'GET a',
    'SET a 1',
    'SET a 2 EXAT 1 GET',
    'EXISTS a',
    'SET a 1',
    'SET a 2 PXAT 1 NX',
    'SET a 2 PXAT 1 XX',
    'EXISTS a',
    'SETEX a -1 1',
  ],
  'patterns with many stars': [
    ['SET', 'a'.repeat(3000), 1],
    ['KEYS', '*a'.repeat(1000)],
    ['KEYS', '*a'.repeat(1001)],
    ['KEYS', `${'*a'.repeat(1000)}*`],
    ['KEYS', `${'*a'.repeat(1001)}*`],
  ],
  'XADD after the last sequence number': [
    'XADD x 5-18446744073709551615 a 1',
    'XADD x 5-* a 1',
    'XADD x 4-* a 1',
    'XADD x 6-* a 1',
  ],
  'SCAN cursors and XSETID': [
    'SCAN -1',
    ['SCAN', ''],
    ['SCAN', ' 1'],
    'XADD x 5-1 a 1',
    'XDEL x 5-1',
    'XSETID x 1-1 ENTRIESADDED 1',
    'ZADD z 0.1 a',
    'ZSCAN z 0',
  ],
  'BGSAVE CANCEL': ['BGSAVE CANCEL', 'BGSAVE CANCEL x', 'BGSAVE nosuch'],
  WAITAOF: [
    'WAITAOF 0 0 0',
    'WAITAOF 1 0 10',
    'WAITAOF 2 0 10',
    'WAITAOF -1 0 10',
    'WAITAOF 0 -1 10',
    'WAITAOF x 0 10',
    'WAITAOF 0 x 10',
    'WAITAOF 0 0 x',
    'WAITAOF 0 0 -1',
    'WAITAOF 0 1 10',
    'MULTI',
    'WAITAOF 0 1 0',
    'EXEC',
  ],
};

describeOn(['redis-8', 'valkey-9'], (server) => {
  itAnswersAlike(usePair({ server }), scripts);
});

describeOn(['valkey-9'], (server) => {
  const pair = usePair({ server });

  itAnswersAlike(pair, {
    'the table server of scripts': [
      ['EVAL', 'return server == redis', 0],
      ['EVAL', "return server.call('SET', KEYS[1], 'x')", 1, 'a'],
      ['EVAL', 'return {server.VALKEY_VERSION, server.SERVER_NAME}', 0],
      [
        'FUNCTION',
        'LOAD',
        "#!lua name=l\nserver.register_function('f', function() return server.VALKEY_VERSION end)",
      ],
      'FCALL f 0',
    ],
    'redirections from a replica outside a cluster': [
      'REPLICAOF 127.0.0.1 1',
      'SET a 1',
      'CLIENT CAPA redirect',
      'GET a',
      'SET a 1',
      'DBSIZE',
      'PING',
      'READONLY',
      'GET a',
      'SET a 1',
      'READWRITE',
      'GET a',
      'MULTI',
      'GET a',
      'EXEC',
      'REPLICAOF NO ONE',
      'MULTI',
      'SET a 1',
      'REPLICAOF 127.0.0.1 1',
      'SET a 2',
      'EXEC',
      'WAITAOF 0 0 0',
      'REPLICAOF NO ONE',
      'GET a',
    ],
    'commands inside a transaction': ['MULTI', 'MULTI', 'WATCH a', 'SHUTDOWN SAFE nosuch', 'EXEC'],
    'SCAN with an unknown type': ['SCAN 0 TYPE nosuch'],
    'GEOSEARCH BYPOLYGON': [
      'GEOADD g 13.361389 38.115556 Palermo 15.087269 37.502669 Catania 12 38 out',
      'GEOSEARCH g BYPOLYGON 4 12.5 37 16 37 16 39 12.5 39 WITHDIST WITHCOORD ASC',
      'GEOSEARCH g BYPOLYGON 4 12.5 37 16 37 16 39 12.5 39 DESC',
      'GEOSEARCH g BYPOLYGON 4 12.5 37 16 37 16 39 12.5 39 COUNT 1',
      'GEOSEARCH g BYPOLYGON 5 11 37 16 37 16 39 13 37.5 11 39 WITHHASH WITHDIST',
      'GEOSEARCH g BYPOLYGON 4 11 37 16 37 16 39 11 39 FROMLONLAT 15 37',
      'GEOSEARCH g BYPOLYGON 2 11 37 16 37',
      'GEOSEARCH g BYPOLYGON 3 11 37 16 37 16',
      'GEOSEARCH g BYPOLYGON x 11 37 16 37 16',
      'GEOSEARCH g BYPOLYGON 3 11 x 16 37 16 39',
      'GEOSEARCH g BYPOLYGON 3 11 37 16 37 16 39 BYRADIUS 1 km',
      'GEOSEARCH g BYRADIUS 1 km BYPOLYGON 3 11 37 16 37 16 39',
      'GEOSEARCH g BYPOLYGON 4 12.5 37 16 37 16 39 12.5 39 ANY',
      'GEOSEARCHSTORE d g BYPOLYGON 4 12.5 37 16 37 16 39 12.5 39 STOREDIST',
      'ZRANGE d 0 -1 WITHSCORES',
    ],
    'import mode': [
      'CONFIG SET import-mode yes',
      'CLIENT IMPORT-SOURCE nosuch',
      'CLIENT IMPORT-SOURCE on',
      'SET a 1 PXAT 1',
      'GET a',
      'CLIENT IMPORT-SOURCE off',
      'GET a',
      'CONFIG SET import-mode no',
    ],
  });

  it('logs large requests and replies', async () => {
    const limits = 'commandlog-request-larger-than 60 commandlog-reply-larger-than 60';
    const value = 'x'.repeat(100);
    await pair().reset();
    await pair().run([
      `CONFIG SET ${limits}`,
      'COMMANDLOG RESET large-request',
      'COMMANDLOG RESET large-reply',
    ]);
    await pair().run([
      `SET a ${value}`,
      'SET b 1',
      'GET a',
      'GET b',
      'AUTH default wrong-password-that-is-long-enough-to-be-logged-here',
    ]);
    const { redis, node } = await pair().run([
      'COMMANDLOG GET -1 large-request',
      'COMMANDLOG GET -1 large-reply',
    ]);
    const comparable = (replies: readonly string[]): string[] =>
      replies.map((reply) =>
        reply
          .replace(/(?<=\*6\r\n):\d+/g, ':ID')
          .replace(/:\d{10}\r\n/g, ':TIME\r\n')
          .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS'),
      );
    expect(comparable(node)).toEqual(comparable(redis));
    expect(node.join()).toContain(value);
    expect(node.join()).not.toContain('wrong-password');
  });
});

describe('WAITAOF', () => {
  it.each(['always', 'everysec'])(
    'waits for the append only files of both nodes with appendfsync %s',
    async (policy) => {
      const directives = ['--appendonly', 'yes', '--appendfsync', policy, '--repl-diskless-sync-delay', '0'];
      const master = await startStandalone('bundled', directives);
      const replica = await startStandalone('bundled', directives);
      try {
        expect(await master.client.text('SET', 'a', 1)).toBe('OK');
        expect(await master.client.text('WAITAOF', 1, 0, 0)).toBe('1,0');
        await replica.client.text('REPLICAOF', '127.0.0.1', master.port);
        await until(async () => (await master.info('slave0')).includes('state=online'), 'the replica');
        await master.client.text('SET', 'a', 2);
        expect(await master.client.text('WAITAOF', 1, 1, 0)).toBe('1,1');
        await replica.client.text('CONFIG', 'SET', 'appendonly', 'no');
        await master.client.text('SET', 'a', 3);
        expect(await master.client.text('WAITAOF', 1, 1, 1500)).toBe('1,0');
      } finally {
        await replica.stop();
        await master.stop();
      }
    },
  );
});

describe('compatibility', () => {
  it('allows to rename commands that the release lacks', async () => {
    const renames = ['--rename-command', 'MSETEX', 'other', '--rename-command', 'GET', 'read'];
    const server = await startStandalone('bundled', [...renames, '--compatibility', 'redis-7.0']);
    expect(await server.client.text('READ', 'a')).toBe('null');
    await server.stop();
  });
});

describe('CLIENT NO-TOUCH', () => {
  it('keeps the access times of keys, except for TOUCH', async () => {
    const server = await startStandalone('bundled', [
      '--maxmemory-policy',
      'allkeys-lfu',
      '--lfu-log-factor',
      '0',
    ]);
    const { client } = server;
    try {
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
    } finally {
      await server.stop();
    }
  });
});

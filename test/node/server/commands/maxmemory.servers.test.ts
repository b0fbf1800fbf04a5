import { describe, expect, it } from 'vitest';
import { type Command, itAnswersAlike, transaction, usePair } from '../../../helpers/compat/compat.ts';
import { WriteStream } from '../../../helpers/fakes/write-stream.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { until } from '../../../helpers/servers/servers.ts';
import type { Standalone } from '../../../helpers/servers/standalone.ts';

const withoutMemory: readonly Command[] = ['CONFIG SET maxmemory 1'];
/** Runs the script out of memory, then resets maxmemory. */
const outOfMemory = (...script: Command[]): Command[] => [
  ...withoutMemory,
  ...script,
  'CONFIG SET maxmemory 0',
];
const evicting = (policy: string, ...script: Command[]): Command[] => [
  `CONFIG SET maxmemory-policy ${policy}`,
  ...outOfMemory(...script),
  'CONFIG SET maxmemory-policy noeviction',
];
const write = "return redis.call('SET', KEYS[1], 'x')";

describe('maxmemory', needs('redis-server'), () => {
  const pair = usePair();

  itAnswersAlike(pair, {
    'only writes that need memory are refused': [
      'SET a 1',
      'RPUSH list x y',
      ...outOfMemory(
        'SET a 2',
        'APPEND a x',
        'INCR n',
        'GET a',
        'DEL a',
        'RPUSH list z',
        'LPOP list',
        'RPOPLPUSH list other',
        'HSET h f v',
        'SADD s m',
        'ZADD z 1 m',
        'XADD x * f v',
        'XGROUP CREATE x g $ MKSTREAM',
        'PFADD hll a',
        'GEOADD g 1 1 a',
        'SETBIT b 1 1',
        'BITFIELD b SET u8 0 1',
        'SETRANGE a 0 x',
        'COPY list c',
        'RENAME list l2',
        'EXPIRE l2 100',
        'SORT l2 STORE other',
        'MSET a 1 b 2',
        'RESTORE r 0 x',
        'PUBLISH c m',
        'EVALSHA ffffffffffffffffffffffffffffffffffffffff 0',
        'FUNCTION LOAD x',
        'SCRIPT EXISTS x',
        'PING',
        'DBSIZE',
        'FLUSHALL',
      ),
      'SET a 1',
    ],
    'MULTI queues no commands while out of memory': outOfMemory(
      'MULTI',
      'GET a',
      'PING',
      'WATCH a',
      'MULTI',
      'EXEC',
      'MULTI',
      'DISCARD',
      'MULTI',
      'SET a 1',
      'DISCARD',
      'WATCH a',
      'GET a',
      'MULTI',
      'RESET',
    ),
    'EXEC refuses a queued transaction if one of its commands needs memory': [
      ...transaction('CONFIG SET maxmemory 1', 'SET a 1', 'GET a'),
      'GET a',
      'CONFIG SET maxmemory 0',
    ],
    'scripts cannot write while out of memory, unless they have written already': [
      'SET gone 1',
      ...outOfMemory(
        ['EVAL', write, 1, 'a'],
        ['EVAL', "redis.call('DEL', 'gone') return redis.call('SET', 'a', 'x')", 2, 'gone', 'a'],
        'GET a',
        ['EVAL', "return redis.call('GET', 'a')", 1, 'a'],
        ['EVAL', "return redis.pcall('SET', 'a', 'x')", 1, 'a'],
        ['EVAL', "redis.call('DEL', 'nothing') return redis.call('INCR', 'n')", 2, 'nothing', 'n'],
        ['EVAL', `#!lua\n${write}`, 1, 'a'],
        ['EVAL', `#!lua flags=allow-oom\n${write}`, 1, 'allowed'],
        ['EVAL', `#!lua flags=no-writes\n${write}`, 1, 'a'],
        ['EVAL', "#!lua flags=no-writes\nreturn redis.call('GET', KEYS[1])", 1, 'allowed'],
        ['EVAL_RO', "return redis.call('GET', KEYS[1])", 1, 'allowed'],
      ),
      'GET allowed',
    ],
    'a script that sets maxmemory itself may still write': [
      ['EVAL', `redis.call('CONFIG', 'SET', 'maxmemory', 1) ${write}`, 1, 'a'],
      'CONFIG SET maxmemory 0',
    ],
    'allow-oom and no-writes apply to functions': [
      [
        'FUNCTION',
        'LOAD',
        `#!lua name=lib
        redis.register_function('w', function(keys) return redis.call('SET', keys[1], 'x') end)
        redis.register_function{function_name='o', callback=function(keys) return redis.call('SET', keys[1], 'x') end, flags={'allow-oom'}}
        redis.register_function{function_name='r', callback=function(keys) return redis.call('GET', keys[1]) end, flags={'no-writes'}}`,
      ],
      ...outOfMemory('FCALL w 1 a', 'FCALL o 1 a', 'FCALL r 1 a', 'FCALL_RO r 1 a'),
      'FUNCTION FLUSH',
    ],
    'allkeys-lru evicts keys, then refuses writes': [
      'SET a 1',
      ...evicting('allkeys-lru', 'GET a', 'DBSIZE', 'SET b 1', 'EXISTS b'),
    ],
    'allkeys-random evicts keys from every database': [
      'SET a 1',
      'SELECT 1',
      'SET b 1',
      ...evicting('allkeys-random', 'DBSIZE', 'SELECT 0', 'DBSIZE'),
    ],
    'volatile-ttl evicts only keys with a time to live': [
      'SET a 1',
      'SET b 1 EX 1000',
      ...evicting('volatile-ttl', 'EXISTS a b', 'TTL a', 'SET c 1'),
    ],
    'the eviction of a watched key aborts the transaction': [
      'SET a 1',
      'WATCH a',
      'CONFIG SET maxmemory-policy allkeys-lfu',
      'CONFIG SET maxmemory 1',
      'CONFIG SET maxmemory 0',
      ...transaction('PING'),
      'CONFIG SET maxmemory-policy noeviction',
    ],
  });

  it.each(['no', 'yes'])('evictions are replicated, lazyfree-lazy-eviction %s', async (lazy) => {
    const { redis, node } = pair();
    await pair().reset();
    const streams = await Promise.all([redis, node].map(({ port }) => WriteStream.open(port)));
    await pair().same(
      `CONFIG SET lazyfree-lazy-eviction ${lazy}`,
      'SET a 1',
      ...evicting('allkeys-lru', 'PING'),
      'SET b 1',
      // Keys are evicted before or after a transaction, never within it.
      'MULTI',
      'INCR b',
      'CONFIG SET maxmemory-policy allkeys-lru',
      'CONFIG SET maxmemory 1',
      'INCR b',
      'EXEC',
      'GET b',
      'CONFIG SET maxmemory 0',
      'CONFIG SET maxmemory-policy noeviction',
      'SET last 1',
    );
    const written = (stream: WriteStream): string[] =>
      stream.writes.filter((each) => each.toLowerCase() !== 'ping');
    await until(() => streams.every(({ writes }) => writes.includes('SET last 1')), 'the last write');
    for (const stream of streams) stream.close();
    const [ofRedis, ofNode] = streams.map(written);
    expect(ofNode).toEqual(ofRedis);
    expect(ofNode?.filter((each) => /^(DEL|UNLINK) /i.test(each))).toHaveLength(2);
  });

  it('INFO and MEMORY STATS have the same fields', async () => {
    await pair().reset();
    await pair().run(['SET a 1 EX 1000']);
    const names = async ({ client }: Standalone): Promise<unknown> => {
      const text = await client.text('INFO', 'memory', 'stats');
      const info = text.split('\r\n').map((line) => line.split(':')[0]);
      const stats = await client.call('MEMORY', 'STATS');
      const fields = Array.isArray(stats) ? stats.filter((_, i) => i % 2 === 0).map(String) : stats;
      return { info, fields };
    };
    expect(await names(pair().node)).toEqual(await names(pair().redis));
  });

  it('INFO counts evicted keys', async () => {
    const { node } = pair();
    await pair().reset();
    await pair().run(['CONFIG RESETSTAT', 'SET a 1', ...evicting('allkeys-random', 'PING', 'SET b 1')]);
    expect([await node.info('evicted_keys'), await node.info('evicted_clients')]).toEqual(['1', '0']);
  });
});

/** Tests how debugging sessions affect the node and other clients. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { DebuggingClient } from '../../../helpers/clients/debugging.ts';
import { RawConnection } from '../../../helpers/clients/raw-connection.ts';
import { until, untilShown } from '../../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../../helpers/servers/standalone.ts';

const WRITES = `redis.call('set', KEYS[1], 'new')
redis.call('rpush', 'list', 'c')
return redis.call('get', 'free')`;

describe('a debugging session', () => {
  let node: Standalone;
  let other: RawConnection;
  let client: DebuggingClient;

  beforeAll(async () => {
    node = await startStandalone('bundled', ['--busy-reply-threshold', '100']);
    other = await RawConnection.open(node.port);
  });
  afterAll(async () => {
    other.close();
    await node.stop();
  });
  beforeEach(async () => {
    await other.text('FLUSHALL');
    await other.pipeline([
      ['SET', 'k', 'old'],
      ['RPUSH', 'list', 'a', 'b'],
    ]);
    client = await DebuggingClient.open(node.port);
    return () => client.close();
  });

  it('with YES serves other clients and discards all writes', async () => {
    expect(await client.begin('YES', { body: WRITES, keys: ['k'] })).toContain('Stopped at 1');
    await client.say('s');
    expect(await client.say('s')).toContain('<reply> 3');
    expect(await other.text('GET', 'k')).toBe('old');
    expect(await other.text('LRANGE', 'list', 0, -1)).toBe('a,b');
    expect(await other.text('EVAL', "return redis.call('set', 'k', 'theirs')", 0)).toBe('OK');
    expect(await client.say('r', 'get', 'k')).toContain('"new"');
    expect(await client.say('r', 'lrange', 'list', '0', '-1')).toContain('["a","b","c"]');
    expect(await client.say('c')).toContain('+<endsession>\r\n$-1\r\n');
    await client.untilClosed();
    expect(await other.text('MGET', 'k', 'free')).toBe('theirs,');
    expect(await other.text('LLEN', 'list')).toBe('2');
    expect(await other.text('SCRIPT', 'EXISTS', 'x')).toBe('0');
  });

  it('returns the result if the script ends while the node is busy', async () => {
    for (let round = 0; round < 5; round++) {
      const session = await DebuggingClient.open(node.port);
      await session.begin('YES', { body: 'return 42' });
      session.send('c');
      await other.text('DEBUG', 'SLEEP', 0.2);
      expect([await session.next(), await session.next()]).toEqual(['*1\r\n+<endsession>\r\n', ':42\r\n']);
      await session.untilClosed();
    }
  });

  it('with YES can read and change all keys in all databases', async () => {
    await other.pipeline([
      ['SET', 'w_1', 2],
      ['SET', 'w_2', 1],
      ['RPUSH', 'numbers', 1, 2],
      ['SET', 'gone', 1, 'PX', 1],
      ['SELECT', 3],
      ['SET', 'k', 'third'],
      ['SELECT', 0],
    ]);
    await until(async () => (await other.text('GET', 'gone')) === 'null', 'the key to expire');
    await client.begin('YES', { body: 'return 1' });
    expect(await client.say('r', 'sort', 'numbers', 'by', 'w_*')).toContain('["2","1"]');
    expect(await client.say('r', 'dbsize')).toContain('<reply> 5');
    expect(await client.say('r', 'move', 'k', '3')).toContain('<reply> 0');
    expect(await client.say('r', 'flushall')).toContain('+OK');
    expect(await client.say('r', 'keys', '*')).toContain('<reply> []');
    expect(await client.say('r', 'get', 'k')).toContain('NULL');
    expect(await client.say('r', 'set')).toContain('Wrong number of args');
    await client.say('c');
    expect(await other.text('DBSIZE')).toBe('5');
  });

  it('with SYNC blocks other clients and keeps all writes', async () => {
    await client.begin('SYNC', { body: WRITES, keys: ['k'] });
    const replies = other.pipeline([['GET', 'k'], ['SET', 'free', 1], ['PING']]);
    await client.say('s');
    await client.say('s');
    // The other client's request has arrived and waits.
    await untilShown(() => client.say('r', 'info', 'clients'), 'blocked_clients:2');
    expect(await client.say('c')).toContain('+<endsession>\r\n$-1\r\n');
    expect((await replies).map(String)).toEqual(['new', 'OK', 'PONG']);
    expect(await other.text('LLEN', 'list')).toBe('3');
  });

  it('with SYNC updates the time at each stop', async () => {
    await client.begin('SYNC', { body: 'return 1' });
    const seconds = async (): Promise<number> => Number(/\["(\d+)"/.exec(await client.say('r', 'time'))?.[1]);
    const begun = await seconds();
    await until(async () => (await seconds()) > begun, 'the time to change');
    await client.say('c');
  });

  it('with SYNC finishes the script after the client disconnects', async () => {
    await client.begin('SYNC', { body: WRITES, keys: ['k'] });
    await client.say('s');
    client.close();
    expect(await other.text('LLEN', 'list')).toBe('3');
  });

  it.each(['YES', 'SYNC'] as const)('with %s stops a script that runs too long', async (mode) => {
    await client.begin(mode, { body: 'local n = 0\nwhile n >= 0 do\n  n = n + 1\nend' });
    expect(await client.say('c')).toContain('stop reason = timeout reached, infinite loop?');
    expect(await client.say('e', '1')).toContain('<retval> 1');
    client.send('c');
    client.close();
    // Without a client, the next timeout ends the script.
    expect(await other.text('PING')).toBe('PONG');
  });

  it('covers one script and closes the connection', async () => {
    expect(await client.begin('YES', { body: 'return 1', args: [] })).toContain('Stopped at 1');
    expect(await client.say('c')).toBe('*1\r\n+<endsession>\r\n:1\r\n');
    await client.untilClosed();
  });

  it('in a transaction requires SYNC', async () => {
    await client.say('SCRIPT', 'DEBUG', 'YES');
    const begin = async (): Promise<string> => {
      await client.say('MULTI');
      await client.say('INCR', 'n');
      await client.say('EVAL', "return redis.call('incr', 'n')", '0');
      return client.say('EXEC');
    };
    expect(await begin()).toBe(
      '*2\r\n:1\r\n-ERR Use SCRIPT DEBUG SYNC to debug a script in a transaction\r\n',
    );
    await client.say('SCRIPT', 'DEBUG', 'SYNC');
    expect(await begin()).toContain('Stopped at 1');
    expect(await client.say('c')).toBe('*1\r\n+<endsession>\r\n*2\r\n:2\r\n:3\r\n');
  });
});

describe('a replica', () => {
  it('receives the writes of a script debugged with SYNC, not with YES', async () => {
    await using master = await startStandalone('bundled');
    await using replica = await startStandalone('bundled', ['--replicaof', `127.0.0.1 ${master.port}`]);
    const debug = async (port: number, mode: 'YES' | 'SYNC', key: string): Promise<string> => {
      using client = await DebuggingClient.open(port);
      await client.begin(mode, { body: "redis.call('incr', KEYS[1]) return 1", keys: [key] });
      return await client.say('c');
    };
    await replica.untilInfo('master_link_status', 'up');
    expect(await debug(master.port, 'YES', 'copied')).toContain(':1');
    expect(await debug(master.port, 'SYNC', 'kept')).toContain(':1');
    await master.client.text('SET', 'after', 1);
    expect(await master.client.text('WAIT', 1, 10_000)).toBe('1');
    expect(await replica.client.text('MGET', 'copied', 'kept', 'after')).toBe(',1,1');
    expect(await debug(replica.port, 'YES', 'kept')).toContain("-READONLY You can't write");
  });
});

describe('a node that shuts down', () => {
  it('finishes a script debugged with SYNC first', async () => {
    await using node = await startStandalone('bundled', ['--appendonly', 'yes']);
    using client = await DebuggingClient.open(node.port);
    await client.begin('SYNC', { body: WRITES, keys: ['k'] });
    await client.say('s');
    node.node?.parts.stopping.schedule({ save: false, nosave: false, now: false, force: false });
    expect(await client.next()).toBe('*1\r\n+<endsession>\r\n');
    expect(await node.node?.ended).toBe(0);
  });
});

describe('a script debugged on a copy in a cluster', () => {
  it('can read the cluster state but not change it', async () => {
    await using node = await startStandalone('bundled', ['--cluster-enabled', 'yes']);
    using client = await DebuggingClient.open(node.port);
    await node.client.text('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
    await until(async () => (await node.client.text('CLUSTER', 'INFO')).includes('state:ok'), 'the cluster');
    await node.client.text('SET', 'x', 1);
    await client.begin('YES', { body: 'return 1', keys: ['x'] });
    expect(await client.say('r', 'cluster', 'countkeysinslot', '16287')).toContain('<reply> 1');
    expect(await client.say('r', 'cluster', 'delslots', '1')).toContain('Use SCRIPT DEBUG SYNC');
    expect(await client.say('r', 'publish', 'a', 'b')).toContain('<reply> 0');
    expect(await client.say('r', 'incr', 'x')).toContain('<reply> 2');
    await client.say('c');
    expect(await node.client.text('GET', 'x')).toBe('1');
    expect(await node.client.text('CLUSTER', 'INFO')).toContain('cluster_slots_assigned:16384');
  });
});

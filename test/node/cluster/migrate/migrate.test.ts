/** MIGRATE between a bundled node and redis-server, and to targets that fail. */

import type { Socket } from 'node:net';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { RawConnection, type RawReply } from '../../../helpers/clients/raw-connection.ts';
import { listen } from '../../../helpers/fakes/listen.ts';
import { until, untilShown } from '../../../helpers/servers/servers.ts';
import { type Standalone, startForTest } from '../../../helpers/servers/standalone.ts';
import { simulated } from '../../../sim/world/vitest.ts';
import { messageOf } from './migrate.shared.ts';

interface FakeTarget {
  readonly port: number;
  /** Received data, one entry per chunk. */
  readonly received: string[];
  /** Sends a reply later, on the last connection. */
  say(text: string): void;
}

/** Starts a target that replies to each chunk with the result of `answer`; undefined closes the connection. */
async function fakeTarget(
  answer: (received: string, connection: number) => string | undefined,
): Promise<FakeTarget> {
  const received: string[] = [];
  let connections = 0;
  let last: Socket | undefined;
  const { port, stop } = await listen((socket) => {
    const connection = ++connections;
    last = socket;
    socket.on('data', (chunk) => {
      received.push(chunk.toString('latin1'));
      const reply = answer(chunk.toString('latin1'), connection);
      if (reply === undefined) socket.destroy();
      else socket.write(reply);
    });
  });
  onTestFinished(stop);
  return { port, received, say: (text) => last?.write(text) };
}

describe('MIGRATE of a bundled node', () => {
  let source: Standalone;
  beforeEach(async () => {
    source = await startForTest('bundled');
  });
  const migrate = ({ port }: FakeTarget, ...args: (string | number)[]): Promise<string> =>
    source.client.call('MIGRATE', '127.0.0.1', port, ...args).then(messageOf);

  it('blocks other clients on the keys until they are moved', async () => {
    const target = await fakeTarget(() => '');
    using reader = await RawConnection.open(source.port);
    using writer = await RawConnection.open(source.port);
    using transaction = await RawConnection.open(source.port);
    using other = await RawConnection.open(source.port);
    await source.client.text('MSET', 'a', '1', 'b', '2');
    const migration = migrate(target, 'a', 0, 60_000);
    await until(() => target.received.length > 0, 'the keys on their way');
    const order: string[] = [];
    const held = [
      reader
        .pipeline([
          ['GET', 'a'],
          ['GET', 'b'],
        ])
        .then((replies) => order.push(`read ${replies}`)),
      writer.call('APPEND', 'a', 'new').then((reply) => order.push(`append ${reply}`)),
      transaction
        .pipeline([['MULTI'], ['INCR', 'n'], ['GET', 'a'], ['EXEC']])
        .then((replies) => order.push(`exec ${replies[3]}`)),
    ];
    expect(await other.text('SET', 'b', '3')).toBe('OK');
    await untilShown(() => other.text('INFO', 'clients'), 'blocked_clients:4\r\n');
    expect(await other.call('GET', 'n')).toBeNull();
    expect(order).toEqual([]);
    target.say('+OK\r\n+OK\r\n');
    expect(await migration).toBe('OK');
    await Promise.all(held);
    expect(order.sort()).toEqual(['append 3', 'exec 1,new', 'read ,3']);
  });

  it('propagates DEL for the accepted keys only', async () => {
    const target = await fakeTarget((text) =>
      text.startsWith('*2\r\n$6\r\nSELECT') ? '+OK\r\n+OK\r\n-ERR no\r\n+OK\r\n' : '+OK\r\n',
    );
    const propagated: string[] = [];
    source.node?.parts.propagation.subscribe((db, argv) => propagated.push(`${db} ${argv.join(' ')}`));
    await source.client.text('MSET', 'a', '1', 'b', '2', 'c', '3');
    propagated.length = 0;
    expect(await migrate(target, '', 0, 60_000, 'KEYS', 'a', 'b', 'none', 'c')).toBe(
      'ERR Target instance replied with error: ERR no',
    );
    expect(propagated).toEqual(['0 DEL a c']);
    expect(await source.client.call('EXISTS', 'a', 'b', 'c')).toBe(1);
  });

  it('sends all keys in one batch, and SELECT only if needed', async () => {
    const target = await fakeTarget((text) =>
      '+OK\r\n'.repeat(text.match(/\$(?:6\r\nSELECT|7\r\nRESTORE)/g)?.length ?? 0),
    );
    await source.client.text('MSET', 'a', '1', 'b', '2', 'c', '3', 'd', '4');
    for (const [key, db, commands] of [
      ['a', 0, ['SELECT', 'RESTORE']],
      ['b', 0, ['RESTORE']],
      ['c', 2, ['SELECT', 'RESTORE']],
      ['d', 2, ['RESTORE']],
    ] as const) {
      expect(await migrate(target, key, db, 60_000)).toBe('OK');
      expect(target.received.at(-1)?.match(/SELECT|RESTORE/g)).toEqual(commands);
    }
    expect(await source.info('migrate_cached_sockets')).toBe('1');
    expect(target.received).toHaveLength(4);
  });

  it('retries once if a cached connection is dead', async () => {
    const target = await fakeTarget((text, connection) =>
      connection === 1 && text.includes('second') ? undefined : '+OK\r\n+OK\r\n',
    );
    await source.client.text('MSET', 'first', '1', 'second', '2');
    expect(await migrate(target, 'first', 0, 60_000)).toBe('OK');
    expect(await migrate(target, 'second', 0, 60_000)).toBe('OK');
    expect(await source.client.call('DBSIZE')).toBe(0);
  });

  it('fails if the target does not exist', async () => {
    await source.client.text('SET', 'a', '1');
    expect(messageOf(await source.client.call('MIGRATE', 'no.such.host.invalid', 1, 'a', 0, 2000))).toBe(
      'IOERR error or timeout connecting to the client',
    );
    expect(await source.client.text('GET', 'a')).toBe('1');
  });

  it('closes a connection with unexpected replies', async () => {
    const target = await fakeTarget(() => '+OK\r\n+OK\r\n+OK\r\nwhat else');
    await source.client.text('MSET', 'a', '1', 'b', '2');
    expect(await migrate(target, 'a', 0, 60_000)).toBe('OK');
    expect(await source.info('migrate_cached_sockets')).toBe('0');
    expect(await source.client.text('GET', 'b')).toBe('2');
  });

  it('completes after the client has disconnected', async () => {
    const target = await fakeTarget(() => '');
    await source.client.text('SET', 'a', '1');
    const gone = await RawConnection.open(source.port);
    const pending = gone.call('MIGRATE', '127.0.0.1', target.port, 'a', 0, 60_000).catch(() => 'gone');
    await until(() => target.received.length > 0, 'the keys on their way');
    const waiting = source.client.call('EXISTS', 'a');
    gone.close();
    expect(await pending).toBe('gone');
    target.say('+OK\r\n+OK\r\n');
    expect(await waiting).toBe(0);
  });

  it('keeps keys that changed during the migration, and reports them', async () => {
    const target = await fakeTarget(() => '');
    await source.client.text('MSET', 'a', '1', 'b', '2', 'c', '3');
    await source.client.text('SETRANGE', 'd', 2, 'x');
    const migration = migrate(target, '', 0, 60_000, 'KEYS', 'a', 'b', 'c', 'd');
    await until(() => target.received.length > 0, 'the keys on their way');
    // Clients are blocked on these keys, so simulate changes by the node itself.
    const db = source.node?.parts.databases[0];
    db?.set('a', 'another');
    db?.delete('b');
    db?.editString('d').writeAt(0, 'changed');
    target.say('+OK\r\n'.repeat(5));
    expect(await migration).toMatch(/^ERR 2 keys were not deleted here/);
    expect(await source.client.call('MGET', 'a', 'b', 'c', 'd')).toEqual([
      Buffer.from('another'),
      null,
      null,
      Buffer.from('changed'),
    ]);
  });

  it('deletes nothing if the node has become a replica', async () => {
    const target = await fakeTarget(() => '');
    await source.client.text('SET', 'a', '1');
    using other = await RawConnection.open(source.port);
    const migration = migrate(target, 'a', 0, 60_000);
    await until(() => target.received.length > 0, 'the key on its way');
    await other.text('REPLICAOF', '127.0.0.1', 1);
    target.say('+OK\r\n+OK\r\n');
    expect(await migration).toMatch(/^ERR 1 keys were not deleted here/);
    expect(await source.client.text('GET', 'a')).toBe('1');
  });

  it('is rejected inside a transaction', async () => {
    await source.client.text('SET', 'a', '1');
    const replies = await source.client.pipeline([
      ['MULTI'],
      ['MIGRATE', '127.0.0.1', 1, 'a', 0, 10],
      ['EXEC'],
    ]);
    expect(messageOf((replies[2] as RawReply[])[0] as RawReply)).toMatch(/^ERR MIGRATE cannot run inside/);
    expect(await source.client.text('GET', 'a')).toBe('1');
  });

  describe('with short time limits', () => {
    simulated();

    it('deletes only acknowledged keys after a lost connection', async () => {
      const target = await fakeTarget((text) => (text.includes('RESTORE') ? '+OK\r\n+OK\r\n' : ''));
      await source.client.text('MSET', 'a', '1', 'b', '2', 'c', '3');
      // The target replies to SELECT and the first key only.
      expect(await migrate(target, '', 0, 60, 'KEYS', 'a', 'b', 'c')).toBe(
        'IOERR error or timeout reading to target instance',
      );
      expect(await source.client.call('EXISTS', 'a')).toBe(0);
      expect(await source.client.call('EXISTS', 'b', 'c')).toBe(2);
      expect(await source.info('migrate_cached_sockets')).toBe('0');
    });

    it('fails if the target does not reply', async () => {
      const target = await fakeTarget(() => '');
      await source.client.text('SET', 'a', '1');
      expect(await migrate(target, 'a', 0, 50)).toBe('IOERR error or timeout reading to target instance');
      expect(await source.client.text('GET', 'a')).toBe('1');
    });

    it('allows a key to expire during the migration', async () => {
      const target = await fakeTarget(() => '');
      const atMs = Date.now() + 100;
      // One pipeline, so that the key is sent before it expires.
      const migration = source.client.pipeline([
        ['SET', 'a', '1', 'PXAT', atMs],
        ['MIGRATE', '127.0.0.1', target.port, 'a', 0, 60_000],
      ]);
      await until(() => target.received.length > 0, 'the key on its way');
      await until(() => Date.now() > atMs, 'the expiry');
      target.say('+OK\r\n+OK\r\n');
      expect((await migration).map(String)).toEqual(['OK', 'OK']);
      expect(await source.client.call('DBSIZE')).toBe(0);
    });
  });
});

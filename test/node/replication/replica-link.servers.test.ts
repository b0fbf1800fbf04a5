/** A bundled replica of a faulty master: it keeps its data and retries. */

import type { Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RdbWriter } from '../../../src/protocol/rdb/writer.ts';
import { request } from '../../../src/protocol/resp/encode.ts';
import { Subscriber } from '../../helpers/clients/subscriber.ts';
import { listen } from '../../helpers/fakes/listen.ts';
import { until, untilShown } from '../../helpers/servers/servers.ts';
import { type Standalone, startForTest } from '../../helpers/servers/standalone.ts';

const ID = 'ab'.repeat(20);
const MARK = '0123456789'.repeat(4);

function rdbOf(keys: number, streamDb = 0): Buffer {
  const writer = new RdbWriter({ compress: true, checksum: true });
  const replication = { streamDb, id: ID, offset: 0 };
  writer.header({ redisVersion: '7.0.15', createdAtSeconds: 1, usedMemoryBytes: 1, replication });
  writer.resizeDb(0, keys, 0);
  for (let i = 0; i < keys; i++) writer.entry(`key${i}`, `value ${i}`, -1);
  writer.end();
  return writer.take();
}

interface FakeMaster {
  readonly port: number;
  /** Received PSYNC requests: "id offset". */
  readonly psyncRequests: string[];
  /** All received data. */
  text: string;
  /** The last connection. */
  socket: Socket | undefined;
}

/** A master that completes the handshake and replies to PSYNC with `answer`, which gets the number of the attempt. */
async function fakeMaster(answer: (attempt: number, socket: Socket) => void): Promise<FakeMaster> {
  const master: FakeMaster = { port: 0, psyncRequests: [], text: '', socket: undefined };
  const { port, stop } = await listen((socket) => {
    master.socket = socket;
    socket.on('data', (chunk) => {
      const text = chunk.toString('latin1');
      master.text += text;
      const psync = /PSYNC\r\n\$\d+\r\n(\S+)\r\n\$\d+\r\n(\S+)/.exec(text);
      if (psync) {
        master.psyncRequests.push(`${psync[1]} ${psync[2]}`);
        answer(master.psyncRequests.length, socket);
      } else {
        socket.write('+OK\r\n'.repeat(text.match(/PING|REPLCONF\r\n\$(?!3)/g)?.length ?? 0));
      }
    });
  });
  onTestFinished(stop);
  return Object.assign(master, { port });
}

const full = (rdb: Buffer): Buffer =>
  Buffer.concat([Buffer.from(`+FULLRESYNC ${ID} 100\r\n$EOF:${MARK}\r\n`), rdb, Buffer.from(MARK)]);

/** Starts a replica that has one key of its own. */
async function startReplica(master: FakeMaster, ...directives: string[]): Promise<Standalone> {
  const replica = await startForTest('bundled', ...directives);
  await replica.client.text('SET', 'old', 'data');
  await replica.client.text('REPLICAOF', '127.0.0.1', master.port);
  return replica;
}

describe('a replica', () => {
  it('keeps its data until the new data set is complete, and retries', async () => {
    const rdb = rdbOf(1000);
    const master = await fakeMaster((attempt, socket) => {
      const bytes = full(rdb);
      if (attempt === 1) socket.end(bytes.subarray(0, bytes.length / 2));
      else if (attempt === 2) {
        bytes[300] = (bytes[300] as number) ^ 1;
        socket.write(bytes);
      } else if (attempt === 3) socket.write('-LOADING Redis is loading the dataset in memory\r\n');
    });
    const replica = await startReplica(master);
    await until(() => master.psyncRequests.length === 2, 'the second attempt');
    await replica.untilInfo('master_sync_in_progress', '0');
    expect(await replica.client.text('GET', 'old')).toBe('data');
    expect(await replica.client.call('DBSIZE')).toBe(1);
    expect(await replica.info('master_link_status')).toBe('down');
    expect(replica.log.join('\n')).toMatch(
      /Failed trying to load the MASTER synchronization DB: it(s checksum is wrong| is malformed)/,
    );
  });

  it('adopts the data, the offset and the selected database, and acknowledges them', async () => {
    const master = await fakeMaster((_attempt, socket) => socket.write(full(rdbOf(1000, 3))));
    const replica = await startReplica(master, '--loglevel', 'debug');
    await replica.untilInfo('master_link_status', 'up');
    expect(await replica.client.call('DBSIZE')).toBe(1000);
    expect(master.text).toContain(request(['REPLCONF', 'ACK', '100']));
    const write = request(['SET', 'a', '1']);
    master.socket?.write(write);
    await replica.untilInfo('slave_repl_offset', String(100 + write.length));
    await replica.client.text('SELECT', 3);
    expect(await replica.client.text('GET', 'a')).toBe('1');
    expect(await replica.info('master_replid')).toBe(ID);
    await untilShown(() => master.text, request(['REPLCONF', 'ACK', String(100 + write.length)]));
  });

  it('applies no writes during CLIENT PAUSE, and invalidates tracked keys after a full sync', async () => {
    const master = await fakeMaster((_attempt, socket) => socket.write(full(rdbOf(10))));
    const replica = await startForTest('bundled');
    using reader = await Subscriber.open(replica.port);
    await reader.take('$4\r\ndata\r\n', 'HELLO 3', 'SET old data', 'CLIENT TRACKING ON', 'GET old');
    await replica.client.text('SET', 'old', 'data');
    await replica.client.text('REPLICAOF', '127.0.0.1', master.port);
    await replica.untilInfo('master_link_status', 'up');
    expect(await reader.take('end', 'ECHO end')).toContain('>2\r\n$10\r\ninvalidate\r\n_\r\n');
    await replica.client.text('CLIENT', 'PAUSE', 100_000, 'WRITE');
    const write = request(['SET', 'a', '1']);
    const offsets = async (): Promise<string[]> =>
      Promise.all(['slave_read_repl_offset', 'slave_repl_offset'].map((name) => replica.info(name)));
    const after = String(100 + write.length);
    master.socket?.write(write);
    await until(async () => (await offsets())[0] === after, 'the write to come');
    expect([await offsets(), await replica.client.call('GET', 'a')]).toEqual([[after, '100'], null]);
    await replica.client.text('CLIENT', 'UNPAUSE');
    await until(async () => (await offsets())[1] === after, 'the write to be applied');
    expect(await replica.client.text('GET', 'a')).toBe('1');
  });

  it('requests a partial sync from the last applied offset', async () => {
    const write = request(['SET', 'a', '1']);
    const open = request(['MULTI']) + request(['SET', 'b', '2']);
    const master = await fakeMaster((attempt, socket) => {
      if (attempt === 1) socket.write(Buffer.concat([full(rdbOf(10)), Buffer.from(write + open)]));
      else socket.write(`+CONTINUE ${ID}\r\n${open}${request(['EXEC'])}`);
    });
    const replica = await startReplica(master);
    await until(async () => (await replica.client.call('GET', 'a')) !== null, 'the first write');
    master.socket?.destroy();
    await until(async () => (await replica.client.call('GET', 'b')) !== null, 'the transaction');
    expect(master.psyncRequests[1]).toBe(`${ID} ${101 + write.length}`);
    expect(await replica.client.call('DBSIZE')).toBe(12);
    const all = write + open + request(['EXEC']);
    expect(await replica.info('slave_repl_offset')).toBe(String(100 + all.length));
  });

  it('replies LOADING while it replaces its data set', async () => {
    const master = await fakeMaster((_attempt, socket) => socket.write(full(rdbOf(150_000))));
    const replica = await startReplica(master);
    const seen = new Set<string>();
    await until(async () => {
      const reply = await replica.client.call('GET', 'key149999');
      seen.add(reply instanceof Error ? reply.message : String(reply));
      return seen.has('value 149999');
    }, 'the data');
    const loading = 'LOADING Redis is loading the dataset in memory';
    expect([...seen].filter((each) => each !== 'null' && each !== loading)).toEqual(['value 149999']);
    expect(await replica.client.call('DBSIZE')).toBe(150_000);
  });

  it('completes the loading if it is promoted meanwhile', async () => {
    const master = await fakeMaster((_attempt, socket) => socket.write(full(rdbOf(150_000))));
    const replica = await startReplica(master);
    await until(() => replica.node?.parts.replication.loading ?? false, 'the loading');
    replica.node?.parts.replication.follow(undefined);
    expect(await replica.client.call('DBSIZE')).toBe(150_000);
    expect(await replica.info('role')).toBe('master');
    expect(await replica.info('master_replid2')).toBe(ID);
    expect(await replica.info('second_repl_offset')).toBe('101');
  });

  it('turns its append only file on again if it follows another master meanwhile', async () => {
    const master = await fakeMaster((_attempt, socket) => socket.write(full(rdbOf(150_000))));
    const sibling = await fakeMaster((_attempt, socket) => socket.write(`+CONTINUE ${ID}\r\n`));
    const replica = await startReplica(master, '--appendonly', 'yes');
    await until(() => replica.node?.parts.replication.loading ?? false, 'the loading');
    replica.node?.parts.replication.follow({ host: '127.0.0.1', port: sibling.port });
    await replica.untilInfo('master_link_status', 'up');
    expect(sibling.psyncRequests).toEqual([`${ID} 101`]);
    expect(await replica.info('aof_enabled')).toBe('1');
  });

  it('waits before it requests another RDB if it could not load the last one', async () => {
    const writer = new RdbWriter({ compress: true, checksum: true });
    writer.header({ redisVersion: '7.0.15', createdAtSeconds: 1, usedMemoryBytes: 1 });
    writer.functionLibrary('#!js name=a\n');
    writer.end();
    const rdb = writer.take();
    for (const mode of ['disabled', 'swapdb']) {
      const master = await fakeMaster((_attempt, socket) => socket.write(full(rdb)));
      const replica = await startReplica(master, '--repl-diskless-load', mode);
      const failure = /Failed trying to load the MASTER synchronization DB.*: cannot load a function library/;
      await until(() => replica.log.some((line) => failure.test(line)), 'the failure');
      expect(replica.log.join('\n')).not.toContain('Reconnecting to MASTER');
    }
  });

  it('waits longer after each full sync that its master breaks off', async () => {
    const attemptsAtMs: number[] = [];
    const bytes = full(rdbOf(10));
    const master = await fakeMaster((_attempt, socket) => {
      attemptsAtMs.push(performance.now());
      socket.end(bytes.subarray(0, bytes.length / 2));
    });
    await startReplica(master);
    await until(() => attemptsAtMs.length === 8, '8 attempts');
    // After 3 immediate retries: 50, 75, 112 and 169 ms.
    expect((attemptsAtMs[7] ?? 0) - (attemptsAtMs[3] ?? 0)).toBeGreaterThan(400);
  });

  it('rejects an RDB with an unsupported type', async () => {
    const ofModule = Buffer.concat([
      Buffer.from('REDIS0010\x07\x01m\x81', 'latin1'),
      Buffer.alloc(8),
      Buffer.from([0]),
    ]);
    const master = await fakeMaster((_attempt, socket) => socket.write(full(ofModule)));
    const replica = await startReplica(master);
    const refusal = 'key "m" is a value of the module type AAAAAAAAA, a type that is not supported';
    await until(() => replica.log.some((line) => line.includes(refusal)), 'the refusal');
    expect(await replica.client.text('GET', 'old')).toBe('data');
    expect(await replica.client.call('DBSIZE')).toBe(1);
  });

  it('reconnects if the master does not respond', async () => {
    const master = await fakeMaster(() => {});
    const replica = await startReplica(master, '--repl-timeout', '1');
    await until(() => master.psyncRequests.length === 2, 'another attempt');
    expect(replica.log.join('\n')).toContain('Timeout connecting to the MASTER...');
  });

  it('supports replica-serve-stale-data', async () => {
    const replica = await startReplica(await fakeMaster(() => {}));
    expect(await replica.client.text('GET', 'old')).toBe('data');
    await replica.client.text('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
    await expect(replica.client.text('GET', 'old')).rejects.toThrow(/^MASTERDOWN/);
  });
});

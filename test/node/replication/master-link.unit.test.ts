import { describe, expect, it } from 'vitest';
import { type LinkOptions, MasterLink } from '../../../src/node/replication/master-link.ts';
import type { RdbReader } from '../../../src/protocol/rdb/reader.ts';
import { RdbWriter } from '../../../src/protocol/rdb/writer.ts';
import { request } from '../../../src/protocol/resp/encode.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { entryReader } from '../../helpers/data/rdb-file.ts';

const ID = 'ab'.repeat(20);
const MARK = '0123456789'.repeat(4);
const options: LinkOptions = {
  auth: undefined,
  listeningPort: 7000,
  announcedIp: '',
  cached: undefined,
  takeOver: false,
};

function rdbOf(keys: Record<string, string>): Buffer {
  const writer = new RdbWriter({ compress: true, checksum: true });
  writer.header({ redisVersion: '7.0.15', createdAtSeconds: 1, usedMemoryBytes: 1 });
  writer.resizeDb(0, Object.keys(keys).length, 0);
  for (const [key, value] of Object.entries(keys)) writer.entry(key, value, -1);
  writer.end();
  return writer.take();
}

/** A link that records its effects in `effects`, and its requests in `sent`. */
function linkWith(given: Partial<LinkOptions> = {}, loadAtOnce = true) {
  const effects: string[] = [];
  const sent: string[] = [];
  const keys: Record<string, string> = {};
  let reader: RdbReader | undefined;
  let offset = -1;
  let inMulti = false;
  const applied: Buffer[] = [];
  const busy = { is: false };
  const link: MasterLink = new MasterLink(
    { ...options, ...given },
    {
      send: (text) => sent.push(text),
      log: () => {},
      fullSyncBegins(id, at) {
        effects.push(`full ${id} ${at}`);
        offset = at ?? 0;
        reader = entryReader((entry) => {
          keys[entry.key] = String(entry.value);
        });
      },
      syncedOffset: () => undefined,
      transferBegins: (size) => effects.push(`transfer ${size}`),
      rdb(bytes) {
        if (reader !== undefined && reader.feed(bytes) < bytes.length)
          throw new Error('unexpected data after its end');
      },
      takeOverRejected: () => effects.push('no takeover'),
      transferEnds() {
        reader?.end();
        effects.push('loaded');
        if (loadAtOnce) link.startStream(offset);
      },
      busy: () => busy.is,
      partialSync: (id) => effects.push(`partial ${id}`),
      apply(argv) {
        effects.push(argv.join(' '));
        if (argv[0] === 'MULTI') inMulti = true;
        if (argv[0] === 'EXEC') inMulti = false;
        return !inMulti;
      },
      applied: (bytes) => applied.push(Buffer.from(bytes)),
      failed: (reason) => effects.push(`failed: ${reason}`),
    },
  );
  const receive = (text: string | Buffer, chunkBytes = 1e9): void => {
    const bytes = Buffer.isBuffer(text) ? text : Buffer.from(text, 'latin1');
    for (let at = 0; at < bytes.length; at += chunkBytes)
      link.receive(Buffer.from(bytes.subarray(at, at + chunkBytes)));
  };
  return {
    link,
    busy,
    effects,
    sent,
    keys,
    receive,
    appliedText: () => Buffer.concat(applied).toString('latin1'),
  };
}

/** A link after the handshake, waiting for the reply to PSYNC. */
function atPsync(given: Partial<LinkOptions> = {}, loadAtOnce = true) {
  const all = linkWith(given, loadAtOnce);
  all.link.connected();
  all.receive('+PONG\r\n+OK\r\n+OK\r\n+OK\r\n');
  return all;
}

describe('MasterLink', () => {
  it('sends the same handshake as Redis', () => {
    const { link, sent, receive } = linkWith();
    link.connected();
    expect(sent).toEqual([request(['PING'])]);
    receive('+PONG\r\n');
    expect(sent.slice(1)).toEqual([
      request(['REPLCONF', 'listening-port', '7000']),
      request(['REPLCONF', 'version', '9.1.2']),
      request(['REPLCONF', 'capa', 'eof', 'capa', 'psync2', 'capa', 'vector-sets']),
    ]);
    receive('+OK\r\n-ERR Unrecognized REPLCONF option: version\r\n');
    expect(sent).toHaveLength(4);
    receive('-ERR Unrecognized REPLCONF option: capa\r\n');
    expect(sent[4]).toBe(request(['PSYNC', '?', '-1']));
    expect(link.state).toBe('handshake');
  });

  it('sends AUTH, its address and its replication position', () => {
    const { link, sent, receive } = linkWith({
      auth: { user: 'repl', password: 'secret' },
      announcedIp: '10.0.0.1',
      cached: { id: ID, offset: 41 },
    });
    link.connected();
    receive(`-NOAUTH Authentication required.\r\n${'+OK\r\n'.repeat(5)}`);
    expect(sent.slice(1)).toEqual([
      request(['AUTH', 'repl', 'secret']),
      request(['REPLCONF', 'listening-port', '7000']),
      request(['REPLCONF', 'ip-address', '10.0.0.1']),
      request(['REPLCONF', 'version', '9.1.2']),
      request(['REPLCONF', 'capa', 'eof', 'capa', 'psync2', 'capa', 'vector-sets']),
      request(['PSYNC', ID, '42']),
    ]);
  });

  const rdb = rdbOf({ a: '1', binary: '\x00\xff\r\n', long: 'x'.repeat(5000) });
  const framings: [string, Buffer][] = [
    ['EOF mark', Buffer.concat([Buffer.from(`$EOF:${MARK}\r\n`), rdb, Buffer.from(MARK)])],
    ['length', Buffer.concat([Buffer.from(`$${rdb.length}\r\n`), rdb])],
  ];
  it.each(framings)('receives an RDB with %s in chunks of any size, then the stream', (_name, framed) => {
    const stream = request(['SELECT', '0']) + request(['SET', 'k', '\x00\xff\r\n']) + request(['PING']);
    for (const chunkBytes of [1, 2, 7, 50, 100_000]) {
      const { effects, keys, receive, link, appliedText } = atPsync();
      receive('\n\n');
      receive(`+FULLRESYNC ${ID} 1000\r\n`, chunkBytes);
      receive('\n\n\n');
      receive(Buffer.concat([framed, Buffer.from(stream, 'latin1')]), chunkBytes);
      expect(keys).toEqual({ a: '1', binary: '\x00\xff\r\n', long: 'x'.repeat(5000) });
      expect(effects.slice(0, 1)).toEqual([`full ${ID} 1000`]);
      expect(effects.slice(2)).toEqual(['loaded', 'SELECT 0', 'SET k \x00\xff\r\n', 'PING']);
      expect(link.offset).toBe(1000 + stream.length);
      expect(link.readOffset).toBe(link.offset);
      expect(appliedText()).toBe(stream);
    }
  });

  it('buffers the stream while the RDB is loaded', () => {
    const { effects, receive, link, sent } = atPsync({}, false);
    receive(Buffer.concat([Buffer.from(`+FULLRESYNC ${ID} 5\r\n`), framings[1]?.[1] ?? rdb]));
    receive(request(['SET', 'a', 'b']), 3);
    expect(link.state).toBe('loading');
    expect(effects.at(-1)).toBe('loaded');
    link.acknowledge();
    expect(sent.at(-1)).toBe(request(['PSYNC', '?', '-1']));
    link.startStream(5);
    expect(effects.at(-1)).toBe('SET a b');
    link.acknowledge();
    expect(sent.at(-1)).toBe(request(['REPLCONF', 'ACK', String(5 + request(['SET', 'a', 'b']).length)]));
  });

  it('accepts +CONTINUE, also with a new replication id', () => {
    for (const [line, name] of [
      ['+CONTINUE\r\n', undefined],
      [`+CONTINUE ${ID}\r\n`, undefined],
      [`+CONTINUE ${'cd'.repeat(20)}\r\n`, 'cd'.repeat(20)],
    ] as const) {
      const { effects, link, receive } = atPsync({ cached: { id: ID, offset: 99 } });
      receive(line + request(['DEL', 'x']));
      expect(effects).toEqual([`partial ${name}`, 'DEL x']);
      expect(link.offset).toBe(99 + request(['DEL', 'x']).length);
    }
  });

  it('buffers the stream while the node is busy', () => {
    const { effects, busy, receive, link } = atPsync({ cached: { id: ID, offset: 0 } });
    receive('+CONTINUE\r\n');
    busy.is = true;
    const write = request(['SET', 'a', 'b']);
    receive(write + write, 10);
    link.resumeStream();
    expect(link.offset).toBe(0);
    expect(link.readOffset).toBe(2 * write.length);
    busy.is = false;
    link.resumeStream();
    expect(effects.slice(-2)).toEqual(['SET a b', 'SET a b']);
    expect(link.offset).toBe(2 * write.length);
  });

  it('advances the offset after a complete transaction, and after replying to GETACK', () => {
    const { receive, link, sent, appliedText } = atPsync({ cached: { id: ID, offset: 0 } });
    receive('+CONTINUE\r\n');
    const before = request(['SET', 'a', '1']);
    const multi = request(['MULTI']) + request(['SET', 'b', '2']);
    const getack = request(['REPLCONF', 'GETACK', '*']);
    receive(before + multi);
    expect(link.offset).toBe(before.length);
    expect(link.readOffset).toBe(before.length + multi.length);
    expect(appliedText()).toBe(before);
    const all = before + multi + request(['EXEC']);
    receive(request(['EXEC']) + getack, 5);
    expect(sent.at(-1)).toBe(request(['REPLCONF', 'ACK', String(all.length)]));
    expect(link.offset).toBe(all.length + getack.length);
    expect(appliedText()).toBe(all + getack);
  });

  it('falls back to SYNC, without acknowledgements', () => {
    const { receive, effects, sent, keys } = atPsync({ cached: { id: ID, offset: 7 } });
    receive('-ERR unknown command\r\n');
    expect(sent.at(-1)).toBe('SYNC\r\n');
    receive(Buffer.concat([Buffer.from(`\n\n$${rdb.length}\r\n`), rdb]));
    expect(effects).toEqual(['full undefined undefined', `transfer ${rdb.length}`, 'loaded']);
    expect(Object.keys(keys)).toHaveLength(3);
    receive(request(['REPLCONF', 'GETACK', '*']) + request(['SET', 'a', 'b']));
    expect(effects.at(-1)).toBe('SET a b');
    expect(sent.at(-1)).toBe('SYNC\r\n');
  });

  it('acknowledges an RDB with an EOF mark even after SYNC', () => {
    const { receive, sent, link } = atPsync({ cached: { id: ID, offset: 7 } });
    receive('-ERR unknown command\r\n');
    const mark = Buffer.alloc(40, 'm');
    receive(Buffer.concat([Buffer.from(`$EOF:${mark}\r\n`), rdb, mark]));
    if (link.state !== 'stream') link.startStream(0);
    link.acknowledge();
    expect(sent.at(-1)).toBe('SYNC\r\n');
    link.acknowledgeData();
    expect(sent.at(-1)).toBe(request(['REPLCONF', 'ACK', '0']));
  });

  it('sends PSYNC FAILOVER, and reports a refusal', () => {
    const { receive, effects, sent, link } = atPsync({ cached: { id: ID, offset: 7 }, takeOver: true });
    expect(sent.at(-1)).toBe(request(['PSYNC', ID, '8', 'FAILOVER']));
    receive('-NOPERM\r\n');
    expect(effects).toEqual(['no takeover']);
    expect(link.state).toBe('failed');
  });

  const NOT_NOW = 'The master did not accept PSYNC, retrying later';
  it.each([
    ['-ERR go away\r\n', "Error reply to PING from master: '-ERR go away'"],
    ['-NOAUTH no\r\n-WRONGPASS invalid\r\n+OK\r\n', 'Unable to AUTH to MASTER: -WRONGPASS invalid'],
    ["+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n-NOMASTERLINK Can't SYNC\r\n", NOT_NOW],
    ['+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n-LOADING a while\r\n', NOT_NOW],
    ['+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+FULLRESYNC 12 0\r\n', NOT_NOW],
    ['+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n+CONTINUE\r\n', NOT_NOW],
    ['x'.repeat(5000), 'The line from the master is too long'],
  ])('fails on an invalid handshake: %#', (answers, reason) => {
    const { link, effects, receive } = linkWith({ auth: { user: '', password: 'p' } });
    link.connected();
    receive(answers);
    expect(effects).toEqual([`failed: ${reason}`]);
    expect(link.state).toBe('failed');
  });

  const BROKEN = 'Failed trying to load the MASTER synchronization DB';
  it.each([
    ['-ERR out of memory\r\n', 'MASTER aborted replication with an error: ERR out of memory'],
    [
      'hello\r\n',
      "Bad protocol from MASTER, the first byte is not '$' (we received 'hello'), are you sure the host and port are right?",
    ],
    [
      `$EOF:${MARK}\r\n${rdb.toString('latin1')}x${MARK.slice(1)}0`,
      `${BROKEN}: unexpected data after its end`,
    ],
    [
      `$${rdb.length + 7}\r\n${rdb.toString('latin1')}${'x'.repeat(7)}`,
      `${BROKEN}: unexpected data after its end`,
    ],
    ['$11\r\nREDIS0010\xfa\x01', `${BROKEN}: the RDB ended early, after 11 bytes`],
    ['$0\r\n', `${BROKEN}: the RDB ended early, after 0 bytes`],
    ['$12\r\nREDIS9999xxx', `${BROKEN}: RDB version 9999 is not supported, only 1 to 14 and 80 are`],
    ['$13\r\nREDIS0010\x63\x01k\xff', `${BROKEN}: the RDB is malformed at byte 9: unknown type or opcode 99`],
  ])('fails on an invalid transfer: %#', (bytes, reason) => {
    for (const chunkBytes of [1, 1000]) {
      const { effects, receive, link } = atPsync();
      receive(`+FULLRESYNC ${ID} 0\r\n`);
      receive(bytes, chunkBytes);
      expect(effects.at(-1)).toBe(`failed: ${reason}`);
      expect(effects).not.toContain('loaded');
      expect(link.state).toBe('failed');
    }
  });

  it('fails on an invalid stream', () => {
    const { effects, receive } = atPsync({ cached: { id: ID, offset: 0 } });
    receive('+CONTINUE\r\nhello there\r\n');
    expect(effects.at(-1)).toContain('failed: Invalid replication stream from the master');
  });

  it('survives random bytes at any stage', async () => {
    await forAll(
      [fc.integer({ min: 0, max: 3 }), fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 8 })],
      (stage, chunks) => {
        const { receive, effects } = stage === 0 ? linkWith() : atPsync({ cached: { id: ID, offset: 7 } });
        if (stage === 2) receive(`+FULLRESYNC ${ID} 0\r\n$EOF:${MARK}\r\n`);
        if (stage === 3) receive('+CONTINUE\r\n');
        for (const chunk of chunks) receive(Buffer.from(chunk));
        expect(effects.filter((text) => text.startsWith('failed')).length).toBeLessThanOrEqual(1);
      },
    );
  });
});

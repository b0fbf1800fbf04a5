/** The streams and arrays of Redis 8.6 and 8.8, with payloads and files of the real servers. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { objectFor } from '../../../src/protocol/rdb/older-formats.ts';
import {
  isSameObject,
  objectOfPayload,
  payloadOf,
  type RawObject,
} from '../../../src/protocol/rdb/raw-object.ts';
import { keysOfRdb } from '../../helpers/data/rdb-file.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

describe('Values of Redis 8.8', needs('redis-8.6', 'redis-8.8'), () => {
  let server: Standalone;
  const dump = async (key: string): Promise<RawObject> =>
    objectOfPayload((await server.client.call('DUMP', key)) as Buffer) as RawObject;
  const send = async (...lines: string[]): Promise<void> => {
    for (const line of lines) expect(await server.client.call(...line.split(' '))).not.toBeInstanceOf(Error);
  };
  beforeAll(async () => {
    server = await startStandalone('redis-8.8');
    await send(
      'XADD read 1-1 a b',
      'XADD read 2-1 a b',
      'XGROUP CREATE read g 0',
      'XREADGROUP GROUP g c STREAMS read >',
    );
    await send('COPY read released', 'XNACK released g FAIL IDS 1 2-1', 'XADD once IDMP p i * a b');
  });
  afterAll(() => server.stop());

  it('keep their idempotent producers on Redis 8.6', async () => {
    await using older = await startStandalone('redis-8.6');
    await older.client.text(
      'RESTORE',
      'once',
      0,
      payloadOf(objectFor(13, await dump('once'), Date.now()) as RawObject),
    );
    await older.client.text('XADD', 'once', 'IDMP', 'p', 'i', '*', 'a', 'b');
    expect(await older.client.text('XLEN', 'once')).toBe('1');
  });

  it('fit older servers once their messages are forgotten', async () => {
    const object = await dump('once');
    expect(() => objectFor(80, object, Date.now())).toThrow('idempotent producers');
    expect(objectFor(80, object, Date.now() + 101_000)?.type).toBe(21);
  });

  it('are compared across formats and compression', async () => {
    const read = await dump('read');
    for (const version of [11, 13])
      expect(isSameObject(read, objectFor(version, read, 0) as RawObject)).toBe(true);
    expect(isSameObject(read, await dump('released'))).toBe(false);
    await send(`ARSET array 7 1 1.5 x ${'y'.repeat(200)}`);
    const compressed = await dump('array');
    await send('CONFIG SET rdbcompression no');
    expect(isSameObject(compressed, await dump('array'))).toBe(true);
    await send('ARSET array 7 2');
    expect(isSameObject(compressed, await dump('array'))).toBe(false);
  });

  it('are loaded by the bundled node, except arrays', async () => {
    const [, dir] = (await server.client.call('CONFIG', 'GET', 'dir')) as Buffer[];
    await send('ARSET array 0 x', 'SAVE');
    expect(() => keysOfRdb(`${dir}/dump.rdb`)).toThrow('key "array" is a Redis 8.8 array');
    await send('DEL array', 'SAVE');
    await using node = await startStandalone('bundled', ['--dir', String(dir)]);
    for (const line of ['XRANGE once - +', 'XPENDING read g', 'XCLAIM released g d 1000000 1-1 2-1'])
      expect(await node.client.call(...line.split(' '))).toEqual(
        await server.client.call(...line.split(' ')),
      );
  });
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isSameObject, objectOfPayload, payloadOf } from '../../../src/protocol/rdb/raw-object.ts';
import { loadAllTypes } from '../../helpers/data/all-types.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { useStarted } from '../../helpers/servers/use-started.ts';
import { check, keysOf, scan, seed } from './scanner.shared.ts';

describe('RdbScanner with files of redis-server', needs('redis-server'), () => {
  const server = useStarted(() => startStandalone('redis-server', ['--list-compress-depth', '1']));

  const saved = async (): Promise<Buffer> => {
    await server().client.text('SAVE');
    const [, dir] = (await server().client.call('CONFIG', 'GET', 'dir')) as [Buffer, Buffer];
    return readFileSync(join(String(dir), 'dump.rdb'));
  };

  it.each([
    ['noeviction', 1],
    ['allkeys-lfu', 777],
    ['allkeys-lru', 65_536],
  ])('returns the same payloads as DUMP for every type and encoding: %s', async (policy, pieceBytes) => {
    await server().client.text('FLUSHALL');
    await server().client.text('CONFIG', 'SET', 'maxmemory-policy', policy);
    await server().client.text(
      'FUNCTION',
      'LOAD',
      'REPLACE',
      "#!lua name=lib\nredis.register_function('f', function() return 1 end)",
    );
    await loadAllTypes(server().client, 40, Date.now() + 3_600_000, seed);
    await server().client.text('DEBUG', 'QUICKLIST-PACKED-THRESHOLD', '2000B');
    await server().client.text('RPUSH', 'plain', 'x'.repeat(9000), 'y');
    await server().client.text('DEBUG', 'QUICKLIST-PACKED-THRESHOLD', '0');
    const file = await saved();
    const items = scan(file, pieceBytes);
    expect(items[0]).toMatchObject({ kind: 'function', code: expect.stringContaining('name=lib') });
    const keys = keysOf(items);
    expect(keys).toHaveLength(Number(await server().client.text('DBSIZE')));
    for (const { key, object, expireAtMs } of keys) {
      const name = Buffer.from(key, 'latin1');
      const payload = await server().client.call('DUMP', name);
      if (!Buffer.isBuffer(payload)) throw new Error(`no DUMP of ${key}`);
      expect(objectOfPayload(payload)).toEqual(object);
      expect(expireAtMs).toBe(Number(await server().client.text('PEXPIRETIME', name)));
      // RESTORE accepts the payload, although it announces the lowest version that has the type.
      await server().client.text('DEL', name);
      expect(String(await server().client.call('RESTORE', name, 0, payloadOf(object)))).toBe('OK');
      const again = await server().client.call('DUMP', name);
      const restored = Buffer.isBuffer(again) ? objectOfPayload(again) : undefined;
      expect(restored !== undefined && isSameObject(restored, object)).toBe(true);
    }
    expect(check(file, 4096)).toBe(true);
  });

  it('rejects a file that is truncated at any byte', async () => {
    await server().client.text('FLUSHALL');
    await loadAllTypes(server().client, 7, Date.now() + 3_600_000, seed);
    const file = await saved();
    const step = Math.max(1, Math.floor(file.length / 1500));
    for (let cut = 0; cut < file.length; cut += step)
      expect(() => scan(file.subarray(0, cut), 997)).toThrow(/ended early/);
  });
});

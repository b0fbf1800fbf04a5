/** MIGRATE between a bundled node and redis-server, and to targets that fail. */

import { expect, it } from 'vitest';
import { describeOnEach, pairsWithBundled } from '../../../helpers/servers/engines.ts';
import { contentsOf, differences, startForTest } from '../../../helpers/servers/standalone.ts';
import { messageOf } from './migrate.shared.ts';

describeOnEach(pairsWithBundled, 'MIGRATE from %s to %s', (sourceEngine, targetEngine) => {
  it('moves binary keys with their TTL', async () => {
    const [source, target] = [await startForTest(sourceEngine), await startForTest(targetEngine)];
    const { client } = source;
    const names: Buffer[] = [];
    for (let i = 0; i < 300; i++) {
      const name = Buffer.from([i & 255, i >> 8, 0, 255, 13, 10]);
      names.push(name);
      await client.call('SET', name, Buffer.alloc(i * 10, i), ...(i % 2 ? ['PX', 500_000 + i] : []));
    }
    await client.text('SETRANGE', 'changed in place', 100, 'end');
    await client.text('SET', 'number', '12345');
    await client.text('SET', 'large', 'x'.repeat(3_000_000));
    names.push(Buffer.from('changed in place'), Buffer.from('number'), Buffer.from('large'));
    const before = await contentsOf(client);
    const firstMs = Date.now();
    expect(
      await client.text('MIGRATE', '127.0.0.1', target.port, '', 0, 60_000, 'KEYS', 'none', ...names),
    ).toBe('OK');
    expect(await client.call('DBSIZE')).toBe(0);
    const after = await contentsOf(target.client);
    // The TTL is sent as remaining time.
    const slackMs = Date.now() - firstMs;
    const near = new Map(
      [...after].map(([key, text]) => {
        const [value, at] = text.split(' ') as [string, string];
        const expected = before.get(key)?.split(' ')[1] ?? '';
        return [
          key,
          Number(at) >= Number(expected) && Number(at) <= Number(expected) + slackMs
            ? `${value} ${expected}`
            : text,
        ];
      }),
    );
    expect(differences(before, near)).toEqual([]);
    expect(await client.text('MIGRATE', '127.0.0.1', target.port, 'number', 0, 60_000)).toBe('NOKEY');
  });

  it('supports COPY and REPLACE, and keeps keys that the target rejects', async () => {
    const [source, target] = [await startForTest(sourceEngine), await startForTest(targetEngine)];
    const migrate = (...args: (string | number)[]) =>
      source.client.call('MIGRATE', '127.0.0.1', target.port, ...args);
    await source.client.text('MSET', 'a', '1', 'b', '2', 'c', '3');
    await target.client.text('SET', 'b', 'old');
    expect(messageOf(await migrate('', 0, 60_000, 'KEYS', 'a', 'b', 'c'))).toBe(
      'ERR Target instance replied with error: BUSYKEY Target key name already exists.',
    );
    expect(await source.client.call('EXISTS', 'a', 'c')).toBe(0);
    expect(await source.client.text('GET', 'b')).toBe('2');
    expect(await target.client.text('GET', 'b')).toBe('old');
    expect(messageOf(await migrate('b', 0, 60_000, 'COPY', 'REPLACE'))).toBe('OK');
    expect(await source.client.text('GET', 'b')).toBe('2');
    expect(await target.client.text('GET', 'b')).toBe('2');
    expect(messageOf(await migrate('b', 3, 60_000))).toBe('OK');
    await target.client.text('SELECT', 3);
    expect(await target.client.text('GET', 'b')).toBe('2');
    await source.client.text('SET', 'd', '4');
    expect(messageOf(await migrate('d', 9999, 60_000))).toBe(
      'ERR Target instance replied with error: ERR DB index is out of range',
    );
    expect(await source.client.text('GET', 'd')).toBe('4');
    expect(messageOf(await migrate('d', 2, 60_000))).toBe('OK');
    await target.client.text('SELECT', 2);
    expect(await target.client.text('GET', 'd')).toBe('4');
  });

  it('supports AUTH and AUTH2', async () => {
    const [source, target] = [
      await startForTest(sourceEngine),
      await startForTest(targetEngine, '--requirepass', 'pass'),
    ];
    const migrate = (...args: (string | number)[]) =>
      source.client.call('MIGRATE', '127.0.0.1', target.port, ...args).then(messageOf);
    await source.client.text('MSET', 'a', '1', 'b', '2');
    expect(await migrate('a', 0, 60_000)).toMatch(/^ERR Target instance replied with error: NOAUTH/);
    expect(await migrate('a', 0, 60_000, 'AUTH', 'wrong')).toMatch(
      /^ERR Target instance replied with error: WRONGPASS/,
    );
    expect(await source.client.text('GET', 'a')).toBe('1');
    expect(await migrate('a', 0, 60_000, 'AUTH', 'pass')).toBe('OK');
    expect(await migrate('', 0, 60_000, 'AUTH2', 'default', 'pass', 'KEYS', 'b')).toBe('OK');
    expect(source.log.join('\n')).not.toContain('pass');
  });
});

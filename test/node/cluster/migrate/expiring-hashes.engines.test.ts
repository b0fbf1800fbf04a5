/** MIGRATE of hashes whose fields expire: Redis 8 and Valkey 9 each accept only their own format. */
import { expect, it } from 'vitest';
import { hashesWithTimes, LATER, run } from '../../../helpers/data/expiring-hashes.ts';
import { readData } from '../../../helpers/data/readable-data.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { type Standalone, startForTest } from '../../../helpers/servers/standalone.ts';

const keys = ['plain', 'small', 'large', 'expires', 'string'];

async function fill({ client }: Standalone): Promise<void> {
  await run(client, [...hashesWithTimes, ['HSET', 'plain', 'a', 1], ['SET', 'string', 'x', 'PXAT', LATER]]);
}

const migrate = ({ client }: Standalone, { port }: Standalone): Promise<string> =>
  client.text('MIGRATE', '127.0.0.1', port, '', 0, 60_000, 'KEYS', ...keys);

describeOn(['redis-8', 'valkey-9', 'bundled'], (engine) => {
  it.each(['redis-8.0', 'valkey-9.1'])(
    'a bundled node with the format of %s sends them to it',
    async (release) => {
      const source = await startForTest('bundled', '--compatibility', release);
      const target = await startForTest(engine);
      await fill(source);
      const expected = await readData([source.port]);
      expect(await migrate(source, target)).toBe('OK');
      expect(await readData([target.port])).toEqual(expected);
      expect(await source.client.text('DBSIZE')).toBe('0');
      // The connection remembers the format.
      await fill(source);
      await run(target.client, [['FLUSHALL']]);
      expect(await migrate(source, target)).toBe('OK');
      expect(await readData([target.port])).toEqual(expected);
    },
  );
});

describeOn(['redis-8', 'valkey-9'], (engine) => {
  it('sends them to a bundled node', async () => {
    const source = await startForTest(engine);
    const target = await startForTest('bundled');
    await run(source.client, hashesWithTimes);
    const expected = await readData([source.port]);
    expect(await migrate(source, target)).toBe('OK');
    expect(await readData([target.port])).toEqual(expected);
  });
});

describeOn(['redis-server', 'valkey-8'], (engine) => {
  it('refuses them, and the bundled node keeps them', async () => {
    const source = await startForTest('bundled');
    await fill(source);
    const target = await startForTest(engine);
    await expect(migrate(source, target)).rejects.toThrow(
      'ERR Target instance replied with error: ERR DUMP payload version or checksum are wrong',
    );
    expect(await source.client.text('EXISTS', ...keys)).toBe('2');
    expect(await target.client.text('EXISTS', ...keys)).toBe('3');
  });
});

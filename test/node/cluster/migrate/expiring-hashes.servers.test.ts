/** MIGRATE of hashes whose fields expire: Redis 8 and Valkey 9 each accept only their own format. */
import { expect, it } from 'vitest';
import { hashesWithTimes, run } from '../../../helpers/data/expiring-hashes.ts';
import { readData } from '../../../helpers/data/readable-data.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { fill, keys, migrate, start, useSetUp } from './expiring-hashes.shared.ts';

useSetUp();

describeOn(['redis-8', 'valkey-9'], (engine) => {
  it('sends them to a bundled node', async () => {
    const source = await start(engine);
    const target = await start('bundled');
    await run(source.client, hashesWithTimes);
    const expected = await readData([source.port]);
    expect(await migrate(source, target)).toBe('OK');
    expect(await readData([target.port])).toEqual(expected);
  });
});

describeOn(['redis-server', 'valkey-8'], (engine) => {
  it('refuses them, and the bundled node keeps them', async () => {
    const source = await start('bundled');
    await fill(source);
    const target = await start(engine);
    await expect(migrate(source, target)).rejects.toThrow(
      'ERR Target instance replied with error: ERR DUMP payload version or checksum are wrong',
    );
    expect(await source.client.text('EXISTS', ...keys)).toBe('2');
    expect(await target.client.text('EXISTS', ...keys)).toBe('3');
  });
});

/** MIGRATE of hashes whose fields expire: Redis 8 and Valkey 9 each accept only their own format. */
import { expect, it } from 'vitest';
import { run } from '../../../helpers/data/expiring-hashes.ts';
import { readData } from '../../../helpers/data/readable-data.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { fill, migrate, start, useSetUp } from './expiring-hashes.shared.ts';

useSetUp();

describeOn(['redis-8', 'valkey-9', 'bundled'], (engine) => {
  it.each(['redis-8.0', 'valkey-9.1'])(
    'a bundled node with the format of %s sends them to it',
    async (release) => {
      const source = await start('bundled', '--compatibility', release);
      const target = await start(engine);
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

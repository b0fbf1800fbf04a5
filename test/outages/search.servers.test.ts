import { expect, it } from 'vitest';
import { byDefault, describeOn, on } from '../helpers/servers/engines.ts';
import { searchOutage } from './search.ts';

describeOn(byDefault('bundled', 'redis-server', 'valkey-9'), (engine) => {
  it.each(engine === 'bundled' ? [7, 12, 16, 25, 35, 73, 140] : [16])(
    'the advice of trib check brings the keys back (seed %i)',
    async (seed) => {
      const { violations, log } = await searchOutage(seed, on(engine).engine);
      expect(violations, log.join('\n')).toEqual([]);
    },
  );
});

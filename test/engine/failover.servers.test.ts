import { expect, it } from 'vitest';
import { moveThroughFailover } from '../helpers/faults/failover-scene.ts';
import { allServers, byDefault, describeOn } from '../helpers/servers/engines.ts';

// `npm run test:long -- failovers` runs many more. atomic-migration.servers.test.ts fails bundled nodes over.
describeOn(byDefault(...allServers), (engine) => {
  it.each(['source', 'target'] as const)(
    'A master killed during a move loses no write that was acknowledged and replicated (%s)',
    async (victim) => {
      const found = await moveThroughFailover(victim, 20_251_120, engine);
      expect(found).toMatchObject({ outcome: 'done', lost: [], errors: [] });
      expect(found.acknowledged).toBeGreaterThan(100);
      expect(found.movedAfter).toBeGreaterThan(0);
    },
  );
});

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { needs, type TestEngine } from '../../helpers/servers/engines.ts';
import { type SentinelGroup, startGroup } from '../../helpers/servers/sentinels.ts';

const kinds: readonly TestEngine[] = ['redis-server', 'valkey-9', 'bundled'];

describe('Sentinels of Redis, Valkey and trib together', needs(...kinds), () => {
  let group: SentinelGroup;

  beforeAll(async () => {
    const servers = Array.from({ length: 4 }, (): TestEngine => 'redis-server');
    group = await startGroup({ servers, sentinels: kinds });
  });
  afterAll(() => group.stop());

  it.each(kinds.map((engine, index) => [engine, index] as const))(
    'agree on a new master if that of %s leads the failover',
    async (_engine, leader) => {
      const { sentinels } = group;
      // The others cannot find the master objectively down, but they vote.
      await Promise.all(
        sentinels.map(({ client }, index) =>
          client.text('SENTINEL', 'SET', 'mymaster', 'quorum', index === leader ? 2 : 4),
        ),
      );
      // The failover has disconnected all clients of the new master.
      using successor = await RawConnection.open(await group.failOver());
      expect(await successor.text('ROLE')).toMatch(/^master,/);
      const leaders = sentinels.filter((sentinel) => sentinel.log().includes('+elected-leader'));
      expect(leaders).toHaveLength(leader + 1);
      expect(leaders).toContain(sentinels[leader]);
    },
  );
});

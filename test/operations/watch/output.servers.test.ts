import { describe, expect, it } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { watchUntil } from '../../helpers/programs/watch-lines.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';

describe('load of trib watch', needs('redis-server'), () => {
  it('is a few short commands a second for each node', async () => {
    const live = await startCluster(3, { engine: 'redis-server' });
    try {
      const connection = await RawConnection.open(live.ports[1] ?? 0);
      await connection.text('CONFIG', 'RESETSTAT');
      const { lines } = await watchUntil([live.addresses[0] ?? '', '--json'], ({ length }) => length === 11);
      const stats = await connection.text('INFO', 'commandstats');
      connection.close();
      const callsOf = (name: string): number =>
        Number(new RegExp(`cmdstat_${name}:calls=(\\d+)`).exec(stats)?.[1] ?? 0);
      // One survey with three sections of INFO, and one INFO with a few sections each second.
      expect(lines).toHaveLength(11);
      expect(callsOf('cluster\\|nodes')).toBeLessThanOrEqual(2);
      expect(callsOf('info')).toBeLessThanOrEqual(11 + 2 * 3);
      expect(callsOf('pubsub\\|numsub')).toBeLessThanOrEqual(6);
    } finally {
      await live.stop();
    }
  });
});

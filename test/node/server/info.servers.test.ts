import { beforeAll, expect, it } from 'vitest';
import { usePair } from '../../helpers/compat/compat.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import type { Standalone } from '../../helpers/servers/standalone.ts';
import { fieldsOf, fill } from './info.shared.ts';

/** Sections about threads, certificates and modules, and a copy of CLUSTER INFO. */
const leftOut = ['# Cluster Info', '# Keysizes', '# Scripting Engines', '# TLS', '# Threads'];

describeOn(['redis-server', 'redis-8', 'valkey-8', 'valkey-9'], (server) => {
  const pair = usePair({ server });
  beforeAll(() => Promise.all([pair().redis, pair().node].map(fill)));

  it.each([
    [[]],
    [['all']],
    [['everything']],
    [['default', 'commandstats']],
    [['Keyspace', 'cluster', 'none']],
  ])('INFO %j returns the same sections, and only fields that the server has', async (names) => {
    const theirs = fieldsOf(await pair().redis.client.text('INFO', ...names));
    const ours = fieldsOf(await pair().node.client.text('INFO', ...names));
    expect([...ours.keys()]).toEqual([...theirs.keys()].filter((title) => !leftOut.includes(title)));
    for (const [title, fields] of ours) {
      const known = theirs.get(title) ?? [];
      // The called commands differ between the servers.
      const unknown = fields.filter(
        (field) => !known.includes(field) && !/^(?:cmdstat|latency_percentiles)_/.test(field),
      );
      expect({ title, unknown }).toEqual({ title, unknown: [] });
    }
  });
});

describeOn(['valkey-8'], (server) => {
  const pair = usePair({ server });

  it('tells why clients wait', async () => {
    const pause = (each: Standalone): Promise<string[]> =>
      Promise.all(['paused_reason', 'paused_actions'].map((name) => each.info(name)));
    for (const command of ['CLIENT PAUSE 60000 WRITE', 'CLIENT UNPAUSE']) {
      await pair().run([command]);
      const [theirs, ours] = [await pause(pair().redis), await pause(pair().node)];
      expect(ours).toEqual(theirs);
      expect(ours[0]).toBe(command.endsWith('WRITE') ? 'client_pause' : 'none');
    }
  });

  it('has the fields of Valkey, and redis_mode with extended-redis-compatibility', async () => {
    expect(await pair().node.info('replicas_waiting_psync')).toBe('0');
    for (const compatible of ['yes', 'no']) {
      await pair().run([`CONFIG SET extended-redis-compatibility ${compatible}`]);
      const modes = (each: Standalone): Promise<string[]> =>
        Promise.all(['redis_mode', 'server_mode'].map((name) => each.info(name)));
      expect(await modes(pair().node)).toEqual(await modes(pair().redis));
    }
  });
});

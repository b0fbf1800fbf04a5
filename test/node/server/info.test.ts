import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { humanBytes } from '../../../src/node/server/info/format.ts';
import { usePair } from '../../helpers/compat/compat.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

/** Field names by section. */
function fieldsOf(info: string): Map<string, string[]> {
  const sections = new Map<string, string[]>();
  for (const part of info.split('\r\n\r\n')) {
    const [title = '', ...lines] = part.split('\r\n').filter((line) => line !== '');
    sections.set(
      title,
      lines.map((line) => line.slice(0, line.indexOf(':'))),
    );
  }
  return sections;
}

describe('humanBytes', () => {
  it.each([
    [0, '0B'],
    [1023, '1023B'],
    [1024, '1.00K'],
    [916352, '894.88K'],
    [25276510208, '23.54G'],
  ])('%i is %s', (bytes, text) => {
    expect(humanBytes(bytes)).toBe(text);
  });
});

/** Sections about threads, certificates and modules, and a copy of CLUSTER INFO. */
const leftOut = ['# Cluster Info', '# Keysizes', '# Scripting Engines', '# TLS', '# Threads'];

async function fill({ client }: Standalone): Promise<void> {
  await client.text('SET', 'a', 1);
  await client.text('SET', 'b', 1, 'EX', 100);
  await client.call('INCR', 'a', 'wrong');
}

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

describe('INFO', () => {
  let node: Standalone;
  beforeAll(async () => {
    node = await startStandalone('bundled');
    await fill(node);
  });
  afterAll(() => node.stop());

  it('returns the fields that monitoring tools use', async () => {
    const fields = [...fieldsOf(await node.client.text('INFO', 'everything')).values()].flat();
    for (const field of [
      ...[
        'redis_version',
        'redis_mode',
        'process_id',
        'run_id',
        'tcp_port',
        'uptime_in_seconds',
        'config_file',
      ],
      ...[
        'connected_clients',
        'blocked_clients',
        'maxclients',
        'used_memory',
        'used_memory_rss',
        'maxmemory',
      ],
      ...[
        'loading',
        'rdb_bgsave_in_progress',
        'rdb_changes_since_last_save',
        'aof_enabled',
        'aof_rewrite_in_progress',
      ],
      ...[
        'total_commands_processed',
        'instantaneous_ops_per_sec',
        'total_error_replies',
        'sync_full',
        'sync_partial_ok',
      ],
      ...['expired_keys', 'keyspace_hits', 'total_forks', 'role', 'connected_slaves', 'master_replid'],
      ...['master_repl_offset', 'repl_backlog_size', 'used_cpu_sys', 'cluster_enabled', 'db0', 'cmdstat_set'],
      ...['errorstat_ERR', 'latency_percentiles_usec_set'],
    ])
      expect(fields).toContain(field);
    expect(await node.info('redis_version')).toBe('7.2.4');
    expect(await node.info('db0')).toMatch(/^keys=2,expires=1,avg_ttl=\d+$/);
    expect(await node.info('cmdstat_set')).toMatch(
      /^calls=2,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=0$/,
    );
    expect(await node.info('cmdstat_incr')).toMatch(
      /^calls=0,usec=0,usec_per_call=0\.00,rejected_calls=1,failed_calls=0$/,
    );
    expect(await node.info('latency_percentiles_usec_set')).toMatch(
      /^p50=\d+\.\d{3},p99=\d+\.\d{3},p99\.9=\d+\.\d{3}$/,
    );
  });
});

import { describe, expect, it } from 'vitest';
import { shownProblems } from '../../helpers/fakes/shown-problems.ts';
import { threeMasters, topologyOf, viewOf } from '../../helpers/fakes/views.ts';

const usualSettings = { save: '3600 1', 'stop-writes-on-bgsave-error': 'yes', 'min-replicas-to-write': '0' };
const usualInfo = {
  rdb_last_bgsave_status: 'ok',
  aof_enabled: '0',
  aof_last_write_status: 'ok',
  used_memory: '2000',
  mem_not_counted_for_evict: '0',
  maxmemory: '0',
  maxmemory_policy: 'noeviction',
};

/** Findings about writes for three masters, of which the second has these fields and settings. */
function found(info: Record<string, string>, settings: Record<string, string> = {}): string[] {
  const views = threeMasters.map(({ number }) => {
    const its = number === 2 ? { ...usualInfo, ...info } : usualInfo;
    const set = number === 2 ? { ...usualSettings, ...settings } : usualSettings;
    const asMap = (fields: object): Map<string, string> => new Map(Object.entries(fields));
    return viewOf(number, threeMasters, { info: asMap(its), settings: asMap(set) });
  });
  return shownProblems(topologyOf(views))
    .filter(({ kind }) => kind === 'refuses-writes')
    .map(({ message, severity, cure }) => `${severity}: ${message} ${cure}`);
}

describe('findRefusedWrites', () => {
  it.each([
    [{ maxmemory: '1000' }, 'error', '(OOM)'],
    [{ min_slaves_good_slaves: '0' }, 'error', '(NOREPLICAS)'],
    [{ rdb_last_bgsave_status: 'err' }, 'warning', 'may refuse writes'],
  ])('reports what INFO shows if CONFIG is denied: %j', (fields, severity, text) => {
    const info = new Map(Object.entries({ ...usualInfo, ...fields }));
    const views = threeMasters.map(({ number }) =>
      viewOf(number, threeMasters, number === 2 ? { info } : {}),
    );
    expect(shownProblems(topologyOf(views))[0]).toMatchObject({
      severity,
      message: expect.stringContaining(text),
    });
  });

  it('warns just below maxmemory, unless the master evicts', () => {
    const nearly = { maxmemory: '2010', db0: 'keys=9,expires=1' };
    expect(found(nearly)).toEqual([expect.stringMatching(/^warning: .* may refuse large writes/)]);
    for (const policy of ['allkeys-lru', 'volatile-lru'])
      expect(found({ ...nearly, maxmemory_policy: policy })).toEqual([]);
  });

  it('suspects clients first where their replies count as data', () => {
    expect(found({ maxmemory: '1000', redis_version: '8.6.0' })[0]).toMatch(/trib clients.*trib rebalance/);
    expect(found({ maxmemory: '1000', redis_version: '8.8.0' })[0]).not.toContain('trib clients');
  });

  it('accepts masters that take writes', () => {
    expect(found({})).toEqual([]);
  });

  it.each<[string, Record<string, string>, Record<string, string>]>([
    ['its last save to disk failed (MISCONF)', { rdb_last_bgsave_status: 'err' }, {}],
    [
      'it cannot write to its append only file (MISCONF)',
      { aof_enabled: '1', aof_last_write_status: 'err' },
      {},
    ],
    [
      '0 of the 1 replicas that min-replicas-to-write requires are in sync (NOREPLICAS)',
      { min_slaves_good_slaves: '0' },
      { 'min-replicas-to-write': '1' },
    ],
    ['it has reached maxmemory, and its maxmemory-policy is noeviction (OOM)', { maxmemory: '1000' }, {}],
    [
      'it has reached maxmemory, and its maxmemory-policy volatile-lru finds no key with a time to live (OOM)',
      { maxmemory: '1000', maxmemory_policy: 'volatile-lru', db0: 'keys=9,expires=0' },
      {},
    ],
    [
      'it has reached maxmemory, and its maxmemory-policy allkeys-lru has no key left to evict (OOM)',
      { maxmemory: '1000', maxmemory_policy: 'allkeys-lru' },
      {},
    ],
  ])('reports a master that refuses writes: %s', (reason, info, settings) => {
    expect(found(info, settings)).toEqual([
      expect.stringMatching(`^error: Master 127.0.0.1:7002 refuses writes: `),
    ]);
    expect(found(info, settings)[0]).toContain(`: ${reason}. `);
  });

  it.each<[string, Record<string, string>, Record<string, string>]>([
    ['does not save', { rdb_last_bgsave_status: 'err' }, { save: '' }],
    ['may write in spite of it', { rdb_last_bgsave_status: 'err' }, { 'stop-writes-on-bgsave-error': 'no' }],
    ['evicts keys', { maxmemory: '1000', maxmemory_policy: 'allkeys-lru', db0: 'keys=9,expires=0' }, {}],
    [
      'evicts keys with a time to live',
      { maxmemory: '1000', maxmemory_policy: 'volatile-ttl', db0: 'keys=9,expires=1' },
      {},
    ],
    [
      'has only its replication buffer above maxmemory',
      { maxmemory: '1000', mem_not_counted_for_evict: '1100' },
      {},
    ],
  ])('accepts a master that %s', (_, info, settings) => {
    expect(found(info, settings)).toEqual([]);
  });
});

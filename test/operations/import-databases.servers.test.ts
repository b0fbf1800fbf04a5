/** Tests imports into a cluster with several databases. */

import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import type { TribEvent } from '../../src/events/events.ts';
import { apply } from '../../src/operations/apply/run.ts';
import { type ImportOptions, importKeys } from '../../src/operations/import/run.ts';
import { defaultMoveOptions, type Plan } from '../../src/plan/plan.ts';
import { parsePlan, serialisePlan } from '../../src/plan/plan-file.ts';
import type { RawConnection } from '../helpers/clients/raw-connection.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { oneMaster } from '../helpers/servers/one-master.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { stopEach } from '../helpers/servers/use-started.ts';

describeOn(['valkey-9'], (engine) => {
  let target: Awaited<ReturnType<typeof oneMaster>>;
  let source: Standalone;
  beforeAll(async () => {
    target = await oneMaster(engine, { directives: [['cluster-databases', '4']] });
    source = await startStandalone(engine);
  });
  afterAll(() => stopEach(source, target));
  beforeEach(async () => {
    await source.client.text('FLUSHALL');
    await target.client.text('FLUSHALL');
  });

  const inDatabase = async (client: RawConnection, database: number, ...words: string[]): Promise<string> => {
    await client.text('SELECT', database);
    try {
      return await client.text(...words);
    } finally {
      await client.text('SELECT', 0);
    }
  };
  const sizes = async (client: RawConnection): Promise<string[]> => [
    await inDatabase(client, 0, 'DBSIZE'),
    await inDatabase(client, 3, 'DBSIZE'),
  ];
  const importing = (options: Partial<ImportOptions>) =>
    importKeys({
      seeds: [{ host: '127.0.0.1', port: target.nodes[0]?.port ?? 0 }],
      source: { host: '127.0.0.1', port: source.port },
      ...options,
    });
  const run = (options: Partial<ImportOptions> = {}): Promise<TribEvent[]> => eventsOf(importing(options));

  it('An import writes every key to its original database', async () => {
    await source.client.text('SET', 'same', 'in 0');
    await inDatabase(source.client, 3, 'SET', 'same', 'in 3');
    await inDatabase(source.client, 3, 'SET', 'other', '1', 'PX', '3600000');
    await inDatabase(source.client, 9, 'SET', 'stays', '1');
    await expect(run()).rejects.toThrow('1 key in database 9');
    await inDatabase(source.client, 9, 'DEL', 'stays');
    const events = await run();
    expect(events.find(({ type }) => type === 'source-counted')).toMatchObject({
      keys: 3,
      databases: [
        { db: 0, keys: 1 },
        { db: 3, keys: 2 },
      ],
      others: [],
    });
    expect(events.at(-1)).toMatchObject({ type: 'finished', ok: true, keys: 3 });
    expect(events.findLast(({ type }) => type === 'progress')).toMatchObject({ done: 3, total: 3 });
    expect(await target.client.text('GET', 'same')).toBe('in 0');
    expect(await inDatabase(target.client, 3, 'GET', 'same')).toBe('in 3');
    expect(Number(await inDatabase(target.client, 3, 'PTTL', 'other'))).toBeGreaterThan(3_500_000);
    expect(await sizes(source.client)).toEqual(['0', '0']);
  });

  it('--copy compares the copies in each database, and --replace overwrites them', async () => {
    await source.client.text('SET', 'k', 'same');
    await inDatabase(source.client, 3, 'SET', 'k', 'new');
    await target.client.text('SET', 'k', 'same');
    await inDatabase(target.client, 3, 'SET', 'k', 'old');
    await expect(run({ copy: true })).rejects.toThrow(
      /1 key\(s\) exist in the cluster.*\n {4}- k \(database 3\)/,
    );
    expect(await inDatabase(target.client, 3, 'GET', 'k')).toBe('old');
    await run({ copy: true, moveOptions: { ...defaultMoveOptions, replace: true } });
    expect(await inDatabase(target.client, 3, 'GET', 'k')).toBe('new');
    expect(await sizes(source.client)).toEqual(['1', '1']);
    // Equal copies are deleted on the source.
    expect(await run()).toContainEqual(
      expect.objectContaining({ type: 'keys-settled', written: 0, already: 2 }),
    );
    expect(await sizes(source.client)).toEqual(['0', '0']);
  });

  it('Large keys of any database stay on the source if they are to be skipped', async () => {
    await source.client.text('SET', 'small', '1');
    await inDatabase(source.client, 3, 'SET', 'big', 'x'.repeat(3_000_000));
    await expect(run({ moveOptions: { ...defaultMoveOptions, bigKeys: 'skip' } })).rejects.toThrow(
      /too large for the allowed pause.*\n {4}- big \(database 3\)/,
    );
    expect([await sizes(source.client), await sizes(target.client)]).toEqual([
      ['0', '1'],
      ['1', '0'],
    ]);
  });

  it('An interrupted import resumes from its plan, one database after another', async () => {
    await source.client.text('DEBUG', 'POPULATE', 1000, 'key', 50);
    await inDatabase(source.client, 3, 'DEBUG', 'POPULATE', '80000', 'key', '50');
    const stop = new AbortController();
    let plan: Plan | undefined;
    for await (const event of importing({ signal: stop.signal })) {
      if (event.type === 'planned') plan = parsePlan(serialisePlan(event.plan));
      // Not all keys are listed yet; listed ones will still be sent.
      if (event.type === 'progress') stop.abort();
    }
    if (plan === undefined) throw new Error('nothing was planned');
    expect(plan.steps).toMatchObject([{ kind: 'import-keys', keys: 81_000, databases: [0, 3] }]);
    expect(Number((await sizes(source.client))[1])).toBeGreaterThan(0);
    for await (const event of apply({ plan })) if (event.type === 'finished') expect(event.ok).toBe(true);
    expect([await sizes(source.client), await sizes(target.client)]).toEqual([
      ['0', '0'],
      ['1000', '80000'],
    ]);
  });
});

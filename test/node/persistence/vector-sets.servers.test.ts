/** Vector sets in files, payloads and replication, shared by bundled nodes and Redis 8. */

import { expect, it } from 'vitest';
import { run } from '../../helpers/data/expiring-hashes.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { addVectorSets, readVectorSets, vectorKeys } from '../../helpers/data/vector-sets.ts';
import { describeOn, type TestEngine } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import {
  replicate,
  rewriteAof,
  type Standalone,
  shutDown,
  startLoaded,
} from '../../helpers/servers/standalone.ts';

const dir = useTempDir();

const start = (engine: TestEngine, ...directives: string[]): Promise<Standalone> =>
  startLoaded(engine, '--repl-diskless-sync-delay', '0', ...directives);

describeOn(['redis-8'], (engine) => {
  const pairs = [
    ['bundled', engine],
    [engine, 'bundled'],
    ['bundled', 'bundled'],
  ] as const;

  it.each(pairs)('a file of %s can be loaded by %s', async (from, to) => {
    const writer = await start(from, '--dir', dir());
    await addVectorSets(writer.client);
    await run(writer.client, [['SAVE']]);
    const expected = await readVectorSets(writer.client, true);
    await shutDown(writer);
    const reader = await start(to, '--dir', dir());
    expect(await readVectorSets(reader.client, true)).toEqual(expected);
    await addVectorSets(reader.client);
  });

  it.each(pairs)('payloads of %s can be restored by %s', async (from, to) => {
    const [source, target] = [await start(from), await start(to)];
    await addVectorSets(source.client);
    for (const key of vectorKeys)
      await run(target.client, [['RESTORE', key, 0, (await source.client.call('DUMP', key)) as Buffer]]);
    expect(await readVectorSets(target.client, true)).toEqual(await readVectorSets(source.client, true));
  });

  it.each(pairs)('an append only file of %s can be continued by %s', async (from, to) => {
    const directives = ['--dir', dir(), '--appendonly', 'yes'];
    const writer = await start(from, ...directives);
    await addVectorSets(writer.client);
    await rewriteAof(writer);
    await run(writer.client, [
      ['VREM', 'full', 'e1'],
      ['VADD', 'new', 'VALUES', 2, 1, 2, 'a', 'CAS', 'SETATTR', '{}'],
    ]);
    await run(writer.client, [['VADD', 'full', 'VALUES', 20, ...Array(20).fill(1), 'e1', 'NOQUANT']]);
    const expected = await readVectorSets(writer.client, false);
    await shutDown(writer);
    const reader = await start(to, ...directives);
    expect(await readVectorSets(reader.client, false)).toEqual(expected);
    expect(await reader.client.text('VGETATTR', 'new', 'a')).toBe('{}');
  });

  it.each(pairs)('a replica of %s can be %s', async (from, to) => {
    const master = await start(from);
    await addVectorSets(master.client);
    const replica = await start(to);
    await replicate(replica, master);
    expect(await readVectorSets(replica.client, true)).toEqual(await readVectorSets(master.client, true));
    await run(master.client, [
      ['VREM', 'bytes', 'e2'],
      ['VSETATTR', 'bytes', 'e4', '{"n":1000}'],
      ['VADD', 'added', 'VALUES', 2, 1, 2, 'a'],
      ['SET', 'last', 1],
    ]);
    await until(async () => (await replica.client.text('EXISTS', 'last')) === '1', 'the last write');
    expect(await readVectorSets(replica.client, false)).toEqual(await readVectorSets(master.client, false));
    expect(await replica.client.text('VCARD', 'added')).toBe('1');
  });

  it.each(pairs)('MIGRATE of %s sends them to %s', async (from, to) => {
    const [source, target] = [await start(from), await start(to)];
    await addVectorSets(source.client);
    const expected = await readVectorSets(source.client, true);
    const reply = await source.client.text(
      ...['MIGRATE', '127.0.0.1', target.port, '', 0, 5000, 'KEYS', ...vectorKeys],
    );
    expect(reply).toBe('OK');
    expect(await readVectorSets(target.client, true)).toEqual(expected);
    expect(await source.client.text('DBSIZE')).toBe('0');
  });
});

describeOn(['valkey-8', 'valkey-9'], (engine) => {
  it('a replica that has no vector sets is refused, and the log has the reason', async () => {
    const master = await start('bundled');
    await run(master.client, [['VADD', 'k', 'VALUES', 1, 1, 'a']]);
    const replica = await start(engine);
    await run(replica.client, [['REPLICAOF', '127.0.0.1', master.port]]);
    await until(() => master.log.some((line) => line.includes('vector sets, which need Redis 8')), 'the log');
    await run(master.client, [['DEL', 'k']]);
    await replica.untilInfo('master_link_status', 'up');
  });

  it('MIGRATE reports that the target cannot read them', async () => {
    const [source, target] = [await start('bundled'), await start(engine)];
    await run(source.client, [['VADD', 'k', 'VALUES', 1, 1, 'a']]);
    const reply = await source.client.call('MIGRATE', '127.0.0.1', target.port, 'k', 0, 5000);
    expect(String(reply)).toContain('DUMP payload version or checksum are wrong');
    expect(await source.client.text('EXISTS', 'k')).toBe('1');
  });
});

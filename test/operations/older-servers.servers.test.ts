/** Tests imports from a server without commands newer than Redis 3.2, which are renamed here. */
import { randomBytes } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { type ImportOptions, importKeys } from '../../src/operations/import/run.ts';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { oneMaster } from '../helpers/servers/one-master.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { stopEach } from '../helpers/servers/use-started.ts';

const newerCommands = ['UNLINK', 'MEMORY', 'ACL', 'HELLO', 'XADD'];

describeOn(['redis-6'], (engine) => {
  let target: Awaited<ReturnType<typeof oneMaster>>;
  let source: Standalone;
  beforeAll(async () => {
    target = await oneMaster(engine);
    const renames = newerCommands.flatMap((name) => ['--rename-command', name, '']);
    source = await startStandalone(engine, renames);
  });
  afterAll(() => stopEach(source, target));
  beforeEach(async () => {
    await source.client.text('FLUSHALL');
    await target.client.text('FLUSHALL');
  });

  const run = async (options: Partial<ImportOptions> = {}): Promise<void> => {
    const seeds = [{ host: '127.0.0.1', port: target.nodes[0]?.port ?? 0 }];
    const from = { host: '127.0.0.1', port: source.port };
    for await (const _ of importKeys({ seeds, source: from, ...options }));
  };

  it('An import deletes previously copied keys without UNLINK', async () => {
    await source.client.text('MSET', 'a', '1', 'b', '2');
    await run({ copy: true });
    expect(await source.client.text('DBSIZE')).toBe('2');
    await run();
    expect([await source.client.text('DBSIZE'), await target.client.text('DBSIZE')]).toEqual(['0', '2']);
  });

  it('An import finds large keys without MEMORY USAGE', async () => {
    await source.client.text('SET', 'small', '1');
    await source.client.text('SET', 'big', randomBytes(3_000_000));
    await expect(run({ moveOptions: { ...defaultMoveOptions, bigKeys: 'skip' } })).rejects.toThrow(
      'too large for the allowed pause',
    );
    expect([await source.client.text('EXISTS', 'big'), await target.client.text('EXISTS', 'small')]).toEqual([
      '1',
      '1',
    ]);
  });
});

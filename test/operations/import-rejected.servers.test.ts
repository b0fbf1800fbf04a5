/** Imports that meet a value which the cluster rejects, or a source that denies what the deletion of a key needs. */
import { expect, it } from 'vitest';
import { defaultMoveOptions } from '../../src/plan/plan.ts';
import { objectOfPayload, payloadOf, type RawObject } from '../../src/protocol/rdb/raw-object.ts';
import { needs, on } from '../helpers/servers/engines.ts';
import { startForTest } from '../helpers/servers/standalone.ts';
import { importFrom, startMaster } from './import-rejected.shared.ts';

for (const [title, copy, replace] of [
  ['', false, false],
  [' with --copy', true, false],
  [' with --replace', false, true],
] as const)
  it(
    `An import${title} names a rejected value, and carries all others`,
    needs('redis-server', 'redis-8.8'),
    async () => {
      const cluster = await startMaster(on('redis-8.8'));
      const source = await startForTest('redis-server');
      for (const id of ['1-1', '1-2', '1-3']) await source.client.text('XADD', 'bad', id, 'f', 'v');
      // Redis 7.0 accepts a stream whose stored length is wrong; Redis 8.8 does not.
      const { type, body } = objectOfPayload(
        (await source.client.call('DUMP', 'bad')) as Buffer,
      ) as RawObject;
      body[body.indexOf('\xff\x03\x01\x03', 0, 'latin1') + 1] = 2;
      await source.client.text('RESTORE', 'bad', 0, payloadOf({ type, body }), 'REPLACE');
      await source.client.text('DEBUG', 'POPULATE', 3000);
      for (const _ of ['first', 'again']) {
        await expect(
          importFrom(cluster, source, { copy, moveOptions: { ...defaultMoveOptions, replace } }),
        ).rejects.toThrow(/1 key\(s\) have a value that the cluster rejects.*\n +- bad$/);
        expect(await cluster.masterOf('bad').call('DBSIZE')).toBe(3000);
        expect(await source.client.text('DBSIZE')).toBe(copy ? '3001' : '1');
      }
    },
  );

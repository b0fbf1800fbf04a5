import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { backup } from '../../src/operations/backup/run.ts';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { isInTier } from '../helpers/servers/engines.ts';
import type { Client } from './client.ts';
import { type Engines, fromCluster, fromServer, sideBySide } from './scene.ts';

const future = 4_000_000_000_000;

const group = 'XADD $ 1 a b; XADD $ 2 a b; XGROUP CREATE $ g 0; XREADGROUP GROUP g c COUNT 1 STREAMS $ >';
/** By key: how both sides get it, what then happens on the target, and the kind of that difference. */
const planted = {
  missing: ['SET $ x', 'DEL $', 'missing'],
  extra: ['', 'SET $ x', 'extra'],
  type: ['SADD $ x', 'DEL $; RPUSH $ x', 'type'],
  text: ['SET $ 10', 'SET $ 010', 'value'],
  order: ['RPUSH $ a b', 'LMOVE $ $ LEFT RIGHT', 'value'],
  member: ['SADD $ 1 2', 'SREM $ 2; SADD $ 3', 'value'],
  score: ['ZADD $ 0.1 a', 'ZADD $ 0.1000001 a', 'value'],
  field: ['HSET $ a 1', 'HSET $ a 2', 'value'],
  entry: ['XADD $ 1 a b; XADD $ 2 a b', 'XDEL $ 1', 'value'],
  'last-id': ['XADD $ 1 a b', 'XSETID $ 5', 'value'],
  expiry: [`SET $ x PXAT ${future}`, `PEXPIREAT $ ${future + 1001}`, 'ttl'],
  'no-expiry': [`SET $ x PXAT ${future}`, 'PERSIST $', 'ttl'],
  'field-expiry': [
    `HSET $ a 1; HPEXPIREAT $ ${future} FIELDS 1 a`,
    `HPEXPIREAT $ ${future + 1} FIELDS 1 a`,
    'field-ttl',
  ],
  pending: [group, 'XACK $ g 1', 'groups'],
  delivered: [group, 'XGROUP SETID $ g 2', 'groups'],
  lag: [group, 'XGROUP SETID $ g 1 ENTRIESREAD 0', 'groups'],
  registers: ['PFADD $ a', 'PFADD $ b', 'value'],
  deliveries: [group, 'XCLAIM $ g c 0 1', 'groups'],
  consumer: [group, 'XGROUP CREATECONSUMER $ g d', 'groups'],
} as const;
const library = (name: string, answer: number): string =>
  `#!lua name=${name}\nredis.register_function('${name}', function() return ${answer} end)`;

const pairs: readonly (readonly [Engines, number])[] = [
  [['bundled', 'bundled'], 2000],
  [['redis-8.8', 'valkey-9'], 20_000],
];

for (const [engines, count] of pairs.filter(([engines]) => isInTier(...engines))) {
  describe(`verify of ${engines.join(' and ')}`, sideBySide(engines), () => {
    it(`finds one difference of each kind among ${count} keys, also from a backup`, async () => {
      await using scene = await fromCluster(engines);
      for (let tag = 0; tag < count / 100; tag++)
        await scene.from.call('MSET', ...Array.from({ length: 200 }, (_, index) => `{${tag}}${index}`));
      for (const [key, [lines]] of Object.entries(planted)) await scene.from.run(lines.replaceAll('$', key));
      for (const master of scene.source.masters)
        for (const name of ['gone', 'other']) await master.call('FUNCTION', 'LOAD', library(name, 1));
      await scene.from.call('PFADD', 'counted', 'a', 'b');
      await scene.sync();
      await scene.to.call('PFCOUNT', 'counted');
      const dir = join(scene.dir, 'backup');
      for await (const _ of backup({ seeds: scene.source.addresses, dir }));
      const sources = [{}, { source: { dir } }];
      for (const options of sources)
        expect(await scene.verify(options)).toMatchObject({ keys: count + 19, differences: [] });

      for (const [key, [, lines]] of Object.entries(planted)) await scene.to.run(lines.replaceAll('$', key));
      await scene.to.call('FUNCTION', 'DELETE', 'gone');
      for (const name of ['other', 'added'])
        await scene.to.call('FUNCTION', 'LOAD', 'REPLACE', library(name, 2));
      const expected = {
        ...Object.fromEntries(Object.entries(planted).map(([key, [, , kind]]) => [key, kind])),
        ...{ gone: 'library-missing', other: 'library-code', added: 'library-extra' },
      };
      for (const options of sources) {
        const { differences } = await scene.verify({ ...options, maxLagMs: 50 });
        expect(Object.fromEntries(differences.map(({ name, kind }) => [name, kind]))).toEqual(expected);
        expect(await scene.verify({ ...options, match: 'ex*', functions: false })).toMatchObject({
          differenceCount: 2,
        });
      }
    });

    it('follows keys into a slot that is half moved', async () => {
      await using scene = await fromServer(engines);
      await scene.from.run('MSET {b}stays x {b}moves x {b}differs x');
      await scene.sync();
      await scene.to.run('SET {b}differs y; SET {b}extra y');
      const slot = keySlot('b');
      const [owner, importer] = scene.target.masters as [TestNode, TestNode];
      await importer.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id);
      await owner.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', importer.id);
      for (const key of ['{b}moves', '{b}differs', '{b}extra'])
        await owner.call('MIGRATE', importer.host, importer.port, key, 0, 5000);
      expect(await scene.verify()).toMatchObject({
        keys: 4,
        differences: [
          { name: '{b}differs', kind: 'value' },
          { name: '{b}extra', kind: 'extra' },
        ],
      });
    });

    it('ignores what reads do to a stream without being replicated', async () => {
      await using scene = await fromServer(engines);
      await scene.from.run(group);
      await scene.sync();
      await scene.from.run('XREADGROUP GROUP g c STREAMS $ 0; XREADGROUP GROUP g idle STREAMS $ 0');
      expect(await scene.differences()).toHaveLength(1);
      expect(await scene.verify()).toMatchObject({ keys: 1, differences: [] });
    });

    it('finds no difference between encodings', async () => {
      const limits = [
        'hash-max-listpack-entries',
        'zset-max-listpack-entries',
        'set-max-intset-entries',
        'list-max-listpack-size',
        'stream-node-max-entries',
      ];
      const config = { ...Object.fromEntries(limits.map((name) => [name, '1'])), rdbcompression: 'no' };
      await using scene = await fromServer(engines, [], { config });
      const lines = `HSET h a 1 b 2; HSET e a 1 b 2; HPEXPIREAT e ${future} FIELDS 1 a; ZADD z 0.1 a 2 b; SADD s 3 1 2; RPUSH l a 1 b; SET t ${'x'.repeat(99)}; ${group}`;
      for (const client of [scene.from, scene.to]) await client.run(lines);
      for (const key of 'hzst$') {
        const body = async (client: Client) => ((await client.call('DUMP', key)) as Buffer).subarray(0, -10);
        expect(await body(scene.to), key).not.toEqual(await body(scene.from));
      }
      expect(await scene.verify()).toMatchObject({ keys: 7, differences: [] });
    });
  });
}

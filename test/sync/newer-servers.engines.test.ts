/** Syncs, comparisons and restores with a server whose formats trib does not know. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { backup } from '../../src/operations/backup/run.ts';
import { restore } from '../../src/operations/restore/run.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { NewerServer } from '../helpers/fakes/newer-server.ts';
import { inTier } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromServer, sideBySide } from './scene.ts';

const plainTypes = `HSET new:hash a 1 b 2; PEXPIREAT new:hash 4000000000000; SET new:string text; RPUSH new:list b a b;
  SADD new:set 1 x; ZADD new:zset 0.1 a -inf b inf c; HSET new:fields a 1 b 2; HPEXPIREAT new:fields 4000000000000 FIELDS 1 b`;
/** The proxy reports an expiry for the member "expires". */
const otherTypes = 'XADD new:stream 1 a b; SADD new:members stays expires; HSET metadata:hash a 1';
const oneMaster = { masters: 1 };

const at = ({ port }: NewerServer) => [{ host: '127.0.0.1', port }];

async function asNewer([node]: readonly TestNode[]): Promise<NewerServer> {
  const proxy = await NewerServer.inFrontOf(node as TestNode);
  await node?.call('CONFIG', 'SET', 'cluster-announce-port', proxy.port);
  return proxy;
}

simulated();

for (const engines of inTier<Engines>([
  ['bundled', 'bundled'],
  ['redis-8.8', 'redis-8.8'],
])) {
  describe(`${engines[0]} with unknown formats`, sideBySide(engines), () => {
    it('is synced once, followed, cut over and verified', async () => {
      await using scene = await fromServer(engines, [], oneMaster);
      using newer = await NewerServer.inFrontOf(scene.source);
      const source = at(newer);
      await scene.fill(1000);
      await scene.from.run(plainTypes);
      await scene.sync({ source });
      expect(scene.notes.join()).toMatch(/with SCAN instead .* unknown opcode 242/);
      expect(await scene.differences()).toEqual([]);
      await scene.follow({ source });
      await scene.from.run('HSET new:hash c 3; DEL new:set');
      expect(await scene.differences()).toEqual([]);
      await scene.stopFollowing();
      await scene.from.run('HDEL new:hash a');
      await scene.sync({ source, until: 'cutover' });
      expect((await scene.verify({ source })).differences).toEqual([]);
      await scene.to.run('HSET new:hash b 0');
      expect((await scene.verify({ source })).differences).toEqual([{ name: 'new:hash', kind: 'value' }]);
    });

    it('is read with SCAN if its snapshot is compressed', async () => {
      await using scene = await fromServer(engines, [], oneMaster);
      using newer = await NewerServer.inFrontOf(scene.source);
      newer.header = 'VCS'.padEnd(10, '\x01');
      await scene.fill(1000);
      await scene.sync({ source: at(newer) });
      expect(scene.notes.join()).toContain('with SCAN instead');
      expect(scene.written).toBe(1000);
    });

    it.each(['HINCRBY new:large count 1', 'DEL new:large', 'SET new:large text'])(
      'gets %s between DUMP and HGETALL',
      async (write) => {
        await using scene = await fromServer(engines, [], oneMaster);
        using newer = await NewerServer.inFrontOf(scene.source);
        await scene.follow({ source: at(newer) });
        const writes = [write];
        newer.before = ([name]) => name === 'HGETALL' && writes.pop() && scene.from.run(write);
        await scene.from.call('HSET', 'new:large', 'count', 0, 'text', 'x'.repeat(50_000));
        await scene.caughtUp();
        expect(writes).toEqual([]);
        expect(await scene.differences()).toEqual([]);
      },
    );

    it('has keys that ordinary commands cannot read whole, which are named', async () => {
      await using scene = await fromServer(engines, [], {
        masters: 1,
        config: { 'proto-max-bulk-len': '1mb' },
      });
      using newer = await NewerServer.inFrontOf(scene.source);
      await scene.from.run(`${otherTypes}; CONFIG SET rdbcompression no`);
      await scene.from.call('SADD', 'huge', 'expires', 'x'.repeat(600_000), 'y'.repeat(600_000));
      const message = await scene.sync({ source: at(newer) }).catch(String);
      for (const text of [
        'RDB version 79',
        '- new:stream',
        '- new:members',
        '- metadata:hash',
        'members expire',
      ])
        expect(message).toContain(text);
      expect(await scene.target.masters[0]?.call('DBSIZE')).toBe(0);
    });

    it('as a target has copies that a sync and a restore recognise', async () => {
      await using scene = await fromServer(engines, [], oneMaster);
      using newer = await asNewer(scene.target.masters);
      const seeds = at(newer);
      await scene.from.run(plainTypes);
      await scene.sync({ seeds });
      // After a write command on the target, only the fingerprints show that its keys are copies.
      await scene.to.run('DEL nothing');
      await scene.from.run('HSET new:hash c 3; HSET new:fields c 3');
      await scene.sync({ seeds });
      expect((await scene.verify({ seeds })).differences).toEqual([]);
      const dir = join(scene.dir, 'backup');
      newer.header = '$&';
      for await (const _ of backup({ seeds, dir }));
      const commands: unknown[] = [];
      newer.before = ([name]) => commands.push(name);
      for await (const _ of restore({ seeds, dir }));
      expect(commands).toContain('HGETALL');
      await scene.to.run('HSET new:hash c 4');
      await expect(scene.sync({ seeds })).rejects.toThrow('- new:hash');
    });

    if (engines[1] !== 'bundled')
      it('passes its payloads to a target that reads them', async () => {
        await using scene = await fromServer(engines, [], oneMaster);
        using source = await NewerServer.inFrontOf(scene.source);
        using target = await asNewer(scene.target.masters);
        await scene.from.run(`HSET new:hash a 1; ${otherTypes}`);
        await scene.sync({ source: at(source), seeds: at(target) });
        expect(target.restored).toEqual(new Set(['new:hash', 'new:stream', 'new:members', 'metadata:hash']));
        expect(await scene.differences()).toEqual([]);
      });
  });
}

/** Moves and imports beside bugs and limits of real servers that would lose keys. */

import { randomBytes } from 'node:crypto';
import { describe, expect, it, onTestFinished } from 'vitest';
import { withPause } from '../engine/account.shared.ts';
import { infoOf, limit, runToEnd, Scene, type SceneOptions } from '../engine/scene.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOn, needs } from '../helpers/servers/engines.ts';

const start = (options: Partial<SceneOptions> & Pick<SceneOptions, 'engine'>) =>
  Scene.start({ command: 'reshard', keys: 20, ...options }, onTestFinished);

async function hasRun({ source }: Scene, command: string): Promise<boolean> {
  return String(await source.call('INFO', 'commandstats')).includes(`cmdstat_${command}:`);
}

/** Save points make the masters of the scene a protected pair. */
async function protect({ source, target }: Scene): Promise<void> {
  for (const node of [source, target]) await node.call('CONFIG', 'SET', 'save', '3600 1');
}

describeOn(['redis-6', 'redis-7.2', 'valkey-8'], (engine) => {
  it.each([true, false])(
    'A key with the latest possible expiry arrives, with durable: %s',
    async (durable) => {
      const scene = await start({ engine });
      await protect(scene);
      // The overflow needs a millisecond between the clocks of source and target, which a large value gives.
      const keys = Array.from({ length: 20 }, (_, index) => scene.keyOf(index, 'forever'));
      await scene.add(keys.map((key) => [key, randomBytes(250_000).toString('hex')]));
      await scene.source.send(keys.map((key) => ['PEXPIREAT', key, '9223372036854775807']));
      await scene.source.call('PEXPIRE', scene.keyOf(0), 3_600_000);
      const ran = await runToEnd(scene.begin({ durable, journalDir: tempDir() }));
      expect([ran.code, await scene.lostKeys()], ran.text).toEqual([0, []]);
      expect(await scene.target.call('PTTL', scene.keyOf(0, 'forever'))).toBeGreaterThan(9.2e18);
      expect(await scene.target.call('PTTL', scene.keyOf(0))).toBeLessThanOrEqual(3_601_000);
    },
  );
});

it('Such a key stays, and is named, if trib may not change its expiry', needs('redis-7.2'), async () => {
  const scene = await start({ engine: 'redis-7.2' });
  await scene.source.call('PEXPIREAT', scene.keyOf(0), '9223372036854775807');
  await scene.source.call('ACL', 'SETUSER', 'default', '-pexpireat');
  const { code, text } = await runToEnd(scene.begin());
  expect([code, text, await scene.lostKeys()]).toEqual([5, expect.stringContaining(scene.keyOf(0)), []]);
});

describe('A source that has run MSETEX', () => {
  async function afterMsetex(engine: SceneOptions['engine']): Promise<Scene> {
    const scene = await start({ engine });
    await scene.source.call('MSETEX', 1, scene.keyOf(0, 'new'), 'x', 'EX', 1000);
    return scene;
  }

  it('moves with MIGRATE on Redis, unless the operator accepts the loss', needs('redis-8.8'), async () => {
    const scene = await afterMsetex('redis-8.8');
    const forced = (allowDataLoss: boolean) =>
      runToEnd(scene.begin({ dryRun: true, allowDataLoss }, { engine: 'atomic' }));
    expect(await forced(false)).toMatchObject({
      code: 5,
      text: expect.stringContaining('--allow-data-loss'),
    });
    expect(await forced(true)).toMatchObject({ code: 0 });
    expect([(await runToEnd(scene.begin())).code, await hasRun(scene, 'migrate')]).toEqual([0, true]);
  });

  it('is the only one that does: without MSETEX, the move is atomic', needs('redis-8.8'), async () => {
    const scene = await start({ engine: 'redis-8.8' });
    expect([(await runToEnd(scene.begin())).code, await hasRun(scene, 'migrate')]).toEqual([0, false]);
  });

  it(
    'needs --allow-data-loss for a new move on Valkey 9.1, also under --cluster',
    needs('valkey-9'),
    async () => {
      const { source, target } = await afterMsetex('valkey-9');
      const ends = ['--cluster-from', source.id, '--cluster-to', target.id, '--cluster-slots', '1'];
      const line = ['--cluster', 'reshard', source.address, ...ends, '--cluster-yes'];
      const { code, stdout, stderr } = await trib(line);
      expect([code, stdout + stderr]).toEqual([5, expect.stringMatching(/bug of Valkey 9\.1/)]);
      expect(await trib([...line, '--allow-data-loss'])).toMatchObject({ code: 0 });
    },
  );

  it('still gets its open slots closed on Valkey 9.1', needs('valkey-9'), async () => {
    const scene = await afterMsetex('valkey-9');
    await scene.cluster.openSlot(scene.keyOf(0), scene.target, { moved: [scene.keyOf(0)] });
    const { code, text } = await runToEnd(scene.begin({}, {}, 'fix'));
    expect([code, await scene.lostKeys()], text).toEqual([0, []]);
  });

  it('is no obstacle on the bundled node', async () => {
    const scene = await afterMsetex('bundled');
    expect(await runToEnd(scene.begin())).toMatchObject({
      code: 0,
      text: expect.not.stringContaining('MSETEX'),
    });
  });
});

describe('A stream on Redis 8.8', needs('redis-8.8'), () => {
  async function withStream(commands: (key: string) => (string | number)[][]) {
    const scene = await start({ engine: 'redis-8.8' });
    const key = scene.keyOf(0, 'jobs');
    await scene.source.send(
      Array.from({ length: 150 }, (_, index) => ['XADD', key, `${index + 1}-0`, 'f', 'v']),
    );
    await scene.source.send(commands(key));
    return { scene, key };
  }

  it('stays whole and is named if it has an empty node, and moves after the advised XTRIM', async () => {
    const { scene, key } = await withStream((name) => [
      ['XDEL', name, '100-0'],
      ['XTRIM', name, 'MINID', '100-0'],
    ]);
    expect(await runToEnd(scene.begin({}, { engine: 'atomic' }))).toMatchObject({ code: 5 });
    const { code, text, account } = await runToEnd(scene.begin());
    expect([code, text]).toEqual([1, expect.stringMatching(/cannot read.*jobs0.*xtrim \S+ minid 101-0/s)]);
    // The other keys of its batch have moved.
    expect(account?.sent).toBe(await scene.target.call('DBSIZE'));
    await scene.source.call('XTRIM', key, 'MINID', '101-0');
    expect(await runToEnd(scene.begin({}, {}, 'fix'))).toMatchObject({ code: 0 });
    expect(await scene.target.call('XLEN', key)).toBe(50);
  });

  it('needs --allow-data-loss for --engine atomic if it has trimmed pending entries', async () => {
    const { scene } = await withStream((name) => [
      ['XGROUP', 'CREATE', name, 'workers', 0],
      ['XREADGROUP', 'GROUP', 'workers', 'one', 'STREAMS', name, '>'],
      ['XTRIM', name, 'MAXLEN', 10],
    ]);
    const forced = async (allowDataLoss: boolean) =>
      (await runToEnd(scene.begin({ dryRun: true, allowDataLoss }, { engine: 'atomic' }))).code;
    expect([await forced(false), await forced(true)]).toEqual([5, 0]);
  });

  it('moves atomically if it was only trimmed', async () => {
    const { scene } = await withStream((name) => [['XTRIM', name, 'MAXLEN', 10]]);
    expect([(await runToEnd(scene.begin())).code, await hasRun(scene, 'migrate')]).toEqual([0, false]);
  });
});

describe('The copies of a full source', needs('redis-7.4'), () => {
  /** Returns a scene whose source is at its limit, and has values that cannot be compressed. */
  async function startFull(count: number, bytes: number): Promise<Scene> {
    const scene = await start({ engine: 'redis-7.4', keys: 0 });
    await protect(scene);
    const value = () => randomBytes(bytes).toString('base64').slice(0, bytes);
    await scene.add(Array.from({ length: count }, (_, index) => [scene.keyOf(index), value()]));
    // Only these pages can be evicted, so the other keys can be compared afterwards.
    await scene.source.send(
      Array.from({ length: 5000 }, (_, index) => [
        'SET',
        scene.keyOf(index, 'page'),
        'x'.repeat(1000),
        'EX',
        3600,
      ]),
    );
    // The limit is set once the server has freed the buffer of the last large value, which would count as room later.
    await expect
      .poll(async () => String(await scene.source.call('CLIENT', 'LIST')))
      .not.toMatch(/tot-mem=\d{6}/);
    await limit(scene.source, 300_000, 'volatile-lru');
    return scene;
  }

  // Without an application, the batches are largest. Beside one, trib reads each copy again in the request of its
  // MIGRATE, so that even the reply for a single key takes memory while the next command runs.
  it.each([
    [1000, 50_000, 'no'],
    [8, 2_000_000, 'an'],
  ])(
    'with %i values of %i bytes and %s application make it evict no more than MIGRATE alone does',
    async (count, bytes, application) => {
      const evictedWith = async (durable: false | undefined): Promise<number> => {
        const scene = await startFull(count, bytes);
        const read = () => void scene.source.send([['GET', scene.keyOf(0, 'absent')]]).catch(() => {});
        const reads = application === 'an' ? setInterval(read, 20) : undefined;
        const { code, text } = await runToEnd(scene.begin({ durable, journalDir: tempDir() })).finally(() =>
          clearInterval(reads),
        );
        expect([code, await scene.lostKeys()], text).toEqual([0, []]);
        return infoOf(scene.source, 'evicted_keys');
      };
      // Connection buffers cost up to 80 evictions more in some runs. Copies that ignore the limit cost 400.
      expect(await evictedWith(undefined)).toBeLessThanOrEqual((await evictedWith(false)) + 200);
    },
  );

  it('bring back a key that was too large to read there', async () => {
    const scene = await startFull(8, 2_000_000);
    const restart = () => scene.target.kill().then(() => scene.target.restart({ data: false }));
    const { code, text } = await withPause(scene, restart, undefined, { journalDir: tempDir() });
    expect([code, await scene.lostKeys()], text).toEqual([0, []]);
  });
});

it(
  'A key that is too large for MIGRATE moves by the advised atomic migration',
  needs('valkey-9'),
  async () => {
    const scene = await start({ engine: 'valkey-9' });
    const { source, target } = scene;
    await protect(scene);
    await source.call('CONFIG', 'SET', 'cluster-node-timeout', 2000);
    // That timeout allows 32 MB.
    const key = scene.keyOf(0, 'large');
    await source.send(Array.from({ length: 400 }, () => ['RPUSH', key, randomBytes(100_000)]));
    const line = ['reshard', source.address, '--from', source.id, '--to', target.id, '--slots', '1', '--yes'];
    const { code, stdout, stderr } = await trib(line);
    expect([code, stdout + stderr]).toEqual([5, expect.stringMatching(/--roll-back.*--engine atomic/s)]);
    expect(await trib(['fix', source.address, '--roll-back', '--yes'])).toMatchObject({ code: 0 });
    expect(await trib([...line, '--engine', 'atomic'])).toMatchObject({ code: 0 });
    expect([await target.call('LLEN', key), await scene.lostKeys()]).toEqual([400, []]);
  },
);

it.each([
  [false, 0],
  [true, 20],
])('An import with noSave: %s leaves %i keys unsaved', needs('redis-7.4'), async (noSave, unsaved) => {
  const scene = await start({ engine: 'redis-7.4', command: 'import' });
  await scene.target.call('CONFIG', 'SET', 'save', '3600 1');
  await scene.target.call('SAVE');
  const { code } = await runToEnd(scene.begin({ noSave }));
  expect([code, await infoOf(scene.target, 'rdb_changes_since_last_save')]).toEqual([0, unsaved]);
});

it('A queue that works off its backlog during a move raises no doubt', needs('redis-7.4'), async () => {
  const scene = await start({ engine: 'redis-7.4', keys: 3000 });
  const workOff = async (): Promise<void> => {
    for (const slot of [8188, 8189]) {
      const jobs = (await scene.target.call('CLUSTER', 'GETKEYSINSLOT', slot, 3000)) as string[];
      // One DEL for many jobs, so that the statistics do not show their number.
      if (jobs.length > 0) await scene.target.send([['ASKING'], ['DEL', ...jobs]]);
    }
  };
  const { code, text, account } = await withPause(scene, workOff);
  expect([code, account?.doubt], text).toEqual([0, undefined]);
  expect(account?.found).toBeLessThan(2900);
});

describe('A limit on the replies to normal clients', needs('redis-7.4'), () => {
  async function limited() {
    const scene = await start({ engine: 'redis-7.4' });
    await protect(scene);
    const small = Array.from({ length: 100 }, (_, index) => scene.keyOf(index, 'small'));
    await scene.add(small.map((key) => [key, randomBytes(10_000).toString('hex')]));
    await scene.add([[scene.keyOf(0, 'large'), randomBytes(150_000).toString('hex')]]);
    for (const node of [scene.source, scene.target])
      await node.call('CONFIG', 'SET', 'client-output-buffer-limit', 'normal 128kb 0 0');
    return scene;
  }

  it('is kept by each batch of copies, and a larger key moves without its copy', async () => {
    const scene = await limited();
    const { code, text } = await runToEnd(scene.begin({ journalDir: tempDir() }));
    expect([code, text.match(/no room for a copy of the key "(.*?)"/g)], text).toEqual([
      0,
      [expect.stringContaining(scene.keyOf(0, 'large'))],
    ]);
    expect(await infoOf(scene.source, 'client_output_buffer_limit_disconnections')).toBe(0);
  });

  it('ends the move with the true cause if trib may not read that setting', async () => {
    const scene = await limited();
    for (const node of [scene.source, scene.target]) await node.call('ACL', 'SETUSER', 'default', '-config');
    const { code, text } = await runToEnd(scene.begin({ journalDir: tempDir() }));
    expect([code, text]).toEqual([1, expect.stringContaining('answers PING, but has closed the connection')]);
    const closed = await infoOf(scene.source, 'client_output_buffer_limit_disconnections');
    expect(closed).toBeLessThan(20);
  });
});

it(
  'The copy of a key near the largest movable size is read from the target',
  needs('redis-7.4'),
  async () => {
    const scene = await start({ engine: 'redis-7.4' });
    await protect(scene);
    // With this timeout, a key may have 32 MB.
    await scene.source.call('CONFIG', 'SET', 'cluster-node-timeout', 2000);
    await scene.source.call('SET', scene.keyOf(0, 'large'), Buffer.alloc(25e6));
    const { code, text } = await runToEnd(scene.begin({ journalDir: tempDir() }));
    const dumps = String(await scene.target.call('INFO', 'commandstats')).match(
      /cmdstat_dump:calls=(\d+)/,
    )?.[1];
    expect([code, dumps], text).toEqual([0, '1']);
  },
);

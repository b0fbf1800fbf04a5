import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { releaseSource } from '../../src/operations/sync/run.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { until, untilIs } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { type Engines, fromCluster, fromServer } from './scene.ts';

const bundled: Engines = ['bundled', 'bundled'];

simulated();

it('stops when the target evicts keys while the source is idle', async () => {
  await using scene = await fromServer(bundled, [], {
    masters: 1,
    config: { 'maxmemory-policy': 'allkeys-lru' },
  });
  await scene.fill(20);
  await scene.follow();
  await scene.target.masters[0]?.call('CONFIG', 'SET', 'maxmemory', 1);
  await expect(until(() => scene.caughtUp().then(() => false), 'the stop')).rejects.toThrow(
    /has evicted \d+ keys/,
  );
});

it('continues from a state without a ledger, as bbbe43d wrote it, and records one', async () => {
  await using scene = await fromServer(bundled, [], { masters: 1 });
  await scene.fill(20);
  await scene.sync();
  for (const file of readdirSync(scene.dir).map((name) => join(scene.dir, name))) {
    if (!file.endsWith('.json')) rmSync(file);
    else {
      const { ledger, edits, lost, libraries, addresses, usage, ...earlier } = JSON.parse(
        readFileSync(file, 'utf8'),
      );
      writeFileSync(file, JSON.stringify(earlier));
    }
  }
  await scene.fill(5, 'second');
  expect(await scene.sync()).toMatchObject({ written: 5, isContinued: true });
  await scene.fill(20, 'third');
  await scene.to.call('DEL', 'nothing');
  expect(await scene.sync()).toMatchObject({ written: 20, isContinued: true });
});

describe('a sync that cannot watch its target', () => {
  it('says so, and reads each key before it overwrites it', async () => {
    await using scene = await fromServer(bundled, [], { masters: 1 });
    await scene.target.masters[0]?.call('ACL', 'SETUSER', 'default', '-client|tracking');
    await scene.fill(20);
    await scene.follow();
    expect(scene.notes.join()).toContain('cannot watch the target');
    await scene.to.call('SET', 'key:1', 'own');
    await scene.fill(20, 'second');
    await expect(scene.caughtUp()).rejects.toThrow('- key:1');
    expect(String(await scene.to.call('GET', 'key:1'))).toBe('own');
  });
});

describe('--replace-target', () => {
  it('names what it destroys, covers no later write, and does not follow an emptied source', async () => {
    await using scene = await fromServer(bundled);
    await scene.fill(20);
    await scene.to.call('SET', 'key:1', 'own');
    await scene.to.call('SET', 'extra', 'own');
    await expect(scene.sync({ dryRun: true })).rejects.toThrow(
      /delete 1 key:\n.*extra\n.*overwrite 1 key:\n.*key:1$/,
    );
    await scene.follow({ replaceTarget: true });
    expect(scene.notes.join()).toMatch(/1 key will be deleted:\n.*extra\n.*1 key will be overwritten/);
    await scene.to.call('SET', 'later', 'own');
    await expect(scene.caughtUp()).rejects.toThrow('- later');

    await scene.from.call('FLUSHALL');
    await expect(scene.sync({ replaceTarget: true })).rejects.toThrow('The source has only 0 keys');
    // The refused run must not have taken the keys for its own.
    await expect(scene.sync()).rejects.toThrow('- later');
    expect(await scene.sync({ replaceTarget: true, allowDataLoss: true })).toMatchObject({ deleted: 21 });
  });

  it('is needed to bring back a queue that was worked off, but not after a flush', async () => {
    await using scene = await fromServer(bundled, [], { masters: 1 });
    await scene.target.flush();
    await scene.from.call('RPUSH', 'queue', 'job');
    await scene.sync();
    await scene.to.call('LPOP', 'queue');
    await expect(scene.sync()).rejects.toThrow(/bring back 1 key.*- queue/s);
    await scene.target.flush();
    expect(await scene.sync()).toMatchObject({ written: 1 });
  });

  it('is needed for a function that was loaded on the target since', async () => {
    await using scene = await fromServer(bundled, [], { masters: 1 });
    await scene.fill(2);
    await scene.sync();
    const code = "#!lua name=own\nredis.register_function('own', function() return 1 end)";
    await scene.target.masters[0]?.call('FUNCTION', 'LOAD', code);
    await expect(scene.sync()).rejects.toThrow('would replace or delete: own');
  });
});

describe('a cutover', () => {
  it('of some keys does not let the way back delete the others, and is not ended by CONFIG SET', async () => {
    await using scene = await fromCluster(bundled, { masters: 1 }, { masters: 1 });
    const forward = { until: 'cutover', match: 'key:*', replaceTarget: true } as const;
    await scene.fill(4);
    await scene.from.call('SET', 'order', 'x');
    // Rehearsals, with all keys and with the other ones.
    for (const match of ['*', 'order']) {
      await scene.sync({ match });
      await scene.target.flush();
    }
    await scene.sync(forward);
    await scene.to.call('DEL', 'key:0');
    await scene.source.masters[0]?.call('CONFIG', 'SET', 'min-replicas-to-write', 0);
    await expect(scene.sync(forward)).rejects.toThrow('is complete');

    const back = { seeds: scene.source.addresses, source: scene.target.addresses, replaceTarget: true };
    await expect(scene.sync(back)).rejects.toThrow('other direction has not copied 1 key');
    expect(await scene.sync({ ...back, match: 'key:*' })).toMatchObject({ deleted: 1 });
  });

  it('that was killed leaves no pause after a release', async () => {
    await using scene = await fromCluster(bundled, { masters: 1 }, { masters: 1 });
    await scene.sync({ until: 'cutover' });
    await scene.source.masters[0]?.call('CLIENT', 'PAUSE', 3_600_000, 'WRITE');
    for await (const _ of releaseSource({ source: scene.source.addresses }));
    expect(await scene.from.call('INCR', 'a')).toBe(1);
  });

  it('can be repeated after a release, unless applications have written to the target', async () => {
    await using scene = await fromCluster(bundled, { masters: 1 }, { masters: 1 });
    const cutOverAndRelease = async (): Promise<void> => {
      await scene.sync({ until: 'cutover' });
      for await (const _ of releaseSource({ source: scene.source.addresses, stateDir: scene.dir }));
    };
    await scene.fill(4);
    await cutOverAndRelease();
    await scene.fill(2, 'second');
    await cutOverAndRelease();
    expect(await scene.differences()).toEqual([]);
    await scene.to.call('DEL', 'key:3');
    for (const startOver of [false, true])
      await expect(scene.sync({ startOver })).rejects.toThrow(/would bring back 1 key.*- key:3$/s);
  });

  it('is final for its keys after a restart of the source, until a release or a new start', async () => {
    await using scene = await fromCluster(bundled, { masters: 1 }, { masters: 1 });
    const [master] = scene.source.masters as [TestNode];
    const restart = async (): Promise<void> => {
      await master.call('SAVE');
      await master.restart();
      await untilIs(() => scene.from.send('a', [['DEL', 'a']]), 0);
    };
    const forced = { replaceTarget: true, allowDataLoss: true };
    await scene.fill(4);
    await scene.sync({ until: 'cutover' });
    for (const key of ['a', 'b', 'c', 'd', 'e']) await scene.to.call('SET', key, 'own');
    await expect(scene.sync({ ...forced, stateDir: undefined })).rejects.toThrow(
      'A cutover has locked the source',
    );
    await restart();
    await expect(scene.sync({ ...forced, until: 'cutover' })).rejects.toThrow(
      'cutover to this target is complete',
    );
    await expect(scene.sync({ ...forced, match: 'key:1' })).rejects.toThrow(
      'cutover to this target is complete',
    );

    for await (const _ of releaseSource({ source: [master], stateDir: scene.dir }));
    await expect(scene.sync({ replaceTarget: true })).rejects.toThrow('5 of the 9 keys');
    expect(await scene.sync({ ...forced, until: 'cutover' })).toMatchObject({ deleted: 5 });
    await restart();
    await scene.target.flush();
    await expect(scene.sync()).rejects.toThrow('is complete');
    expect(await scene.sync({ startOver: true })).toMatchObject({ written: 4 });
    expect(await scene.sync()).toMatchObject({ isContinued: true });
  });
});

/** Tests atomic slot migration on Valkey 9 and bundled nodes: complete data, and recovery after failures. */

import { afterAll, beforeAll, expect, it } from 'vitest';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../helpers/data/copies.ts';
import { expectNoErrors, expectUndisturbed } from '../../helpers/data/intact.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { cleanly, expectDone, expectFailure, signalled, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster, textAt } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

const seed = 20_261_218;
const databases = [0, 1, 3];
const tags = slotTags();

function withoutTraffic<Copy>(copies: Map<string, Copy>): Map<string, Copy> {
  for (const key of copies.keys()) if (key.includes('traffic:')) copies.delete(key);
  return copies;
}

/** RDB types of streams. */
const streamTypes: ReadonlySet<number> = new Set([15, 19, 21]);

/** All types but streams. */
async function plainCopies(ports: readonly number[]): ReturnType<typeof copiesOn> {
  const copies = withoutTraffic(await copiesOn(ports));
  for (const [key, { object }] of copies) if (streamTypes.has(object.type)) copies.delete(key);
  return copies;
}

describeOn(['valkey-9', 'bundled'], (engine) => {
  let live: LiveCluster;
  beforeAll(async () => {
    live = await startCluster(6, {
      engine,
      processes: true,
      replicas: 1,
      // With one second, a busy machine could cause a failover while the keys are loaded.
      nodeTimeoutMs: 3000,
      directives: [
        ['cluster-databases', '4'],
        ['enable-debug-command', 'yes'],
      ],
    });
  });
  afterAll(() => live?.stop());

  /** The master of a slot according to the first running node. */
  const ownerOf = async (slot: number): Promise<{ readonly id: string; readonly port: number }> => {
    for (const port of live.ports) {
      const text = await textAt(port, 'CLUSTER', 'NODES').catch(() => '');
      const owner = parseNodes(text).find(({ slots }) => SlotSet.fromRanges(slots).has(slot));
      if (owner !== undefined) return owner;
    }
    throw new Error(`slot ${slot} has no master`);
  };
  /** Number of slots of the master that owns this one. */
  const ownedWith = async (slot: number): Promise<number> => {
    const { port } = await ownerOf(slot);
    const own = parseNodes(await textAt(port, 'CLUSTER', 'NODES')).find((line) => line.port === port);
    return SlotSet.fromRanges(own?.slots ?? []).size;
  };
  const reshard = (from: string, to: string, slots: number, by = 'atomic'): string[] => {
    const ends = ['--from', from, '--to', to, '--slots', String(slots)];
    return ['reshard', live.seed, ...ends, '--engine', by, '--no-durable', '--yes', '--events'];
  };
  /** While the migration is held, the source sends everything but keeps the slots. */
  const hold = (port: number, held: boolean): Promise<string> =>
    textAt(port, 'DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', held ? 1 : 0);
  const isHeld = (stdout: string): boolean => stdout.includes('"state":"waiting-to-pause"');
  const mastersNow = async (): Promise<number[]> => {
    const lines = parseNodes(await textAt((await ownerOf(16_383)).port, 'CLUSTER', 'NODES'));
    return lines.filter(({ slots }) => slots.length > 0).map(({ port }) => port);
  };

  const flush = async (): Promise<void> => {
    for (const port of await mastersNow()) await textAt(port, 'FLUSHALL');
  };
  /** The content of each stream as seen by clients. Copies are made by commands, so their encoding differs. */
  const streams = async (): Promise<string[]> => {
    const found: string[] = [];
    for (const port of await mastersNow()) {
      using connection = await RawConnection.open(port);
      const [, keys] = (await connection.call('SCAN', 0, 'COUNT', 100_000, 'TYPE', 'stream')) as [
        Buffer,
        Buffer[],
      ];
      for (const key of keys) {
        const seen = [
          key,
          await connection.call('XRANGE', key, '-', '+'),
          await connection.call('XINFO', 'GROUPS', key),
        ];
        found.push(
          JSON.stringify(seen, (_, value) =>
            value?.type === 'Buffer' ? Buffer.from(value).toString('latin1') : value,
          ),
        );
      }
    }
    return found.sort();
  };

  it('Slots arrive with every type of key and exact times to live while clients write', async () => {
    const [source, target] = [await ownerOf(0), await ownerOf(16_383)];
    const expireAtMs = Date.now() + 3_600_123;
    await loadAllTypesIntoCluster(source.port, 1000, expireAtMs, seed);
    const fieldKey = `{${tags[5]}}:fields`;
    await textAt(source.port, 'HSET', fieldKey, 'brief', '1', 'lasting', '2');
    await textAt(source.port, 'HPEXPIREAT', fieldKey, expireAtMs, 'FIELDS', 1, 'brief');
    const before = [await plainCopies(await mastersNow()), await streams()] as const;
    expect(before[0].size).toBeGreaterThan(890);
    expect(before[1].length).toBe(100);
    const traffic = startTraffic(source.port);
    await until(() => traffic.writes > 200, 'traffic');
    await cleanly(trib(reshard(source.id, target.id, 3000)));
    await expectUndisturbed(traffic);

    expect((await ownerOf(5)).port).toBe(target.port);
    const connection = await RawConnection.open(target.port);
    expect(await connection.call('HPEXPIRETIME', fieldKey, 'FIELDS', 2, 'brief', 'lasting')).toEqual([
      expireAtMs,
      -1,
    ]);
    connection.close();
    expect(compareCopies(before[0], await plainCopies(await mastersNow()))).toEqual([]);
    expect(await streams()).toEqual(before[1]);
    await expectNoErrors(target.port);
  });

  it('Slots move with MIGRATE if several databases have keys, since Valkey would lose writes', async () => {
    const [source, target] = [await ownerOf(10_000), await ownerOf(16_383)];
    await flush();
    for (const database of databases)
      await loadAllTypesIntoCluster(source.port, 200, Date.now() + 3_600_000, seed + database, database);
    const refused = await trib(reshard(source.id, target.id, 300));
    expect([refused.code, refused.stdout]).toEqual([5, expect.stringContaining('keys in databases 1, 3')]);
    const planned = await expectDone(...reshard(source.id, target.id, 300, 'auto'), '--dry-run');
    expect(planned).toContain('MIGRATE moves slots');
    expect(planned).not.toContain('for atomic migrations');
    const before = withoutTraffic(await copiesOn(await mastersNow(), databases));
    const traffic = startTraffic(source.port);
    await until(() => traffic.writes > 200, 'traffic');
    const { code, stderr } = await trib(reshard(source.id, target.id, 300, 'auto'));
    expect([code, stderr]).toEqual([0, '']);
    await expectUndisturbed(traffic);
    const after = withoutTraffic(await copiesOn(await mastersNow(), databases));
    expect(compareCopies(before, after, 5000)).toEqual([]);
    await flush();
  });

  it('Slots stay on the source after Ctrl-C, and trib resume moves them', async () => {
    const [source, target] = [await ownerOf(6000), await ownerOf(16_383)];
    await hold(source.port, true);
    const ended = await signalled(reshard(source.id, target.id, 100), 'SIGINT', isHeld);
    expectFailure(ended, 130, 'Cancelling the slot migrations.');
    expect(ended.stdout).not.toContain('"type":"slot-moved"');
    expect(ended.stdout).toMatch(/"type":"interrupted","left":\[\{"kind":"move-slots"/);
    expect(await textAt(source.port, 'CLUSTER', 'GETSLOTMIGRATIONS')).not.toContain('waiting-to-pause');
    const slot = Number(/"type":"interrupted".*?"first":(\d+)/.exec(ended.stdout)?.[1]);
    expect((await ownerOf(slot)).port).toBe(source.port);
    await hold(source.port, false);
    await expectDone('resume', live.addresses[0] ?? '', '--yes');
    expect((await ownerOf(slot)).port).toBe(target.port);
  });

  it('Slots continue to move after kill -9 of trib, and trib resume waits for them', async () => {
    const [source, target] = [await ownerOf(6500), await ownerOf(16_383)];
    const migrations = async (): Promise<number> => {
      using connection = await RawConnection.open(source.port);
      const list = (await connection.call('CLUSTER', 'GETSLOTMIGRATIONS')) as unknown[];
      return list.length;
    };
    const before = await migrations();
    await hold(source.port, true);
    await signalled(reshard(source.id, target.id, 100), 'SIGKILL', isHeld);
    for (const command of ['check', 'nodes', 'slots']) {
      const { stdout } = await trib([command, live.seed]);
      expect(stdout).toMatch(
        /Slots \d+-\d+ \(100\) are migrating from .* to .*: waiting-to-pause, \d+ of \d+ keys/,
      );
      const { migrations: shown } = JSON.parse((await trib([command, live.seed, '--json'])).stdout);
      expect(shown).toMatchObject([
        { slotCount: 100, from: source.id, to: target.id, state: 'waiting-to-pause' },
      ]);
    }
    // SIGCONT itself changes nothing; the migration is released when trib waits for it.
    const resumed = await signalled(['resume', live.seed, '--yes', '--events'], 'SIGCONT', async (stdout) => {
      if (isHeld(stdout)) await hold(source.port, false);
      return isHeld(stdout);
    });
    expect([resumed.code, resumed.stderr]).toEqual([0, '']);
    expect(resumed.stdout.match(/"type":"slot-moved"/g)).toHaveLength(100);
    expect(await migrations()).toBe(before + 1);
  });

  it.each(['source', 'target'] as const)('Slots continue to move when the %s fails over', async (end) => {
    const ends = { source: await ownerOf(7500), target: await ownerOf(16_383) };
    const lines = parseNodes(await textAt(ends.source.port, 'CLUSTER', 'NODES'));
    const replica = lines.find(({ masterId }) => masterId === ends[end].id);
    await flush();
    await loadAllTypesIntoCluster(ends.source.port, 500, Date.now() + 3_600_000, seed);
    const before = await plainCopies(await mastersNow());
    const traffic = startTraffic(ends.source.port);
    await until(() => traffic.writes > 200, 'traffic');
    await hold(ends.source.port, true);
    const slots = 100;
    const owned = await ownedWith(16_383);
    const ran = await signalled(reshard(ends.source.id, ends.target.id, slots), 'SIGCONT', async (stdout) => {
      if (!isHeld(stdout)) return false;
      const port = replica?.port ?? 0;
      await textAt(port, 'CLUSTER', 'FAILOVER');
      // Wait until both ends know of the failover, because a hand-over before then can really lose writes.
      for (const { port: asked } of [ends.source, ends.target]) {
        const listed = async () => parseNodes(await textAt(asked, 'CLUSTER', 'NODES'));
        const hasHeard = async () =>
          (await listed()).some((line) => line.port === port && line.slots.length > 0);
        await until(hasHeard, 'the failover');
      }
      await hold(ends.source.port, false);
      return true;
    });
    expect([ran.code, ran.stderr], ran.stdout.slice(-2000)).toEqual([0, '']);
    expect(ran.stdout.match(/"type":"slot-moved"/g)).toHaveLength(slots);
    expect(await ownedWith(16_383)).toBe(owned + slots);
    expect(ran.stdout).toContain('failed over to');
    await expectUndisturbed(traffic);
    expect(compareCopies(before, await plainCopies(await mastersNow()))).toEqual([]);
  });
});

/** Atomic slot migration between bundled nodes and Valkey 9, in all directions, while clients write. */

import { describe, expect, it } from 'vitest';
import { startTraffic } from '../../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../../helpers/data/copies.ts';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { keyCount, latest, move, seed, startMasters } from './migration.shared.ts';

describe('atomic slot migration', () => {
  it('moves slots between bundled nodes without losing a write', async () => {
    const mixed = await startMasters(['bundled', 'bundled', 'bundled']);
    const [first, second] = [mixed.member(0), mixed.member(1)];
    await loadAllTypesIntoCluster(first.port, keyCount, Date.now() + 3_600_000, seed);
    const ports = mixed.members.map(({ port }) => port);
    const before = await copiesOn(ports);
    const traffic = startTraffic(first.port, 4, 100);
    await until(() => traffic.writes > 100, 'traffic');
    await move(first, second, 0, 3000);
    await move(second, first, 1000, 2000);
    await move(second, first, 5462, 8000);
    const written = traffic.writes;
    await until(() => traffic.writes > written + 100, 'further traffic');
    await mixed.untilAgreed();
    const { lostWrites, wrongReads } = await traffic.stop();
    expect({ lostWrites, wrongReads }).toEqual({ lostWrites: 0, wrongReads: 0 });
    const after = await copiesOn(ports);
    expect(compareCopies(before, after).filter((line) => !/traffic/.test(String(line)))).toEqual([]);
  });
});

describe('atomic slot migration to a target that does not read', () => {
  it('ends when the source has buffered too much', async () => {
    await using mixed = await MixedCluster.start(
      ['bundled', 'bundled-process'],
      ['--client-output-buffer-limit', 'replica 1mb 0 0', '--repl-backlog-size', '1mb'],
    );
    await mixed.shareSlots(0, 1);
    const [source, target] = [mixed.member(0), mixed.member(1)];
    await source.meet(target);
    await mixed.untilAgreed();
    const key = `{${slotTags()[0]}}key`;
    await source.call('SET', key, 'a');
    // Keeps the migration running after its snapshot.
    await source.text('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 1);
    await source.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 0, 'NODE', await target.id());
    await until(async () => (await latest(source)) === 'waiting-to-pause', 'the snapshot');
    process.kill(Number(await target.infoLine('process_id')), 'SIGSTOP');
    const value = 'x'.repeat(1024 * 1024);
    await until(async () => {
      await source.text('SET', key, value);
      return (await latest(source)).startsWith('failed');
    }, 'the end of the migration');
    expect(await latest(source)).toContain('client-output-buffer-limit replica was exceeded');
    expect(await source.call('STRLEN', key)).toBe(value.length);
  });
});

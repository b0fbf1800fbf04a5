import { expect, it } from 'vitest';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { simulated } from '../../../sim/world/vitest.ts';

simulated();

it.each([
  ['from the operator', true],
  ['from the new owner', false],
] as const)(
  'Without replica migration, a master that loses its last slot stays a master and logs it (%s)',
  async (_, told) => {
    await using cluster = await MixedCluster.start(
      ['bundled', 'bundled'],
      ['--cluster-allow-replica-migration', 'no'],
    );
    const [emptied, target] = [cluster.member(0), cluster.member(1)];
    await emptied.text('CLUSTER', 'ADDSLOTS', 0);
    await target.text('CLUSTER', 'ADDSLOTSRANGE', 1, 16_383);
    await target.meet(emptied);
    await cluster.untilJoined();
    await cluster.untilAgreed();
    const id = await target.id();
    if (told) expect(await emptied.text('CLUSTER', 'SETSLOT', 0, 'NODE', id)).toBe('OK');
    await target.text('CLUSTER', 'SETSLOT', 0, 'IMPORTING', await emptied.id());
    await target.text('CLUSTER', 'SETSLOT', 0, 'NODE', id);
    const lines = (): string[] => emptied.log.filter((line) => line.includes('I am now an empty primary.'));
    await until(() => lines().length > 0, 'the line in the log');
    await until(async () => (await emptied.info('cluster_slots_assigned')) === '16384', 'the new owner');
    expect(lines()).toHaveLength(1);
    expect(lines()[0]).toContain(`My last slot was migrated to node ${id}`);
    expect(await emptied.infoLine('role')).toBe('master');
  },
);

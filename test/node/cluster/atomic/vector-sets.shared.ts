/** What the tests of vector-sets.*test.ts share. */
import { afterEach, expect } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import type { TestEngine } from '../../../helpers/servers/engines.ts';
import { type ClusterMember, MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

let cluster: MixedCluster | undefined;

const slot = 100;
export const key = `{${slotTags()[slot]}}vectors`;

/** Adds a vector set to the first node and moves its slot to the second one. Returns the final state. */
export async function move(
  engines: readonly TestEngine[],
): Promise<{ nodes: ClusterMember[]; state: string }> {
  const mixed = await MixedCluster.start(engines, ['--cluster-node-timeout', '3000', '--appendonly', 'no']);
  cluster = mixed;
  await mixed.join(0, 1, 2);
  const [source, target] = [mixed.member(0), mixed.member(1)];
  for (let n = 0; n < 50; n++)
    await source.text('VADD', key, 'VALUES', 2, 1, n, `e${n}`, 'NOQUANT', 'SETATTR', `{"n":${n}}`);
  const command = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', await target.id()];
  expect(await source.text(...command)).toBe('OK');
  let state = '';
  await until(async () => {
    const list = String(await source.call('CLUSTER', 'GETSLOTMIGRATIONS'));
    state = /success|failed|cancelled/.exec(list)?.[0] ?? '';
    return state !== '';
  }, 'the end');
  return { nodes: [source, target], state };
}

export function useSetUp(): void {
  afterEach(async () => {
    await cluster?.stop();
    cluster = undefined;
  });
}

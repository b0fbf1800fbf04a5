/** A replica that changes its shard has no data for it until it is in sync, and must not become its master. */

import { expect, it } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { simulated } from '../../../sim/world/vitest.ts';

const KEY_COUNT = 100;
/** Makes a full synchronisation of the first shard take 10 s. */
const KEY_DELAY_MICROSECONDS = 100_000;
const LONG_HISTORY = 3000;

simulated();

it('does not promote a replica during its first synchronisation, although its offset was higher', async () => {
  await using mixed = await MixedCluster.start(
    ['bundled', 'bundled', 'bundled', 'bundled', 'bundled'],
    ['--cluster-node-timeout', '1500', '--cluster-replica-validity-factor', '0'],
  );
  const [master, other, good, moved] = [0, 1, 3, 4].map((index) => mixed.member(index));
  if (!master || !other || !good || !moved) throw new Error('not started');
  await mixed.join(0, 1, 2);
  await good.text('CLUSTER', 'REPLICATE', await master.id());
  await moved.text('CLUSTER', 'REPLICATE', await other.id());
  const isUp = async (member = good): Promise<boolean> =>
    (await member.infoLine('master_link_status')) === 'up';
  await until(async () => (await isUp()) && (await isUp(moved)), 'both replicas in sync');

  const tags = slotTags();
  for (let key = 0; key < KEY_COUNT; key++) await master.text('SET', `${key}{${tags[0]}}`, 'value');
  for (let write = 0; write < LONG_HISTORY; write++) await other.call('INCR', `{${tags[6000]}}`);
  await until(async () => Number(await good.text('DBSIZE')) === KEY_COUNT, 'the keys on the replica');

  await master.text('CONFIG', 'SET', 'rdb-key-save-delay', KEY_DELAY_MICROSECONDS);
  await moved.text('CLUSTER', 'REPLICATE', await master.id());
  const id = await moved.id();
  const { core } = good.node.parts.cluster?.machine ?? {};
  await until(() => core?.state.node(id)?.master === core?.state.myself.master, 'the move of the replica');
  expect(core?.state.node(id)?.offset).toBe(0);
  await master.stop();
  await until(async () => (await good.infoLine('role')) === 'master', 'the promotion');
  expect(await good.text('DBSIZE')).toBe(String(KEY_COUNT));
  await until(async () => (await isUp(moved)) && (await moved.text('DBSIZE')) === String(KEY_COUNT), 'sync');
});

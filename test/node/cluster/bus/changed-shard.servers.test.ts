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
  const directives = ['--cluster-node-timeout', '1500', '--cluster-replica-validity-factor', '0'];
  await using mixed = await MixedCluster.start(Array(5).fill('bundled'), directives);
  const [master, other, good, moved] = mixed.pick(0, 1, 3, 4);
  await mixed.join(0, 1, 2);
  await good.replicate(master);
  await moved.replicate(other);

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
  await good.untilInfo('role', 'master');
  expect(await good.text('DBSIZE')).toBe(String(KEY_COUNT));
  await moved.untilInfo('master_link_status', 'up');
  await until(async () => (await moved.text('DBSIZE')) === String(KEY_COUNT), 'sync');
});

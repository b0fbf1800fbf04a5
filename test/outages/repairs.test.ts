import { expect, it } from 'vitest';
import { fix } from '../../src/index.ts';
import { filled, keys, killAll, run, served } from './repairs.shared.ts';

it('fix stops after a failed promotion, and the shard keeps its keys', async () => {
  const { cluster, master, replica, other } = await filled({ replicas: 1 });
  await killAll(cluster, [master]);
  const options = { seeds: [other], withUnreachable: true };
  const savePlan = async () => void replica.failNext('CLUSTER FAILOVER', 'ERR not now');
  await expect(run(fix({ ...options, savePlan }))).rejects.toThrow('not now');
  await run(fix(options));
  expect(await served(cluster)).toEqual(keys);
});

/** Imports that meet a value which the cluster rejects, or a source that denies what the deletion of a key needs. */
import { expect, it } from 'vitest';
import { startStandalone } from '../helpers/servers/standalone.ts';
import { importFrom, startMaster } from './import-rejected.shared.ts';

it('An import deletes no equal key outside a transaction', async () => {
  const cluster = await startMaster();
  await using source = await startStandalone('bundled');
  await source.client.text('SET', 'key', 'v');
  await cluster.masterOf('key').call('SET', 'key', 'v');
  await source.client.text('ACL', 'SETUSER', 'default', '-multi');
  await expect(importFrom(cluster, source)).rejects.toThrow('refused MULTI');
  expect(await source.client.text('DBSIZE')).toBe('1');
});

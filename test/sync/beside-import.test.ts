/** An import deletes the keys on its source. A sync from there must not repeat that in the cluster. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { countKeys, type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { simulated } from '../sim/world/vitest.ts';

let live: LiveCluster;
let source: Standalone;
const words = (command: string): string[] => [
  command,
  live.addresses[0] ?? '',
  '--from',
  String(source.port),
  '--yes',
];

simulated();

beforeEach(async () => {
  [live, source] = await Promise.all([startCluster(3, { engine: 'bundled' }), startStandalone('bundled')]);
  await source.client.call('MSET', 'a', '1', 'b', '2', 'c', '3');
});
afterEach(() => Promise.all([live.stop(), source.stop()]));

it('an earlier sync is not continued after an import', async () => {
  expect((await trib([...words('sync'), '--once'])).code).toBe(0);
  expect((await trib(words('import'))).stdout).toContain('can no longer be continued');
  expect((await trib([...words('sync'), '--once'])).code).toBe(5);
  expect(await countKeys(live)).toBe(3);
});

it('an import is refused while a sync runs', async () => {
  const sync = startTrib(words('sync'));
  await until(async () => (await countKeys(live)) === 3, 'the first copy');
  expectFailure(await trib(words('import')), 5, 'Stop the sync, or add --copy.');
  expect(await countKeys(live)).toBe(3);
  sync.signal('SIGKILL');
});

it('an import warns of a sync from its source to another cluster', async () => {
  await using other = await startCluster(3, { engine: 'bundled' });
  await trib([...words('sync').with(1, other.addresses[0] ?? ''), '--once']);
  expect((await trib([...words('import'), '--dry-run'])).stdout).toContain(
    'has synced that source to another cluster',
  );
});

/** Runs each command that connects once, so that `npm test` misses none, whichever other files it leaves out. */
import { expect, it } from 'vitest';
import { commands, members, spares, withOtherKeys } from '../e2e/networks/commands.ts';
import { loadNewDataset } from '../helpers/data/dataset.ts';
import { expectNothingLost } from '../helpers/data/intact.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { startUndelayed } from '../helpers/servers/standalone.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

it.each(Object.entries(commands))('trib %s succeeds', async (name, prepare) => {
  await using live = await startCluster(members, {
    engine: 'bundled',
    replicas: 1,
    spares,
    nodeTimeoutMs: 3000,
  });
  const source = await startUndelayed('bundled');
  const addressOf = (index: number): string => live.addresses[index] ?? '';
  const [port = 0] = live.ports;
  const dataset = await loadNewDataset(port, 100, 1);
  await expectDone('wait', addressOf(0), '--for', 'replicas');
  const from = ['--from', `127.0.0.1:${source.port}`];
  const { words, afterSuccess } = await prepare({
    live,
    dataset,
    source,
    seeds: addressOf(0),
    from,
    addressOf,
  });
  const ran = await trib(words);
  expect(ran.code, ran.stdout + ran.stderr).toBe(0);
  await afterSuccess(ran);
  if (!withOtherKeys.includes(name)) await expectNothingLost(port, dataset);
});

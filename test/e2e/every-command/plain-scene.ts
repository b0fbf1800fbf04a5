/** A scene for the table of commands on bundled nodes, in a network without obstacles. */
import { loadNewDataset } from '../../helpers/data/dataset.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { startUndelayed } from '../../helpers/servers/standalone.ts';
import { members, type Scene, spares } from './commands.ts';

export async function withScene(use: (scene: Scene) => Promise<void>): Promise<void> {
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
  await use({ live, dataset, source, seeds: addressOf(0), from, addressOf });
}

/** Measures commands on a cluster of 1000 nodes, which one process plays. */
import { startFarm } from '../test/helpers/servers/farm.ts';
import { fasterRow, type Row, timeAlternately } from './measure.ts';

const trib = [process.execPath, 'bin/run.js'] as const;

export async function thousandNodeRows(): Promise<Row[]> {
  const farm = await startFarm(1000);
  try {
    const seed = `127.0.0.1:${farm.nodes[0]?.port}`;
    const weight = `${farm.nodes[1]?.id}=3`;
    const plan = ['rebalance', seed, '--weight', weight, '--dry-run'];
    const peerPlan = ['--cluster', 'rebalance', seed, '--cluster-weight', weight, '--cluster-simulate'];
    const [check = 0, peerCheck = 0, rebalance = 0, peerRebalance = 0] = timeAlternately(5, [
      [trib[0], [trib[1], 'check', seed]],
      ['redis-cli', ['--cluster', 'check', seed]],
      [trib[0], [trib[1], ...plan]],
      ['redis-cli', peerPlan],
    ]);
    return [
      fasterRow('check of 1000 nodes; redis-cli', check, peerCheck, 1.25),
      {
        ...fasterRow('plan of a rebalance of 1000 nodes; redis-cli', rebalance, peerRebalance, 1),
        goal: '<= 3 s',
        met: rebalance <= 3000,
      },
    ];
  } finally {
    await farm.stop();
  }
}

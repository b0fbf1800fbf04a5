/** Checks what trib concludes from addresses that lead through tunnels, or to other servers than before. */

import { expect, it } from 'vitest';
import { startSentinel } from '../../../src/testing/index.ts';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

const at = (port: number | undefined): string => `127.0.0.1:${port}`;

it('Lists with a Sentinel are refused if the other server is not of its group', async () => {
  const [group, cluster, unrelated] = await Promise.all([
    startSentinel(),
    startCluster(1, { engine: 'bundled' }),
    startStandalone('bundled'),
  ]);
  try {
    const [sentinel = '', other = ''] = group.sentinels.map(({ address }) => address);
    const [node = ''] = cluster.addresses;
    for (const words of [
      ['call', `${sentinel},${node}`, 'PING'],
      ['call', `${node},${sentinel}`, 'PING'],
      ['verify', node, '--from', `${sentinel},${at(unrelated.port)}`],
    ]) {
      expectFailure(await trib(words), 2, 'do not belong together');
    }
    expect(
      (await trib(['verify', node, '--from', `${sentinel},${other.replace('127.0.0.1', 'localhost')}`])).code,
    ).toBe(0);
  } finally {
    await Promise.all([group.stop(), cluster.stop(), unrelated.stop()]);
  }
});

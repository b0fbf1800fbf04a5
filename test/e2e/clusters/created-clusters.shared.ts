/** What the tests of created-clusters.*test.ts share. */
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import type { LiveCluster } from '../../helpers/servers/clusters.ts';

const tags = slotTags();
/** A key in the first slot of each of three masters. */
const keys = [0, 5461, 10_923].map((slot) => `{${tags[slot]}}`);

/** Replies of the first three nodes, the masters, to a write. */
export async function writes({ ports }: LiveCluster): Promise<string[]> {
  return Promise.all(
    keys.map(async (key, index) => {
      using connection = await RawConnection.open(ports[index] ?? 0);
      const [reply] = await connection.pipeline([['SET', key, 'value']]);
      return String(reply);
    }),
  );
}

/** Starts a cluster of one master with all slots. */

import { RawConnection } from '../clients/raw-connection.ts';
import type { TestEngine } from './engines.ts';
import { type Servers, type ServersOptions, startServers, untilShown } from './servers.ts';

/** `client` is connected to the master. */
export async function oneMaster(
  engine: TestEngine,
  options: ServersOptions = {},
): Promise<Servers & { readonly client: RawConnection }> {
  const servers = await startServers([engine], options);
  const client = await RawConnection.open(servers.nodes[0]?.port ?? 0);
  // Redis 6.0 has no ADDSLOTSRANGE.
  await client.text('CLUSTER', 'ADDSLOTS', ...Array.from({ length: 16_384 }, (_, slot) => slot));
  await untilShown(() => client.text('CLUSTER', 'INFO'), 'cluster_state:ok');
  return {
    ...servers,
    client,
    async stop() {
      client.close();
      await servers.stop();
    },
  };
}

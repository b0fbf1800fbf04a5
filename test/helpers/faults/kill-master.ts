import { parseInfo } from '../../../src/protocol/text/info.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import type { LiveCluster } from '../servers/clusters.ts';
import { until } from '../servers/servers.ts';

/**
 * Kills a master once its replicas have all that it has confirmed. MIGRATE deletes keys on the source without waiting for
 * the target's replicas, and a server can reply to the source before it has written to them. So a crash of the target at
 * that moment loses keys, with any server and any tool.
 */
export async function killMaster(live: LiveCluster, port: number): Promise<void> {
  const index = live.ports.indexOf(port);
  const master = await RawConnection.open(port);
  const lines = parseNodes(await master.text('CLUSTER', 'NODES'));
  const own = lines.find(({ flags }) => flags.includes('myself'));
  const replicas = await Promise.all(
    lines
      .filter(({ masterId, flags }) => masterId === own?.id && !flags.some((flag) => flag.startsWith('fail')))
      .map((line) => RawConnection.open(line.port)),
  );
  // Together, because Redis 6.0 pauses this connection too.
  const [, , , replies] = await master.pipeline([
    ['MULTI'],
    ['CLIENT', 'PAUSE', '60000'],
    ['INFO', 'replication'],
    ['EXEC'],
  ]);
  const sent = offsetIn(String((replies as unknown[])[1]), 'master_repl_offset');
  for (const replica of replicas) {
    const hasAll = async (): Promise<boolean> =>
      offsetIn(await replica.text('INFO', 'replication'), 'slave_repl_offset') >= sent;
    await until(hasAll, 'a replica that has read all');
  }
  await live.kill(index);
  for (const connection of [master, ...replicas]) connection.close();
}

function offsetIn(info: string, field: string): number {
  const offset = Number(parseInfo(info).get(field));
  if (Number.isNaN(offset)) throw new Error(`no ${field} in ${info}`);
  return offset;
}

/** Starts the clusters for the benchmarks: masters of redis-server with known keys. */

import { SlotSet } from '../src/protocol/slots/slot-set.ts';
import { ownLineOf, parseNodes } from '../src/protocol/text/nodes.ts';
import { RawConnection } from '../test/helpers/clients/raw-connection.ts';
import { slotTags } from '../test/helpers/data/slot-tags.ts';
import { redisCli } from '../test/helpers/programs/run.ts';
import { type Servers, startServers, until } from '../test/helpers/servers/servers.ts';

/** Starts three redis-server masters and creates a cluster with redis-cli. Each owns a third of the slots, in order. */
export async function threeMasters(): Promise<Servers> {
  const servers = await startServers(['redis-server', 'redis-server', 'redis-server']);
  const made = await redisCli(['--cluster', 'create', ...servers.addresses, '--cluster-yes']);
  if (made.code !== 0) throw new Error(made.stdout);
  await untilOk(servers);
  return servers;
}

/** Waits until every node reports cluster_state:ok. */
export async function untilOk(servers: Servers): Promise<void> {
  for (const { port } of servers.nodes) {
    const connection = await RawConnection.open(port);
    await until(
      async () => (await connection.text('CLUSTER', 'INFO')).includes('cluster_state:ok'),
      'cluster_state:ok',
    );
    connection.close();
  }
}

/** Returns the ids of the masters, in the order of the servers. */
export async function idsOf(servers: {
  readonly nodes: readonly { readonly port: number }[];
}): Promise<string[]> {
  const connection = await RawConnection.open(servers.nodes[0]?.port ?? 0);
  const lines = parseNodes(await connection.text('CLUSTER', 'NODES'));
  connection.close();
  return servers.nodes.map(({ port }) => lines.find((line) => line.port === port)?.id ?? '');
}

/** Waits until all nodes reply the same to CLUSTER SLOTS. */
export async function untilAgreed(ports: readonly number[]): Promise<void> {
  const connections = await Promise.all(ports.map((port) => RawConnection.open(port)));
  await until(async () => {
    const views = await Promise.all(
      connections.map(async (c) => JSON.stringify(await c.call('CLUSTER', 'SLOTS'))),
    );
    return new Set(views).size === 1;
  }, 'all nodes to agree');
  for (const connection of connections) connection.close();
}

export interface Filling {
  readonly firstSlot: number;
  readonly slots: number;
  readonly keysEach: number;
  readonly bytesEach: number;
}

const keysOf = (tag: string | undefined, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `{${tag}}:${index}`);

/** Writes keys into the slots, on their owner at `port`. */
export async function fillSlots(port: number, filling: Filling): Promise<void> {
  const tags = slotTags();
  const { firstSlot, slots, keysEach, bytesEach } = filling;
  const value = 'x'.repeat(bytesEach);
  const connection = await RawConnection.open(port);
  for (let slot = firstSlot; slot < firstSlot + slots; slot++) {
    const commands = keysOf(tags[slot], keysEach).map((key) => ['SET', key, value]);
    const replies = await connection.pipeline(commands);
    const refused = replies.find((reply) => String(reply) !== 'OK');
    if (refused !== undefined) throw new Error(`slot ${slot} could not be filled: ${String(refused)}`);
  }
  connection.close();
}

/** Throws unless the masters have exactly the keys and values of `fillSlots`, each on the owner of its slot. */
export async function expectFilled(
  { nodes }: { readonly nodes: readonly { readonly port: number }[] },
  fillings: readonly Filling[],
): Promise<void> {
  const tags = slotTags();
  let [right, stored] = [0, 0];
  for (const { port } of nodes) {
    const connection = await RawConnection.open(port);
    const own = ownLineOf(parseNodes(await connection.text('CLUSTER', 'NODES')));
    const owned = [...SlotSet.fromRanges(own?.slots ?? [])];
    stored += Number(await connection.call('DBSIZE'));
    for (const { firstSlot, slots, keysEach, bytesEach } of fillings) {
      const value = 'x'.repeat(bytesEach);
      for (const slot of owned.filter((one) => one >= firstSlot && one < firstSlot + slots)) {
        const values = await connection.call('MGET', ...keysOf(tags[slot], keysEach));
        if (Array.isArray(values)) right += values.filter((found) => String(found) === value).length;
      }
    }
    connection.close();
  }
  const wanted = fillings.reduce((sum, { slots, keysEach }) => sum + slots * keysEach, 0);
  if (right !== wanted || stored !== wanted)
    throw new Error(`${right} of ${wanted} keys are right, and the masters have ${stored}`);
}

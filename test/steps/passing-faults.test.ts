import { expect, it } from 'vitest';
import { nodeById, replicasOf } from '../../src/cluster/topology.ts';
import type { InProcessNode } from '../../src/testing/in-process/node.ts';
import { expectDone } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { keepBusy } from '../sim/world/dispatch.ts';
import { simulated } from '../sim/world/vitest.ts';
import { currentWorld } from '../sim/world/world.ts';

simulated();

const engine = 'bundled';

/** Calls `act` before the node executes this command for the first time. */
function before(live: LiveCluster, index: number, command: string, act: () => void): void {
  const { dispatch } = (live.nodes[index] as InProcessNode).parts;
  const { execute } = dispatch;
  dispatch.execute = (session, argv) => {
    if (argv.join(' ').startsWith(command)) {
      dispatch.execute = execute;
      act();
    }
    return execute(session, argv);
  };
}

function busyFor(live: LiveCluster, index: number, ms: number): void {
  setTimeout(keepBusy(live.nodes[index] as InProcessNode), ms);
}

function moveSlot(live: LiveCluster, from: number): Promise<string> {
  const ends = ['--from', live.idOf(from), '--to', live.idOf(2)];
  return expectDone('reshard', live.seed, ...ends, '--slots=1', '--engine=atomic', '--yes');
}

async function replicaOf(live: LiveCluster, index: number): Promise<number> {
  return live.ports.indexOf(replicasOf(await live.topology(), live.idOf(index))[0]?.address.port ?? 0);
}

it('An atomic migration succeeds right after its source has taken a new config epoch', async () => {
  await using live = await startCluster(3, { engine, nodeTimeoutMs: 60_000 });
  for (const from of [0, 1, 0]) {
    await live.call(from, 'CLUSTER', 'BUMPEPOCH');
    expect(await moveSlot(live, from)).toContain('Moving slot');
  }
});

it('An atomic migration starts again after its target was busy', async () => {
  await using live = await startCluster(3, { engine });
  before(live, 0, 'CLUSTER MIGRATESLOTS', () => busyFor(live, 2, 2000));
  expect(await moveSlot(live, 0)).toMatch(/busy with a script.*Moving slot/s);
});

it('A failover ends soon if its reply is lost, and names a busy master that it waits for', async () => {
  await using live = await startCluster(6, { engine, replicas: 1, nodeTimeoutMs: 15_000 });
  const replica = await replicaOf(live, 0);
  before(live, replica, 'CLUSTER FAILOVER', () => {
    for (const socket of currentWorld()?.network.sockets ?? [])
      if (socket.remotePort === live.ports[replica]) {
        socket.pause();
        setTimeout(() => socket.reset(), 500);
      }
    busyFor(live, 1, 2000);
  });
  const startMs = Date.now();
  expect(await expectDone('failover', live.seed, live.idOf(replica))).toContain('busy with a script');
  expect(Date.now() - startMs).toBeLessThan(4000);
});

it('A master that was replaced while a client waited for its replicas can take over again', async () => {
  await using live = await startCluster(6, { engine, replicas: 1 });
  const replica = await replicaOf(live, 0);
  await live.call(0, 'CLIENT', 'PAUSE', 1000, 'WRITE');
  await live.call(0, 'WAIT', 2, 1);
  await expectDone('failover', live.seed, live.idOf(replica));
  await live.call(0, 'CLIENT', 'UNPAUSE');
  await live.call(replica, 'SET', 'b', 1);
  await expectDone('failover', live.seed, live.idOf(0));
});

it('A node that replaces a replica does not move to a master without replicas', async () => {
  await using live = await startCluster(6, { engine, replicas: 1 });
  const [old, lost] = [await replicaOf(live, 0), await replicaOf(live, 1)];
  await expectDone('del-node', live.seed, live.idOf(lost), '--yes');
  await live.call(0, 'CONFIG', 'SET', 'repl-diskless-sync-delay', 7);
  // Of two replicas, the one with the smaller ID moves.
  await until(async () => {
    await live.call(lost, 'CLUSTER', 'RESET', 'HARD');
    return String(await live.call(lost, 'CLUSTER', 'MYID')) < live.idOf(old);
  }, 'a small ID');
  await expectDone('replace-node', live.seed, live.idOf(old), live.addresses[lost] ?? '', '--yes');
  const id = String(await live.call(lost, 'CLUSTER', 'MYID'));
  expect(nodeById(await live.topology(), id)?.masterId).toBe(live.idOf(0));
  expect(String(await live.call(lost, 'CONFIG', 'GET', 'cluster-allow-replica-migration'))).toContain('yes');
});

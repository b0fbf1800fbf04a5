/** A restarted master or replica resumes replication with a partial sync. */

import { expect, it, onTestFinished } from 'vitest';
import { type RunningNode, startNode } from '../../../src/node/node.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { describeOn, type TestEngine } from '../../helpers/servers/engines.ts';
import { freePort, until } from '../../helpers/servers/servers.ts';
import {
  fieldOf,
  replicate,
  type Standalone,
  startForTest,
  startUndelayed,
} from '../../helpers/servers/standalone.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

/** A node with its own folder, which can be stopped with SHUTDOWN and restarted. */
async function restartableNode(...directives: string[]) {
  const dir = tempDir();
  const port = await freePort();
  let node: RunningNode | undefined;
  onTestFinished(() => node?.close());
  const argv = ['--dir', dir, '--port', String(port), '--save', '3600 1', '--repl-diskless-sync-delay', '0'];
  return {
    port,
    async start(...more: string[]): Promise<RawConnection> {
      // No PINGs during the test, because offsets are compared.
      const quiet = ['--repl-ping-replica-period', '1000', '--enable-debug-command', 'yes'];
      node = await startNode({ argv: [...argv, ...quiet, ...directives, ...more] });
      const client = await RawConnection.open(port);
      onTestFinished(() => client.close());
      return client;
    },
    async end(client: RawConnection): Promise<void> {
      const ended = node?.ended;
      await client.call('SHUTDOWN').catch(() => {});
      await ended;
    },
  };
}

const field = async (client: RawConnection, name: string): Promise<string> =>
  fieldOf(await client.text('INFO', 'everything'), name);

async function follower(engine: TestEngine, port: number): Promise<Standalone> {
  const replica = await startForTest(engine);
  await replicate(replica, { port });
  return replica;
}

describeOn(['redis-server', 'bundled'], (engine) => {
  it('a master continues with its replicas, and sends DEL for keys that expired meanwhile', async () => {
    const restartable = await restartableNode();
    let master = await restartable.start();
    const replica = await follower(engine, restartable.port);
    await master.text('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
    await master.pipeline(Array.from({ length: 500 }, (_, i) => ['SET', `key${i}`, `value ${i}`]));
    await master.pipeline(Array.from({ length: 20 }, (_, i) => ['SET', `short${i}`, 'x', 'PX', 1]));
    await master.call('WAIT', 1, 5000);
    const id = await field(master, 'master_replid');
    await restartable.end(master);
    await new Promise((resolve) => setTimeout(resolve, 5));
    master = await restartable.start();
    await replica.untilInfo('master_link_status', 'up');
    expect(await field(master, 'master_replid2')).toBe(id);
    expect(await field(master, 'sync_partial_ok')).toBe('1');
    expect(await field(master, 'sync_full')).toBe('0');
    expect(await field(master, 'rdb_last_load_keys_expired')).toBe('20');
    await master.text('SET', 'after', '1');
    await master.call('WAIT', 1, 5000);
    expect(await replica.client.call('DBSIZE')).toBe(501);
    expect(await replica.client.text('DEBUG', 'DIGEST')).toBe(await master.text('DEBUG', 'DIGEST'));
  });

  it('a replica continues from the position in its RDB file', async () => {
    const master = await startUndelayed(engine);
    const restartable = await restartableNode('--replicaof', `127.0.0.1 ${master.port}`);
    let replica = await restartable.start();
    const isUp = async (): Promise<boolean> => (await field(replica, 'master_link_status')) === 'up';
    await until(isUp, 'the link');
    await master.client.text('SELECT', 2);
    await master.client.text('SET', 'a', '1');
    await master.client.call('WAIT', 1, 5000);
    await restartable.end(replica);
    await master.client.text('SET', 'b', '2');
    replica = await restartable.start();
    await until(isUp, 'the link again');
    const digest = await master.client.text('DEBUG', 'DIGEST');
    await until(async () => String(await replica.call('DEBUG', 'DIGEST')) === digest, 'the same data');
    expect(await master.info('sync_partial_ok')).toBe('1');
    expect(await master.info('sync_full')).toBe('1');
  });

  it('a restarted master with a new replica can become its replica with a partial sync', async () => {
    const restartable = await restartableNode();
    let master = await restartable.start();
    const first = await follower(engine, restartable.port);
    await master.text('SET', 'a', '1');
    await master.call('WAIT', 1, 5000);
    await first.stop();
    await restartable.end(master);
    master = await restartable.start();
    const second = await follower(engine, restartable.port);
    await second.client.text('REPLICAOF', 'NO', 'ONE');
    await master.text('REPLICAOF', '127.0.0.1', second.port);
    await until(async () => (await field(master, 'master_link_status')) === 'up', 'the link back');
    expect(await second.info('sync_partial_ok')).toBe('1');
    expect(await second.info('sync_full')).toBe('0');
  });
});

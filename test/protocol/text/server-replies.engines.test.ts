import { describe, expect, it, onTestFinished } from 'vitest';
import { parseInfo } from '../../../src/protocol/text/info.ts';
import { hasTrait } from '../../../src/protocol/text/releases.ts';
import * as replies from '../../../src/protocol/text/server-replies.ts';
import { probeOf, versionIn } from '../../../src/transfer/readable/format.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { describeOn, serversAnd, titleOf } from '../../helpers/servers/engines.ts';
import { MixedCluster } from '../../helpers/servers/mixed-cluster.ts';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import { useStarted } from '../../helpers/servers/use-started.ts';

const unknownId = '0'.repeat(40);

/** The text of an error reply; "" for another reply. */
async function errorOf(
  connection: Pick<RawConnection, 'call'>,
  ...words: (string | number | Buffer)[]
): Promise<string> {
  const reply = await connection.call(...words);
  return reply instanceof Error ? reply.message : '';
}

// Provoke each error on the real servers.
describeOn(['bundled', ...serversAnd('redis-6', 'redis-8', 'valkey-8')], (engine) => {
  describe('in a cluster', () => {
    const cluster = useStarted(() => MixedCluster.start([engine, engine]));

    it('recognises errors of CLUSTER', async () => {
      const [master, replica] = [cluster().member(0), cluster().member(1)];
      await master.text('CLUSTER', 'ADDSLOTS', ...Array.from({ length: 16_384 }, (_, slot) => slot));
      await master.text('CLUSTER', 'SET-CONFIG-EPOCH', 1);
      expect(replies.hasEpoch(await errorOf(master, 'CLUSTER', 'SET-CONFIG-EPOCH', 2))).toBe(true);
      await until(async () => (await master.info('cluster_state')) === 'ok', 'the master to serve');
      await master.meet(replica);
      await cluster().untilJoined();
      await master.text('SET', 'key', 'value');
      const slot = await master.text('CLUSTER', 'KEYSLOT', 'key');
      const setOwner = ['CLUSTER', 'SETSLOT', slot, 'NODE', await replica.id()];
      expect(replies.holdsKeys(await errorOf(master, ...setOwner))).toBe(true);
      expect(replies.isUnknownNode(await errorOf(replica, 'CLUSTER', 'REPLICATE', unknownId))).toBe(true);
      await replica.text('CLUSTER', 'REPLICATE', await master.id());
      await until(async () => (await replica.infoLine('master_link_status')) === 'up', 'the replica');

      expect(replies.isNotMasterError(await errorOf(replica, 'CLUSTER', 'SETSLOT', slot, 'STABLE'))).toBe(
        true,
      );
      expect(replies.isOwnMaster(await errorOf(replica, 'CLUSTER', 'FORGET', await master.id()))).toBe(true);
      expect(replies.isMasterAlready(await errorOf(master, 'CLUSTER', 'FAILOVER'))).toBe(true);
      await until(
        async () => replies.isRedirection(await errorOf(replica, 'GET', 'key')),
        'the replica to redirect',
      );
      expect(replies.redirectionIn(await errorOf(replica, 'GET', 'key'))).toEqual({
        kind: 'MOVED',
        slot: Number(slot),
        host: '127.0.0.1',
        port: master.port,
      });
      expect(replies.hasNoSuchDatabase(await errorOf(master, 'SELECT', 5))).toBe(true);
    });
  });

  it('recognises errors of other commands, and the version', async () => {
    const { client, port, stop } = await startStandalone(engine);
    onTestFinished(() => stop());
    expect(replies.needsNoPassword(await errorOf(client, 'AUTH', 'password'))).toBe(true);
    const unknown = await errorOf(client, 'NOSUCHCOMMAND', 'secret');
    expect([replies.isUnknownCommand(unknown), replies.isUnknownName(unknown)]).toEqual([true, true]);
    expect(unknown.replace(replies.echoedArguments, '')).not.toContain('secret');
    expect(replies.isUnknownName(await errorOf(client, 'CONFIG', 'NOSUCHCOMMAND'))).toBe(false);
    expect(replies.isInvalidPsync(await errorOf(client, 'PSYNC', '?', 'offset', 'FAILOVER'))).toBe(true);
    expect(replies.isClusterDisabledError(await errorOf(client, 'CLUSTER', 'NODES'))).toBe(true);
    expect(replies.hasNoSuchDatabase(await errorOf(client, 'SELECT', 99))).toBe(true);
    expect(replies.hasNoConfigFile(await errorOf(client, 'CONFIG', 'REWRITE'))).toBe(true);

    await client.text('SET', 'key', 'value');
    expect(replies.isWrongType(await errorOf(client, 'LLEN', 'key'))).toBe(true);
    const payload = (await client.call('DUMP', 'key')) as Buffer;
    expect(replies.isBusyKeyError(await errorOf(client, 'RESTORE', 'key', 0, payload))).toBe(true);
    const probe = probeOf(versionIn(payload));
    const unreadable = await errorOf(client, 'RESTORE', 'other', 0, probe);
    expect([replies.isUnreadablePayload(unreadable), replies.isUnreadableVersion(unreadable)]).toEqual([
      true,
      false,
    ]);
    const damaged = Buffer.from(payload).fill(0, payload.length - 8);
    damaged[damaged.length - 1] = 1;
    expect(replies.isUnreadableVersion(await errorOf(client, 'RESTORE', 'other', 0, damaged))).toBe(true);

    const info = parseInfo(await client.text('INFO', 'server'));
    const { brand, major, minor } = replies.versionOf(info);
    const title = engine === 'bundled' ? 'Redis 7.2' : titleOf(engine);
    expect(`${brand} ${major}.${minor}`).toBe(title.toLowerCase());
    const sections = await client.call('INFO', 'stats', 'replication');
    expect(/\nrole:master/.test(String(sections))).toBe(hasTrait(replies.versionOf(info), 'info-sections'));

    await client.text('CONFIG', 'SET', 'maxmemory', 1);
    expect(replies.isOutOfMemory(await errorOf(client, 'SET', 'key', 'value'))).toBe(true);
    await client.text('CONFIG', 'SET', 'requirepass', 'password');
    using unauthenticated = await RawConnection.open(port);
    const anonymous = await errorOf(unauthenticated, 'GET', 'key');
    expect(replies.isAccessDenied(anonymous)).toBe(true);
    await client.text('AUTH', 'password');
    await client.text('ACL', 'SETUSER', 'reader', 'on', '>password', '+get');
    await client.text('AUTH', 'reader', 'password');
    expect(replies.lacksKeyPermission(await errorOf(client, 'GET', 'key'))).toBe(true);
    expect(replies.lacksKeyPermission(await errorOf(client, 'DBSIZE'))).toBe(false);
  });
});

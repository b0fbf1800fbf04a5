import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { shownEvent } from '../../../src/events/shown-events.ts';
import { check, defaultMoveOptions, delNode, type Finding, failover, fix } from '../../../src/index.ts';
import { backup } from '../../../src/operations/backup/run.ts';
import {
  type ClusterOptions,
  startCluster,
  type TestCluster,
  type TestNode,
} from '../../../src/testing/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf } from '../../helpers/programs/events-of.ts';
import { expectDone, expectOutput, trib } from '../../helpers/programs/run.ts';
import { byDefault, describeOn, on } from '../../helpers/servers/engines.ts';
import { until, untilShown } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';

const keys = Array.from({ length: 30 }, (_, index) => `k${index}`);

async function filled(
  options: ClusterOptions,
): Promise<{ cluster: TestCluster; master: TestNode; replica: TestNode; other: TestNode }> {
  const cluster = await startCluster({ config: { 'repl-diskless-sync-delay': '0' }, ...options });
  onTestFinished(() => cluster.stop());
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  for (const key of keys) await cluster.masterOf(key).call('SET', key, key);
  await cluster.ready();
  const [master, other] = cluster.masters as [TestNode, TestNode];
  return { cluster, master, other, replica: cluster.replicasOf(master)[0] as TestNode };
}

/** Without waiting: exit code 0 of a repair means that the keys are served. */
async function served({ nodes }: TestCluster): Promise<unknown[]> {
  const running = nodes.filter(({ isRunning }) => isRunning);
  return Promise.all(
    keys.map((key) => Promise.any(running.map((node) => node.call('GET', key))).catch(() => null)),
  );
}

async function killAll({ nodes }: TestCluster, victims: readonly TestNode[]): Promise<void> {
  for (const node of victims) await node.kill();
  for (const node of nodes.filter(({ isRunning }) => isRunning))
    await untilShown(() => node.call('CLUSTER', 'NODES'), new RegExp(`(,fail.*){${victims.length}}`, 's'));
}

async function untilFound(seeds: readonly TestNode[], text: string): Promise<Finding> {
  let found: Finding | undefined;
  await until(async () => {
    const findings = (await eventsOf(check({ seeds }))).flatMap((event) =>
      event.type === 'checked' ? event.findings : [],
    );
    found = findings.find(({ message }) => message.includes(text));
    return found !== undefined;
  }, `trib check to report "${text}"`);
  return found as Finding;
}

/** Keeps a replica from synchronizing. */
async function detach(replica: TestNode): Promise<void> {
  await replica.call('CONFIG', 'SET', 'masteruser', 'nobody');
  await replica.call('CONFIG', 'SET', 'masterauth', 'wrong');
  await replica.call('CLIENT', 'KILL', 'TYPE', 'master');
}

describeOn(byDefault('bundled', 'redis-server', 'valkey-9'), (engine) => {
  if (engine === 'bundled') simulated();

  it('the advised command replaces all masters by their replicas', async () => {
    const { cluster, replica } = await filled({ replicas: 1, ...on(engine) });
    await killAll(cluster, cluster.masters);
    const { stdout } = await trib(['check', replica.address]);
    expect(stdout.split('\n')[0]).toBe('The cluster is down: every node refuses clients.');
    await expectDone(...(/^ +trib (.*)$/m.exec(stdout)?.[1] ?? '').split(' '), '--yes');
    const late = await trib(['failover', replica.address, replica.address, '--takeover']);
    expect([late.code, late.stdout]).toEqual([0, expect.stringContaining('promoted already')]);
    expect(await served(cluster)).toEqual(keys);
  });

  it('fix takes back a master that lost its nodes.conf', async () => {
    const { cluster, master, other } = await filled(on(engine));
    await master.restart({ nodesConf: false });
    await untilFound([other, master], 'another ID');
    expect((await eventsOf(fix({ seeds: [other, master] }))).at(-1)).toMatchObject({ ok: true });
    expect(await served(cluster)).toEqual(keys);
  });

  it('fix promotes the replica of a master that returned empty, and del-node does not reset it', async () => {
    const { cluster, master, replica, other } = await filled({ replicas: 1, ...on(engine) });
    await detach(replica);
    await master.restart({ data: false });
    expect((await untilFound([other], 'has lost data')).remedies?.[0]?.command).toBe(
      `trib fix ${other.address}`,
    );
    const request = () => ({ nodeId: replica.id, drain: false, options: defaultMoveOptions });
    await expect(eventsOf(delNode({ seeds: [other], request }))).rejects.toThrow(
      `discards ${await replica.call('DBSIZE')} keys`,
    );
    await eventsOf(fix({ seeds: [other] }));
    expect(await served(cluster)).toEqual(keys);
  });

  it('check names a missing ACL user, a refused login and maxclients', async () => {
    const { master, other } = await filled(on(engine));
    await master.call('ACL', 'SETUSER', 'shop', 'on', '>secret');
    expect((await untilFound([other], 'ACL user shop: missing')).nodes).toHaveLength(2);
    await master.call('CONFIG', 'SET', 'requirepass', 'secret');
    const denied = await trib(['check', other.address]);
    expect([denied.code, denied.stdout]).toEqual([4, expect.stringContaining('refuses the login')]);
    await master.call('CONFIG', 'SET', 'requirepass', '');
    await master.call('CONFIG', 'SET', 'maxclients', 1);
    await expect(eventsOf(fix({ seeds: [other], withUnreachable: true }))).rejects.toThrow(
      'has reached maxclients',
    );
  });

  // The rest is trib's own logic.
  if (!byDefault('bundled').includes(engine)) return;

  it('backup of a master that has lost data needs --partial', async () => {
    const { master, replica, other } = await filled({ replicas: 1, ...on(engine) });
    const work = tempDir();
    await detach(replica);
    await master.restart({ data: false });
    await untilFound([other], 'has lost data');
    const options = { seeds: [other], dir: join(work, 'backup') };
    const message = expect.stringContaining('has lost data');
    await expect(eventsOf(backup(options))).rejects.toMatchObject({
      code: 'unsafe',
      message,
      hint: expect.stringContaining(`trib fix ${other.address}`),
    });
    expect(existsSync(options.dir)).toBe(false);
    const events = await eventsOf(backup({ ...options, partial: true }));
    expect(events.map(shownEvent)).toContainEqual({ type: 'note', severity: 'warning', message });
    expect(events.at(-1)).toMatchObject({ ok: true });
  });

  it('failover to a replica that lacks keys needs --allow-data-loss', async () => {
    const { cluster, master, replica } = await filled({ replicas: 1, ...on(engine) });
    await detach(replica);
    const tag = keys.find((key) => cluster.masterOf(key) === master);
    for (const key of keys) await master.call('SET', `{${tag}}${key}`, 1);
    const request = () => ({ replicaId: replica.id, way: 'force' }) as const;
    await expect(eventsOf(failover({ seeds: [master], request }))).rejects.toMatchObject({ code: 'unsafe' });
    const allowed = await trib([
      'failover',
      master.address,
      replica.address,
      '--takeover',
      '--allow-data-loss',
    ]);
    expectOutput(allowed, 0, `discards 30 keys that ${master.address} has`);
  });

  if (engine === 'bundled')
    it('fix stops after a failed promotion, and the shard keeps its keys', async () => {
      const { cluster, master, replica, other } = await filled({ replicas: 1 });
      await killAll(cluster, [master]);
      const options = { seeds: [other], withUnreachable: true };
      const savePlan = async () => void replica.failNext('CLUSTER FAILOVER', 'ERR not now');
      await expect(eventsOf(fix({ ...options, savePlan }))).rejects.toThrow('not now');
      await eventsOf(fix(options));
      expect(await served(cluster)).toEqual(keys);
    });
});

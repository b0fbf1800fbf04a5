import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { check, defaultMoveOptions, delNode, type Finding, failover, fix } from '../../src/index.ts';
import { backup } from '../../src/operations/backup/run.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { byDefault, describeOn, on, runsSlowTests } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { filled, keys, killAll, run, served } from './repairs.shared.ts';

async function untilFound(seeds: readonly TestNode[], text: string): Promise<Finding> {
  let found: Finding | undefined;
  await until(async () => {
    const findings = (await run(check({ seeds }))).flatMap((event) =>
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
  if (runsSlowTests(engine))
    it('the advised command replaces all masters by their replicas', async () => {
      const { cluster, replica } = await filled({ replicas: 1, ...on(engine) });
      await killAll(cluster, cluster.masters);
      const { stdout } = await trib(['check', replica.address]);
      expect(stdout.split('\n')[0]).toBe('The cluster is down: every node refuses clients.');
      const fixed = await trib([...(/^ +trib (.*)$/m.exec(stdout)?.[1] ?? '').split(' '), '--yes']);
      expect([fixed.code, fixed.stderr]).toEqual([0, '']);
      const late = await trib(['failover', replica.address, replica.address, '--takeover']);
      expect([late.code, late.stdout]).toEqual([0, expect.stringContaining('promoted already')]);
      expect(await served(cluster)).toEqual(keys);
    });

  it('fix takes back a master that lost its nodes.conf', async () => {
    const { cluster, master, other } = await filled(on(engine));
    await master.restart({ nodesConf: false });
    await untilFound([other, master], 'another ID');
    expect((await run(fix({ seeds: [other, master] }))).at(-1)).toMatchObject({ ok: true });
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
    await expect(run(delNode({ seeds: [other], request }))).rejects.toThrow(
      `discards ${await replica.call('DBSIZE')} keys`,
    );
    await run(fix({ seeds: [other] }));
    expect(await served(cluster)).toEqual(keys);
  });

  it('backup of a master that has lost data needs --partial', async () => {
    const { master, replica, other } = await filled({ replicas: 1, ...on(engine) });
    const work = mkdtempSync(join(tmpdir(), 'trib-lost-'));
    onTestFinished(() => rmSync(work, { recursive: true, force: true }));
    await detach(replica);
    await master.restart({ data: false });
    await untilFound([other], 'has lost data');
    const options = { seeds: [other], dir: join(work, 'backup') };
    const message = expect.stringContaining('has lost data');
    await expect(run(backup(options))).rejects.toMatchObject({
      code: 'unsafe',
      message,
      hint: expect.stringContaining(`trib fix ${other.address}`),
    });
    expect(existsSync(options.dir)).toBe(false);
    const events = await run(backup({ ...options, partial: true }));
    expect(events).toContainEqual({ type: 'note', severity: 'warning', message });
    expect(events.at(-1)).toMatchObject({ ok: true });
  });

  it('failover to a replica that lacks keys needs --allow-data-loss', async () => {
    const { cluster, master, replica } = await filled({ replicas: 1, ...on(engine) });
    await detach(replica);
    const tag = keys.find((key) => cluster.masterOf(key) === master);
    for (const key of keys) await master.call('SET', `{${tag}}${key}`, 1);
    const request = () => ({ replicaId: replica.id, way: 'force' }) as const;
    await expect(run(failover({ seeds: [master], request }))).rejects.toMatchObject({ code: 'unsafe' });
    const allowed = await trib([
      'failover',
      master.address,
      replica.address,
      '--takeover',
      '--allow-data-loss',
    ]);
    expect([allowed.code, allowed.stdout]).toEqual([
      0,
      expect.stringContaining(`discards 30 keys that ${master.address} has`),
    ]);
  });

  if (runsSlowTests(engine))
    it('check names a missing ACL user, a refused login and maxclients', async () => {
      const { master, other } = await filled(on(engine));
      await master.call('ACL', 'SETUSER', 'shop', 'on', '>secret');
      expect((await untilFound([other], 'ACL user shop: missing')).nodes).toHaveLength(2);
      await master.call('CONFIG', 'SET', 'requirepass', 'secret');
      const denied = await trib(['check', other.address]);
      expect([denied.code, denied.stdout]).toEqual([4, expect.stringContaining('refuses the login')]);
      await master.call('CONFIG', 'SET', 'requirepass', '');
      await master.call('CONFIG', 'SET', 'maxclients', 1);
      await expect(run(fix({ seeds: [other], withUnreachable: true }))).rejects.toThrow(
        'has reached maxclients',
      );
    });
});

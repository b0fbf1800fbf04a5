/** Users and settings that were made at run time outlast an upgrade by fresh servers, and their restart. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from 'ioredis';
import { expect, it } from 'vitest';
import { expectDone, expectFailure, trib } from '../../helpers/programs/run.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { MixedCluster } from '../../helpers/servers/mixed-cluster.ts';
import { onAll, valuesOf } from './settings.shared.ts';

for (const [from, to] of [
  ['redis-server', 'redis-8.8'],
  ['valkey-8', 'valkey-9'],
] as const)
  it.concurrent(
    `An application keeps working while ${to} replaces ${from}`,
    needs(from, to),
    async ({ onTestFinished }) => {
      const timeout = ['--cluster-node-timeout', '2000'];
      await using old = await MixedCluster.start([from, from, from], timeout);
      await using fresh = await MixedCluster.start([to, to, to]);
      const restart = () =>
        Promise.all(fresh.members.map((member) => member.stop().then(() => member.start())));
      for (const member of fresh.members) {
        member.configFile = join(member.dir, 'redis.conf');
        writeFileSync(member.configFile, '');
      }
      await Promise.all([restart(), old.join(0, 1)]);
      await old.member(2).text('CLUSTER', 'REPLICATE', await old.member(0).id());
      await onAll(old.members, ...'ACL SETUSER app on >sesame ~* +@all -@dangerous +info'.split(' '));
      await onAll(old.members, ...'CONFIG SET appendonly yes maxmemory 100mb'.split(' '));
      const at = (cluster: MixedCluster, index: number): string => `127.0.0.1:${cluster.member(index).port}`;
      const idle = await trib(['replace-node', at(old, 1), at(old, 1), at(fresh, 1), '--dry-run']);
      expect([idle.code, idle.stderr]).toEqual([5, expect.stringContaining('sees no application')]);
      const seeds = [at(old, 1)];
      const app = new Cluster(seeds, { redisOptions: { username: 'app', password: 'sesame' } });
      onTestFinished(() => app.disconnect());
      let [count, isOver] = [0, false];
      const working = (async () => {
        for (; !isOver; count++) await Promise.all([app.incr('b'), app.incr('a'), sleep(20)]);
      })().catch(String);
      await app.get('b');

      const refused = await trib(['replace-node', at(old, 1), at(old, 1), at(fresh, 1), '--yes']);
      expectFailure(refused, 5, /logged in as app.*--copy-setup/s);
      expect(refused.stdout).toContain('appendonly no instead of yes');
      await fresh.member(0).text(...'ACL SETUSER app on >outdated ~* +@all'.split(' '));
      const outdated = await trib(['replace-node', at(old, 1), at(old, 0), at(fresh, 0), '--yes']);
      expect(outdated.stderr).toMatch(/lacks the login .* logged in as app/);
      expect(outdated.stdout).not.toContain('acl sync');
      // The new replica must get the user although the old one lacks it.
      await onAll([fresh.member(0), old.member(2)], 'ACL', 'DELUSER', 'app');
      for (const index of [2, 0, 1]) {
        const nodes = [at(old, 1), at(old, index), at(fresh, index)];
        await expectDone('replace-node', ...nodes, '--copy-setup', '--yes');
        // After it has asked a removed node for the slots, ioredis reconnects only to these.
        seeds.push(at(fresh, index));
      }
      isOver = true;
      expect(await working).toBeUndefined();
      app.disconnect();

      const seed = at(fresh, 0);
      await fresh.member(2).text('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
      expect(await expectDone('set-timeout', seed, '2000', '--dry-run')).toContain(
        `no-failover yes on ${at(fresh, 2)}.`,
      );
      const savingCommands = [
        [],
        ['config', 'set', seed, 'appendonly', 'yes', '--rewrite'],
        ['acl', 'sync', seed, '--from', seed, '--rewrite'],
        ['set-timeout', seed, '2000'],
        ['sync', '--from', seed, '--release'],
      ];
      for (const words of savingCommands) {
        // A rewrite after a cutover saves its lock.
        if (words[0] === 'sync')
          await onAll(fresh.members, 'CONFIG', 'SET', 'min-replicas-to-write', '1000000');
        if (words[0] === 'config' || words[0] === 'sync') {
          await expectDone('config', 'set', seed, 'appendonly', 'no', '--rewrite', '--yes');
          for (const { dir } of fresh.members) rmSync(join(dir, 'appendonlydir'), { recursive: true });
          await onAll(fresh.members, 'CONFIG', 'SET', 'rdb-key-save-delay', '400000');
        }
        if (words[0] === 'sync') await onAll(fresh.members, 'CONFIG', 'SET', 'appendonly', 'yes');
        // The main file has the line of the user, so a rewrite cannot repeat it.
        if (words.length > 0)
          expect(await expectDone(...words, '--yes')).not.toContain('does not start again');
        await restart();
        expect(await onAll([fresh.member(0), fresh.member(1)], 'DBSIZE')).toEqual(['1', '1']);
        expect(await valuesOf(fresh.members, 'min-replicas-to-write')).toEqual(['0']);
        expect(await valuesOf(fresh.members, 'maxmemory')).toEqual(['104857600']);
        expect(new Set(await onAll(fresh.members, 'ACL', 'USERS'))).toEqual(new Set(['app,default']));
      }
      for (const command of ['config', 'acl']) await expectDone(command, 'diff', seed);
      await fresh.untilAgreed();
      expect([await fresh.member(0).text('GET', 'b'), await fresh.member(1).text('GET', 'a')]).toEqual([
        `${count}`,
        `${count}`,
      ]);
    },
  );

it(
  'A new password leaves the commands alone, and new rules are named',
  needs('redis-server', 'redis-8.8'),
  async () => {
    await using cluster = await MixedCluster.start(['redis-server', 'redis-8.8']);
    await cluster.join(0);
    const seed = `127.0.0.1:${cluster.member(0).port}`;
    await onAll(cluster.members, ...'ACL SETUSER app on >one ~* &* +@read +@write -@dangerous'.split(' '));
    await expectDone('acl', 'diff', seed);
    await cluster.member(0).text('ACL', 'SETUSER', 'app', '>two');
    expect(await expectDone('acl', 'sync', seed, '--from', seed, '--yes')).not.toMatch(/gains|loses/);
    expect(await cluster.member(1).text('ACL', 'DRYRUN', 'app', 'arget', 'k', 1)).toBe('OK');
    await cluster.member(0).text('ACL', 'SETUSER', 'app', '-set');
    expect(await expectDone('acl', 'sync', seed, '--from', seed, '--dry-run')).toMatch(
      /loses .*arget.* set\b.*gains .*trimslots/,
    );
  },
);

it(
  'The same rules are no difference between Redis 6.2 and 7.0',
  needs('redis-6.2', 'redis-server'),
  async () => {
    await using cluster = await MixedCluster.start(['redis-6.2', 'redis-server']);
    await cluster.member(0).meet(cluster.member(1));
    await cluster.untilJoined();
    const diff = async () => (await trib(['acl', 'diff', `127.0.0.1:${cluster.member(0).port}`])).code;
    await onAll(cluster.members, ...'ACL SETUSER app on ~* &* +@all -@dangerous +info'.split(' '));
    expect(await diff()).toBe(0);
    await cluster.member(1).text('ACL', 'SETUSER', 'app', '+keys');
    expect(await diff()).toBe(1);
    const seed = `127.0.0.1:${cluster.member(0).port}`;
    await cluster.member(1).text('ACL', 'DELUSER', 'app');
    const plan = await expectDone('acl', 'sync', seed, '--from', seed, '--dry-run');
    expect([plan.includes('cluster|slots'), plan.includes('script|load')]).toEqual([true, false]);
    expect((await trib(['config', 'diff', seed])).stdout).not.toContain('databases');
  },
);

for (const way of ['command', 'plan'])
  it(
    `A repeated ${way} with --copy-setup saves what a killed run has copied`,
    needs('redis-server'),
    async () => {
      await using old = await MixedCluster.start(['redis-server'], ['--maxmemory', '100mb']);
      await using fresh = await MixedCluster.start(['redis-server']);
      const node = fresh.member(0);
      node.configFile = join(node.dir, 'redis.conf');
      writeFileSync(node.configFile, '');
      await Promise.all([node.stop().then(() => node.start()), old.join(0)]);
      const addresses = [node, old.member(0)].map(({ port }) => `127.0.0.1:${port}`);
      const [command, plan] = [['add-node', ...addresses, '--copy-setup'], join(node.dir, 'plan.json')];
      await old.member(0).text('ACL', 'SETUSER', 'app');
      await expectDone(...command, '--dry-run', '--plan', plan);
      await node.text('CONFIG', 'SET', 'maxmemory', '100mb');
      // Only the plan knows that this user is not from a file.
      await (way === 'plan'
        ? node.text('ACL', 'SETUSER', 'app')
        : old.member(0).text('ACL', 'DELUSER', 'app'));
      await expectDone(...(way === 'plan' ? ['apply', plan, '--yes'] : command));
      expect(readFileSync(node.configFile, 'utf8')).toContain('maxmemory 100mb');
    },
  );

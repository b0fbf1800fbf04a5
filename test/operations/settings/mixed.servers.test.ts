/** Settings and users on servers of different versions, with their files. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { aclDiff, aclSync, configDiff, configSet } from '../../../src/index.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { MixedCluster } from '../../helpers/servers/mixed-cluster.ts';
import { ended, loginWith, onAll, savePlan, valuesOf } from './settings.shared.ts';

for (const engines of [
  ['redis-6.2', 'redis-6.2', 'redis-6'],
  ['redis-8.8', 'redis-7.2'],
  ['valkey-9', 'redis-server'],
] as const)
  describe(engines.join(' with '), needs(...engines), () => {
    let cluster: MixedCluster;
    let seeds: string;
    const fileOf = (index: number, name = ''): string => join(cluster.member(index).dir, 'etc', name);
    beforeAll(async () => {
      cluster = await MixedCluster.start(engines);
      for (const [index, member] of cluster.members.entries()) {
        await member.stop();
        mkdirSync(fileOf(index));
        member.configFile = fileOf(index, 'redis.conf');
        writeFileSync(fileOf(index, 'users.acl'), 'user default on nopass ~* &* +@all\n');
        writeFileSync(member.configFile, index === 0 ? `aclfile ${fileOf(0, 'users.acl')}\n` : '');
        await member.start();
      }
      await cluster.join(0);
      seeds = `127.0.0.1:${cluster.member(0).port}`;
    });
    afterAll(() => cluster.stop());

    it('keeps users and settings over a restart, and knows rules in other words', async () => {
      // Redis 6.2 rewords these rules with commands that 6.0 lacks.
      const source = cluster.member(engines.length === 3 ? 2 : 0);
      await onAll(
        [source],
        ...'ACL SETUSER app on >sesame ~a* +@read +get -keys +@hash +config|get'.split(' '),
      );
      const synced = await ended(aclSync({ seeds, from: await source.id(), rewrite: true }));
      expect([synced.code, synced.text.trim()]).toEqual([
        0,
        engines.length === 3 ? expect.stringContaining('geosearchstore') : '',
      ]);
      await ended(configSet({ seeds, name: 'hash-max-listpack-entries', value: '99', rewrite: true }));
      for (const member of cluster.members) await member.stop().then(() => member.start());
      expect(await valuesOf(cluster.members, 'hash-max-ziplist-entries')).toEqual(['99']);
      expect(await cluster.member(0).text('ACL', 'LIST')).toContain('~a*');
      expect((await ended(aclDiff({ seeds }))).events[0]).toMatchObject({ differences: [], unknown: [] });
      expect((await ended(configDiff({ seeds }))).all).not.toMatch(/slave|ziplist|file/);
    });

    if (engines.length === 3)
      it('leaves every user as it was if an older server refuses a rule', async () => {
        await cluster.member(0).call('ACL', 'SETUSER', 'app', '>other', 'resetchannels');
        const before = await ended(aclDiff({ seeds }));
        expect((await ended(aclSync({ seeds, from: seeds }))).code).toBe(1);
        expect((await ended(aclDiff({ seeds }))).events[0]).toEqual(before.events[0]);
      });

    it('fails if a file cannot be written', async () => {
      renameSync(fileOf(1), `${fileOf(1)}.away`);
      const ran = await ended(configSet({ seeds, name: 'hz', value: '12', rewrite: true }));
      renameSync(`${fileOf(1)}.away`, fileOf(1));
      expect([ran.code, ran.text]).toEqual([1, expect.stringContaining('refused CONFIG REWRITE')]);
      expect(await valuesOf(cluster.members, 'hz')).toEqual(['12']);
    });

    it('restores and saves a password that ACL rules have set', async () => {
      await onAll(cluster.members, 'ACL', 'SETUSER', 'default', '>old');
      const last = cluster.members.toSorted((a, b) => a.port - b.port).slice(-1);
      const change = () =>
        configSet({ seeds, name: 'requirepass', value: 'new', rewrite: true, savePlan, ...loginWith('old') });
      expect(
        (await ended(change(), () => onAll(last, 'ACL', 'SETUSER', 'default', '-config', '+config|get')))
          .code,
      ).toBe(1);
      expect(new Set(await onAll(cluster.members, 'AUTH', 'old'))).toEqual(new Set(['OK']));
      await onAll(last, 'ACL', 'SETUSER', 'default', '+@all');
      expect((await ended(change())).code).toBe(0);
      await cluster.member(0).call('ACL', 'LOAD');
      expect(new Set(await onAll(cluster.members, 'AUTH', 'new'))).toEqual(new Set(['OK']));
    });

    it('warns that a configuration file may have a replication password that it removes', async () => {
      await cluster.member(0).call('ACL', 'SETUSER', 'default', '>former');
      const from = await cluster.member(1).id();
      const { text } = await ended(aclSync({ seeds, from, dryRun: true, ...loginWith('new') }));
      expect(text).toContain('set masterauth with --rewrite');
      await onAll(cluster.members, 'CONFIG', 'SET', 'masterauth', 'unsaved');
      expect((await ended(aclSync({ seeds, from, rewrite: true, ...loginWith('new') }))).code).toBe(0);
      const [, file = ''] = /config_file:(.*)/.exec(await cluster.member(0).text('INFO', 'server')) ?? [];
      expect(readFileSync(file, 'utf8')).toContain('unsaved');
    });
  });

import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { startAlone, textAt } from '../../helpers/servers/clusters.ts';
import { until } from '../../helpers/servers/servers.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';
import {
  clusterData,
  copyOf,
  digest,
  dir,
  expectDone,
  nodeCount,
  ports,
  released,
  rewrite,
  startKept,
  useSetUp,
} from './data.shared.ts';

/** Ports in the plans for an empty node and a standalone server outside the cluster. */
const [newNode, outside] = [15_406, 15_410];

useSetUp();

describe('files from version 0.1.0', () => {
  it('up starts a kept cluster with its data and functions; its plans and topology files still apply', async () => {
    await startKept(copyOf('0.1.0-7ac29d1/keep-cluster'));
    expect(await digest(...ports.slice(0, 3))).toBe(clusterData);
    expect(await textAt(ports[0] ?? 0, 'FCALL', 'f', 0, 'hello')).toBe('hello');
    const plans = copyOf('0.1.0-7ac29d1/plans');
    await using beside = await startAlone(1, {
      engine: 'bundled',
      processes: true,
      directives: [['appendonly', 'yes']],
    });
    await using single = await startStandalone('bundled');
    for (const plan of readdirSync(plans)) {
      const file = join(plans, plan);
      const text = readFileSync(file, 'utf8');
      const idOfNewNode = new RegExp(`"id": "(\\w+)",\\s*"address": \\{[^}]*"port": ${newNode}\\b`).exec(
        text,
      )?.[1];
      const fitting = text
        .replaceAll(idOfNewNode ?? '(none)', beside.idOf(0))
        .replaceAll(String(newNode), String(beside.ports[0]))
        .replaceAll(String(outside), String(single.port));
      writeFileSync(file, fitting);
      await expectDone(['apply', file, '--dry-run']);
    }
    const files = copyOf('0.1.0-7ac29d1/topology');
    await expectDone(['diff', join(files, 'topology.yaml')]);
    expect((await trib(['diff', join(files, 'topology-weights.yaml')])).code).toBe(1);
  });

  it('resume finishes a reshard that was killed', async () => {
    const copy = copyOf('0.1.0-7ac29d1/interrupted');
    const state = { XDG_STATE_HOME: join(dir, 'state') };
    cpSync(join(copy, 'state-trib'), join(dir, 'state', 'trib'), { recursive: true });
    const seed = `127.0.0.1:${ports[0]}`;
    await startKept(join(copy, 'cluster'), state);
    const checked = await trib(['check', seed], { env: state });
    expect([checked.code, checked.stdout.includes('8338')]).toEqual([1, true]);
    await expectDone(['resume', seed, '--yes'], state);
    await expectDone(['check', seed], state);
    expect(await digest(...ports.slice(0, 3))).toBe(clusterData);
  });
});

describe('files from commit bbbe43d', () => {
  it('sync reads its state; the backup, the plans and the topology file still fit', async () => {
    const [target = '', source = ''] = [0, nodeCount].map((index) => `127.0.0.1:${ports[index]}`);
    // At once, before another test takes one of the ports.
    await Promise.all(['source', 'target'].map((name) => startKept(copyOf(`0.2.0-bbbe43d/${name}`))));
    const files = copyOf('0.2.0-bbbe43d/plans');
    for (const plan of readdirSync(files)) await expectDone(['apply', join(files, plan), '--dry-run']);
    cpSync(join(released, '0.2.0-bbbe43d/exported.yaml'), join(dir, 'exported.yaml'));
    rewrite(join(dir, 'exported.yaml'));
    await expectDone(['diff', join(dir, 'exported.yaml')]);
    const state = ['--state-dir', copyOf('0.2.0-bbbe43d/sync-state'), '--allow-data-loss'];
    const sync = ['sync', target, '--from', source, '--once', '--yes', ...state];
    // The state has no fingerprints, and the target has restarted. The hint is that for a known sync.
    expectFailure(await trib(sync), 5, /delete 1 key:\n +- gone\nData: .*\nNext: .*do not sync again/);
    await expectDone([...sync, '--replace-target']);
    await expectDone(['verify', target, '--from', join(released, '0.2.0-bbbe43d/backup')]);
  });
});

describe('files from commit 12a10d6', () => {
  it('sync continues with its fingerprints; the profiles, the backup and the plans still work', async () => {
    const env = { XDG_CONFIG_HOME: copyOf('0.2.0-12a10d6/config') };
    const output = async (...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await trib(words, { env });
      expect(code, stderr).toBe(0);
      return stdout;
    };
    await Promise.all(['source', 'target'].map((name) => startKept(copyOf(`0.2.0-12a10d6/${name}`), env)));
    await output(
      'sync',
      '@target',
      '--from',
      '@source',
      '--once',
      '--yes',
      '--state-dir',
      copyOf('0.2.0-12a10d6/sync-state'),
    );
    await output('verify', '@target', '--from', join(released, '0.2.0-12a10d6/backup'));
    const plans = copyOf('0.2.0-12a10d6/plans');
    for (const plan of readdirSync(plans)) await output('apply', join(plans, plan), '--yes');
    expect((await output('keys', '@target')).trim().split('\n').sort()).toEqual([
      'fields',
      'later',
      'old:1',
      'plain',
    ]);
    expect(await textAt(ports[1] ?? 0, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0\b/);
    expect(
      (await output('call', '@target', 'config', 'get', 'maxmemory-samples')).match(/^7$/gm),
    ).toHaveLength(3);
  });
});

describe('files from commit 2688258', () => {
  const upTo = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index + 1));
  const ask = (index: number, ...words: string[]): Promise<string> => textAt(ports[index] ?? 0, ...words);

  function clientAt(index: number): Cluster {
    const client = new Cluster([{ host: '127.0.0.1', port: ports[index] ?? 0 }]);
    onTestFinished(() => client.disconnect());
    return client;
  }

  it('up serves the keys and sync continues; the profiles, the topology file, the backup and the plans work', async () => {
    const copy = copyOf('0.3.0-2688258');
    const env = { XDG_CONFIG_HOME: join(copy, 'config') };
    const output = async (...words: string[]): Promise<string> => {
      const { code, stdout, stderr } = await trib(words, { env });
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    };
    const expectKeys = async (profile: string, ...keys: string[]): Promise<void> =>
      expect((await output('keys', profile)).trim().split('\n').sort()).toEqual(
        [...keys, 'fields', 'plain'].sort(),
      );
    const old = upTo(30).map((number) => `old:${number}`);

    await Promise.all(['source', 'target'].map((name) => startKept(join(copy, name), env)));
    await expectKeys('@source', ...old, 'later');
    await expectKeys('@target', ...old, 'gone');
    for (const client of [0, nodeCount].map(clientAt)) {
      expect(await client.get('plain')).toBe('value');
      expect(await client.call('HPEXPIRETIME', 'fields', 'FIELDS', 1, 'a')).toEqual([4_102_444_800_000]);
    }
    for (const profile of ['@source', '@target']) await output('check', profile);
    await output('diff', join(copy, 'exported.yaml'));

    const state = ['--state-dir', join(copy, 'sync-state')];
    const sync = ['sync', '@target', '--from', '@source', '--once', '--yes', ...state];
    const synced = await trib(sync, { env });
    // The source has restarted, so sync may take the deleted key for a lost one.
    if (synced.code !== 0) {
      expectFailure(synced, 5, /\bgone\b/);
      await output(...sync, '--allow-data-loss');
    }
    await expectKeys('@target', ...old, 'later');
    await output('verify', '@target', '--from', join(released, '0.3.0-2688258/backup'));

    for (const plan of ['config-set.json', 'delete-keys.json', 'reshard.json'])
      await output('apply', join(copy, 'plans', plan), '--yes');
    await expectKeys('@target', 'old:1', 'later');
    for (const index of [0, 1, 2])
      expect(await ask(index, 'CONFIG', 'GET', 'maxmemory-samples')).toBe('maxmemory-samples,7');
    expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-99 /);
  });

  it('a plan adds a replica with the users and settings of its master', async () => {
    const copy = copyOf('0.3.0-2688258');
    const env = { XDG_CONFIG_HOME: join(copy, 'config') };
    const flags = ['--port', String(ports[3]), '--cluster-enabled', 'yes', '--dir', join(copy, 'new-node')];
    const node = startTrib(['node', ...flags]);
    onTestFinished(async () => {
      node.signal('SIGKILL');
      await node.ended;
    });
    await startKept(join(copy, 'target'), env);
    await until(async () => (await ask(3, 'PING').catch(String)) === 'PONG', 'the new node');
    for (const index of [0, 1, 2]) await ask(index, 'ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@read');
    const { code, stderr } = await trib(['apply', join(copy, 'plans/add-node-copy-setup.json'), '--yes'], {
      env,
    });
    expect(code, stderr).toBe(0);
    expect(await ask(3, 'CLUSTER', 'NODES')).toContain(`myself,slave ${await ask(2, 'CLUSTER', 'MYID')}`);
    expect(await ask(3, 'ACL', 'USERS')).toBe('app,default');
    expect(await ask(3, 'CONFIG', 'GET', 'appendonly')).toBe('appendonly,yes');
  });

  it('resume finishes a reshard that was killed while both masters had keys of a slot', async () => {
    const copy = copyOf('0.3.0-2688258/interrupted');
    const env = { XDG_STATE_HOME: join(copy, 'state') };
    const seed = `127.0.0.1:${ports[0]}`;
    await startKept(join(copy, 'cluster'), env);
    const checked = await trib(['check', seed], { env });
    expect([checked.code, checked.stdout]).toEqual([1, expect.stringMatching(/\b2724\b/)]);
    await expectDone(['resume', seed, '--yes'], env);
    expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-3999 /);
    const client = clientAt(0);
    for (const [prefix, numbers] of Object.entries({ key: upTo(200), '{key:4}': upTo(100) }))
      expect(await Promise.all(numbers.map((number) => client.get(`${prefix}:${number}`)))).toEqual(numbers);
  });
});

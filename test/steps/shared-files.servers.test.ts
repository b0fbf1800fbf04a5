import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { trib } from '../helpers/programs/run.ts';
import { needs } from '../helpers/servers/engines.ts';
import { startServers, untilShown } from '../helpers/servers/servers.ts';

async function outputOf(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await trib(words);
  expect(code, stdout + stderr).toBe(0);
  return stdout + stderr;
}

// Redis 6 lets a running server change its folder.
it.each(['runs', 'is dead'])(
  'A node leaves the RDB file of a node that %s',
  needs('redis-6.2'),
  async (state) => {
    await using servers = await startServers(Array(5).fill('redis-6.2'), {
      nodeTimeoutMs: 2000,
      directives: [['save', '3600 1']],
    });
    const [seed = '', , , owner = '', guest = ''] = servers.addresses;
    using ofOwner = await RawConnection.open(servers.nodes[3]?.port ?? 0);
    using ofGuest = await RawConnection.open(servers.nodes[4]?.port ?? 0);
    await ofGuest.call('CONFIG', 'SET', 'dir', servers.dirOf(3));
    expect(await outputOf('create', ...servers.addresses.slice(0, 3), '--yes')).not.toContain('RDB');
    expect(await outputOf('add-node', owner, seed)).not.toContain('RDB');
    expect((await outputOf('add-node', guest, seed)).match(/write the same RDB file/g)).toHaveLength(1);
    expect(await outputOf('check', seed)).toContain('write the same RDB file');
    for (const command of [['check'], ['watch', '--once']])
      expect(await outputOf(...command, seed, '--separate-volumes')).not.toContain('RDB');
    await ofOwner.call('SAVE');
    const read = () => readFileSync(join(servers.dirOf(3), 'dump.rdb'));
    const saved = read();
    if (state === 'is dead') {
      await servers.kill(3);
      await untilShown(() => ofGuest.text('CLUSTER', 'NODES'), ',fail ');
    }
    expect(await outputOf('del-node', seed, guest, '--yes')).toMatch(new RegExp(`was not emptied.*${owner}`));
    await servers.restart(4, 'redis-6.2');
    expect(read()).toEqual(saved);
  },
);

it.each(['yes', 'no'])(
  'A replaced master leaves the file of its successor, with appendonly %s',
  needs('redis-6.2'),
  async (appendonly) => {
    await using servers = await startServers(Array(4).fill('redis-6.2'), {
      nodeTimeoutMs: 5000,
      directives: [['save', '3600 1']],
    });
    const [seed = '', , old = '', successor = ''] = servers.addresses;
    using ofOld = await RawConnection.open(servers.nodes[2]?.port ?? 0);
    using ofSuccessor = await RawConnection.open(servers.nodes[3]?.port ?? 0);
    await ofSuccessor.call('CONFIG', 'SET', 'dir', servers.dirOf(2));
    await outputOf('create', ...servers.addresses.slice(0, 3), '--yes', '--wait');
    for (const node of [ofOld, ofSuccessor]) await node.call('CONFIG', 'SET', 'appendonly', appendonly);
    await ofOld.call('SET', '{a}key', 'kept-value');
    const output = await outputOf('replace-node', seed, old, successor, '--yes');
    const file = join(servers.dirOf(2), appendonly === 'yes' ? 'appendonly.aof' : 'dump.rdb');
    expect(readFileSync(file, 'latin1')).toContain('kept-value');
    expect(output).toMatch(new RegExp(`was not emptied.*${successor}`));
  },
);

it(
  'A plan is refused if it would empty a shared file, or copy two shards through it',
  needs('redis-6.2'),
  async () => {
    await using servers = await startServers(Array(8).fill('redis-6.2'), {
      nodeTimeoutMs: 2000,
      directives: [['save', '3600 1']],
    });
    const at = (index: number): string => servers.addresses[index] ?? '';
    const call = async (index: number, ...words: string[]): Promise<void> => {
      using connection = await RawConnection.open(servers.nodes[index]?.port ?? 0);
      await connection.call(...words);
    };
    const expectRefused = async (reason: string, ...words: string[]) => {
      const { code, stderr } = await trib([...words, '--dry-run']);
      expect.soft({ code, stderr }).toEqual({ code: 5, stderr: expect.stringContaining(reason) });
      expect.soft(stderr).toContain('add --separate-volumes.');
      expect.soft(await outputOf(...words, '--dry-run', '--separate-volumes')).not.toContain(reason);
    };
    await outputOf('create', at(0), at(1), at(2), '--yes', '--wait');
    for (const [index, key] of ['b', 'c', 'a'].entries()) {
      await call(index, 'SET', key, '1');
      await call(index, 'CONFIG', 'SET', 'appendonly', 'yes');
    }
    await call(7, 'CONFIG', 'SET', 'dir', servers.dirOf(0));
    await call(7, 'CONFIG', 'SET', 'appendonly', 'no');
    await expectRefused('would overwrite the append only file', 'add-node', at(7), at(0), '--copy-setup');
    await outputOf('add-node', at(7), at(0));
    await expectRefused('would overwrite the append only file', 'config', 'set', at(0), 'appendonly', 'yes');
    // The master would restart from its append only file.
    await outputOf('scale', at(0), '--add', `${at(6)},${at(7)}`, '--replicas=1', '--dry-run');
    await call(6, 'CONFIG', 'SET', 'dir', servers.dirOf(0));
    await call(6, 'CONFIG', 'SET', 'appendonly', 'yes');
    await expectRefused(
      'would overwrite the append only file',
      'add-node',
      at(6),
      at(0),
      '--replica',
      '--master-id',
      at(7),
    );
    expect(await trib(['--cluster', 'add-node', at(6), at(0), '--cluster-slave'])).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('add --separate-volumes'),
    });
    for (const words of [
      ['--cluster', 'add-node', at(6), at(0), '--cluster-slave'],
      ['add-node', at(6), at(0), '--replica'],
    ]) {
      const { error } = JSON.parse((await trib([...words, '--json'])).stdout);
      expect.soft(error.next).toMatchObject([{ alternative: true, givesUpData: true }]);
      expect.soft(error.next[0].command).not.toContain('--yes');
    }
    await expectRefused('would overwrite the append only file', 'replace-node', at(0), at(1), at(6));
    await call(0, 'CONFIG', 'SET', 'appendonly', 'no');
    await expectRefused(
      'can empty the RDB file',
      'scale',
      at(0),
      '--add',
      `${at(6)},${at(7)}`,
      '--replicas=1',
    );
    for (const index of [3, 4, 5]) {
      await call(index, 'CONFIG', 'SET', 'dir', servers.dirOf(3));
      await call(index, 'CONFIG', 'SET', 'cluster-migration-barrier', '9');
      await outputOf('add-node', at(index), at(0), '--replica', '--master-id', at(0));
    }
    await expectRefused('can get the wrong keys', 'replicate', at(0), '--spread');
    expect(await outputOf('check', at(0))).not.toContain('--spread');
  },
);

it.each([
  { folders: 'one folder', isShared: true },
  { folders: 'their own folders', isShared: false },
])(
  'A durable move to two new masters in $folders rewrites only a file of their own',
  needs('redis-6.2'),
  async ({ isShared }) => {
    await using servers = await startServers(Array(5).fill('redis-6.2'), { nodeTimeoutMs: 5000 });
    const [seed = '', , , first = '', second = ''] = servers.addresses;
    using ofSeed = await RawConnection.open(servers.nodes[0]?.port ?? 0);
    using ofFirst = await RawConnection.open(servers.nodes[3]?.port ?? 0);
    using ofSecond = await RawConnection.open(servers.nodes[4]?.port ?? 0);
    if (isShared) await ofSecond.call('CONFIG', 'SET', 'dir', servers.dirOf(3));
    for (const node of [ofFirst, ofSecond]) {
      await node.call('CONFIG', 'SET', 'appendfsync', 'no');
      await node.call('CONFIG', 'SET', 'appendonly', 'yes');
    }
    await outputOf('create', ...servers.addresses.slice(0, 3), '--yes', '--wait');
    // The seed refuses the keys that belong to the other masters.
    for (let index = 0; index < 300; index++) await ofSeed.call('SET', `key${index}`, '1').catch(() => {});
    const output = await outputOf('scale', seed, '--add', `${first},${second}`, '--durable', '--yes');
    const stats = await Promise.all([ofFirst, ofSecond].map((node) => node.text('INFO', 'commandstats')));
    expect(stats.join().includes('cmdstat_bgrewriteaof')).toBe(!isShared);
    expect(output.includes('its append only file is also that of')).toBe(isShared);
  },
);

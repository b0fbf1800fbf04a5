import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { create } from '../../src/operations/create/run.ts';
import { compareCopies, copiesOn } from '../helpers/data/copies.ts';
import { loadNewDataset } from '../helpers/data/dataset.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { type Servers, startServers } from '../helpers/servers/servers.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';

const seed = 20_251_127;
const keyCount = 5000;
const driftMs = 2000;

async function bundledCluster(count: number, replicas: number): Promise<Servers> {
  const servers = await startServers(Array(count).fill('bundled'), { nodeTimeoutMs: 2000 });
  const nodes = servers.nodes.map(({ port }) => ({ host: '127.0.0.1', port }));
  for await (const event of create({ nodes, replicas, waitServing: true }))
    if (event.type === 'finished' && !event.ok) throw new Error('the cluster is not healthy');
  return servers;
}

/** Ports of the masters. */
async function masterPorts(seedAddress: string): Promise<number[]> {
  const shown = JSON.parse((await trib(['info', seedAddress, '--json'])).stdout);
  return shown.masters.map(({ port }: { port: number }) => port);
}

describe('bundled nodes', () => {
  const dir = useTempDir();
  let source: Servers;
  let target: Servers;
  beforeAll(async () => {
    [source, target] = await Promise.all([bundledCluster(6, 1), bundledCluster(4, 0)]);
    await loadNewDataset(source.nodes[0]?.port ?? 0, keyCount, seed);
  });
  afterAll(async () => {
    await Promise.all([source?.stop(), target?.stop()]);
  });

  it('restore a backup from replicas into a cluster with other shards', async () => {
    const [from = '', to = ''] = [source.addresses[0], target.addresses[0]];
    await expectDone('backup', from, dir('b'));
    const { files } = JSON.parse(readFileSync(dir('b', 'backup.json'), 'utf8'));
    expect(files).toHaveLength(3);
    for (const { master, savedFrom } of files) expect(savedFrom.id).not.toBe(master.id);
    const restored = await trib(['restore', dir('b'), to, '--yes', '--json']);
    expect(JSON.parse(restored.stdout)).toMatchObject({ ok: true, keys: { written: keyCount, already: 0 } });
    expect(
      compareCopies(await copiesOn(await masterPorts(from)), await copiesOn(await masterPorts(to))),
    ).toEqual([]);
    expect((await trib(['call', to, 'flushall'])).code).toBe(0);
  });

  it.each<[string, string[]]>([
    ['with --copy', ['--copy']],
    ['without --copy', []],
  ])('import keys %s', async (_, more) => {
    const to = target.addresses[0] ?? '';
    await using outside = await startStandalone('bundled');
    for (let key = 0; key < 2000; key++)
      await outside.client.text(
        'SET',
        `key:${key}`,
        `value ${key}`,
        ...(key % 3 === 0 ? ['EX', '5000'] : []),
      );
    const expected = await copiesOn([outside.port]);
    const imported = await trib([
      'import',
      to,
      '--from',
      `127.0.0.1:${outside.port}`,
      ...more,
      '--yes',
      '--json',
    ]);
    expect(JSON.parse(imported.stdout)).toMatchObject({ ok: true, keys: { written: 2000 } });
    expect(compareCopies(expected, await copiesOn(await masterPorts(to)), driftMs)).toEqual([]);
    expect(await outside.client.text('DBSIZE')).toBe(more.length > 0 ? '2000' : '0');
    expect((await trib(['call', to, 'flushall'])).code).toBe(0);
  });
});

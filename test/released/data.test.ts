import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { freePorts } from '../../src/core/ports.ts';
import { systemRandom } from '../../src/core/random.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { type Ran, run, trib } from '../helpers/programs/run.ts';
import { startAlone, startCluster } from '../helpers/servers/clusters.ts';
import { describeOn, needs } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';

// Version 0.1.0 wrote these files with ports from 15400, commit df28756 with ports from 15500 (15520 and 35520 for
// Sentinel), commit bbbe43d from 15600 and 15610, and bus ports 10000 above.
// The tests open copies with free ports instead.
const released = join(import.meta.dirname, '../fixtures/released');
const nodeCount = 6;
/** Ports in the plans for an empty node and a standalone server outside the cluster. */
const [newNode, outside] = [15_406, 15_410];

/** Output of digest.mjs for the data of the kept cluster, and for database 3 of the standalone server. */
const clusterData = [
  '39 keys (hash 4, list 4, set 4, stream 2, string 22, zset 3) functions released:03e7530e',
  'sha256 f0fb1abe48ee05c1cf9a19626e907927b11609fc2e38982f341f547978084cf4',
].join(' ');
const databaseThree = [
  '2 keys (list 1, string 1) functions released:03e7530e',
  'sha256 76e4e0679233f3c467204cb9b0f6e174a9e04945849cb47445318328966bfa17',
].join(' ');

let dir: string;
let ports: number[];
beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'trib-released-'));
  ports = await freePorts(nodeCount + 3, systemRandom);
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

function onFreePorts(text: string): string {
  return text.replaceAll(/\b([123])5(40|50|52|60|61)([0-5])\b/g, (_, kind, series, index) =>
    String(
      (ports[Number(index) + (kind === '3' ? 2 : 0) + (series === '60' ? nodeCount : 0)] ?? 0) +
        (kind === '2' ? 10_000 : 0),
    ),
  );
}

/** Copies a fixture and replaces the ports in its files. */
function copyOf(name: string): string {
  const copy = join(dir, name);
  cpSync(join(released, name), copy, { recursive: true });
  for (const file of readdirSync(copy, { recursive: true, encoding: 'utf8' }))
    if (/\.(json|conf|yaml)$/.test(file)) rewrite(join(copy, file));
  return copy;
}

function rewrite(file: string): void {
  writeFileSync(file, onFreePorts(readFileSync(file, 'utf8')));
}

/** Renames the folders of a kept cluster's nodes to their new ports. */
function clusterIn(copy: string): string {
  // In two steps, because a free port may be the old port of another node.
  const names = readdirSync(copy);
  for (const name of names) renameSync(join(copy, name), join(copy, `${name}.old`));
  for (const name of names) renameSync(join(copy, `${name}.old`), join(copy, onFreePorts(name)));
  return copy;
}

async function expectDone(words: readonly string[], env: Record<string, string> = {}): Promise<Ran> {
  const ran = await trib(words, { env });
  expect([words[0], ran.code, ran.stderr]).toEqual([words[0], 0, '']);
  return ran;
}

async function digest(...words: (string | number)[]): Promise<string> {
  const script = join(import.meta.dirname, 'digest.mjs');
  return (await run(process.execPath, [script, ...words.map(String)])).stdout.trim();
}

describe('files from version 0.1.0', () => {
  it('up starts a kept cluster with its data and functions; its plans and topology files still apply', async () => {
    const cluster = clusterIn(copyOf('keep-cluster'));
    await expectDone(['up', '--dir', cluster, '--keep', '--detach']);
    try {
      expect(await digest(...ports.slice(0, 3))).toBe(clusterData);
      const connection = await RawConnection.open(ports[0] ?? 0);
      expect(await connection.text('FCALL', 'f', 0, 'hello')).toBe('hello');
      connection.close();
      const plans = copyOf('plans');
      const beside = await startAlone(1, { engine: 'bundled' });
      const single = await startStandalone('bundled');
      try {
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
      } finally {
        await beside.stop();
        await single.stop();
      }
      const files = copyOf('topology');
      await expectDone(['diff', join(files, 'topology.yaml')]);
      expect((await trib(['diff', join(files, 'topology-weights.yaml')])).code).toBe(1);
    } finally {
      await expectDone(['down', '--dir', cluster]);
    }
  });

  it('resume finishes a reshard that was killed', needs('time'), async () => {
    const copy = copyOf('interrupted');
    const cluster = clusterIn(join(copy, 'cluster'));
    const state = { XDG_STATE_HOME: join(dir, 'state') };
    cpSync(join(copy, 'state-trib'), join(dir, 'state', 'trib'), { recursive: true });
    const seed = `127.0.0.1:${ports[0]}`;
    await expectDone(['up', '--dir', cluster, '--keep', '--detach'], state);
    try {
      const checked = await trib(['check', seed], { env: state });
      expect([checked.code, checked.stdout.includes('8338')]).toEqual([1, true]);
      await expectDone(['resume', seed, '--yes'], state);
      await expectDone(['check', seed], state);
      expect(await digest(...ports.slice(0, 3))).toBe(clusterData);
    } finally {
      await expectDone(['down', '--dir', cluster], state);
    }
  });

  for (const engine of ['bundled', 'redis-server'] as const)
    it(`${engine} loads an RDB file with several databases`, needs(engine), async () => {
      cpSync(join(released, 'dump.rdb'), join(dir, 'dump.rdb'));
      const server = await startStandalone(engine, ['--dir', dir]);
      try {
        expect(await digest(server.port)).toBe(clusterData);
        expect(await digest('--db', 3, server.port)).toBe(databaseThree);
      } finally {
        await server.stop();
      }
    });

  describeOn(['bundled', 'redis-server'], (engine) => {
    it('restore loads a backup', async () => {
      const live = await startCluster(3, { engine });
      try {
        await expectDone(['restore', join(released, 'backup'), live.addresses[0] ?? '', '--yes']);
        expect(await digest(...live.ports)).toBe(clusterData);
      } finally {
        await live.stop();
      }
    });
  });
});

describe('files from commit df28756', () => {
  async function expectFourKeys(port = 0): Promise<void> {
    const client = new Cluster([{ host: '127.0.0.1', port }]);
    try {
      expect(await client.get('plain')).toBe('value');
      expect(await client.hgetall('fields')).toEqual({ a: '1', b: '2' });
      expect(await client.call('HPEXPIRETIME', 'fields', 'FIELDS', 2, 'a', 'b')).toEqual([
        4_102_444_800_000, -1,
      ]);
      expect(await client.call('VSIM', 'vectors', 'ELE', 'east')).toEqual(['east', 'north']);
      expect(await client.xlen('log')).toBe(1);
    } finally {
      client.disconnect();
    }
  }

  it('up starts a kept cluster with its data; its plans still apply', async () => {
    const cluster = clusterIn(copyOf('df28756/keep-cluster'));
    await expectDone(['up', '--dir', cluster, '--keep', '--detach']);
    try {
      await expectFourKeys(ports[0]);
      const plans = copyOf('df28756/plans');
      for (const plan of ['drain.json', 'reshard.json'])
        await expectDone(['apply', join(plans, plan), '--dry-run']);
    } finally {
      await expectDone(['down', '--dir', cluster]);
    }
  });

  it('up starts a kept master with its Sentinels', async () => {
    const group = clusterIn(copyOf('df28756/keep-sentinel'));
    await expectDone(['up', '--dir', group, '--keep', '--detach']);
    const clients = ports
      .slice(2, 5)
      .map((port) => new Redis({ name: 'mymaster', sentinels: [{ host: '127.0.0.1', port }] }));
    try {
      for (const client of clients) expect(await client.get('plain')).toBe('value');
    } finally {
      for (const client of clients) client.disconnect();
      await expectDone(['down', '--dir', group]);
    }
  });

  it('restore loads a backup', async () => {
    const live = await startCluster(3, { engine: 'bundled' });
    try {
      await expectDone(['restore', join(released, 'df28756/backup'), live.addresses[0] ?? '', '--yes']);
      await expectFourKeys(live.ports[0]);
    } finally {
      await live.stop();
    }
  });
});

describe('files from commit bbbe43d', needs('time'), () => {
  it('sync reads its state; the backup, the plans and the topology file still fit', async () => {
    const clusters = ['source', 'target'].map((name) => clusterIn(copyOf(`bbbe43d/${name}`)));
    const [target = '', source = ''] = [0, nodeCount].map((index) => `127.0.0.1:${ports[index]}`);
    try {
      // At once, before another test takes one of the ports.
      await Promise.all(
        clusters.map((cluster) => expectDone(['up', '--dir', cluster, '--keep', '--detach'])),
      );
      const files = copyOf('bbbe43d/plans');
      for (const plan of readdirSync(files)) await expectDone(['apply', join(files, plan), '--dry-run']);
      cpSync(join(released, 'bbbe43d/exported.yaml'), join(dir, 'exported.yaml'));
      rewrite(join(dir, 'exported.yaml'));
      await expectDone(['diff', join(dir, 'exported.yaml')]);
      const state = ['--state-dir', copyOf('bbbe43d/sync-state'), '--allow-data-loss'];
      const sync = ['sync', target, '--from', source, '--once', '--yes', ...state];
      // The state has no fingerprints, and the target has restarted. The hint is that for a known sync.
      expect(await trib(sync)).toMatchObject({
        code: 5,
        stderr: expect.stringMatching(/delete 1 key:\n +- gone\n.*do not sync again/),
      });
      await expectDone([...sync, '--replace-target']);
      await expectDone(['verify', target, '--from', join(released, 'bbbe43d/backup')]);
    } finally {
      for (const cluster of clusters) await trib(['down', '--dir', cluster]);
    }
  });
});

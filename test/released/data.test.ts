import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { describe, expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { trib } from '../helpers/programs/run.ts';
import { startAlone, startCluster } from '../helpers/servers/clusters.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';
import {
  clusterData,
  clusterIn,
  copyOf,
  digest,
  expectDone,
  ports,
  released,
  useSetUp,
} from './data.shared.ts';

/** Ports in the plans for an empty node and a standalone server outside the cluster. */
const [newNode, outside] = [15_406, 15_410];

useSetUp();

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

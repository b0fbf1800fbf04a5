import { readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { expectDone, expectFailure, trib } from '../../helpers/programs/run.ts';
import { textAt } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { dir, parent, useSetUp } from '../../operations/up/folder.shared.ts';
import { expectServing, interrupt, isGone, type UpData, upDetached } from './local-cluster.shared.ts';

useSetUp();

describe('trib up --detach', () => {
  it('starts redis-server as well', needs('redis-server'), async () => {
    const { processes } = await upDetached('--engine', 'redis-server');
    expect(processes).toHaveLength(6);
    for (const { port } of processes) await expectServing(port);
  });
});

describe('trib up --keep', () => {
  /** Writes through any node, or reads what was written. */
  async function eachKey(port: number, command: (key: string) => string[]): Promise<string[]> {
    const owners = await ownerPorts(port);
    const replies: string[] = [];
    for (let n = 0; n < 100; n++) {
      replies.push(await textAt(owners[keySlot(`key:${n}`)] ?? 0, ...command(`key:${n}`)));
    }
    return replies;
  }

  it('keeps the data over trib down and kill -9; trib up restarts the nodes, and trib down --purge deletes all', async () => {
    const { processes } = await upDetached('--keep', '--node-timeout', '1500');
    const [first = { pid: 0, port: 0 }] = processes;
    await eachKey(first.port, (key) => ['SET', key, `value of ${key}`]);
    const expectKept = async (): Promise<void> => {
      const values = await eachKey(first.port, (key) => ['GET', key]);
      expect(values).toEqual(values.map((_, n) => `value of key:${n}`));
    };

    const down = await trib(['down', '--dir', dir]);
    expect(down.stdout).toBe(`Stopped 6 nodes; the data is kept. To restart them: trib up --dir ${dir}\n`);
    expect(processes.every(({ pid }) => isGone(pid))).toBe(true);
    const again = await expectDone('up', '--dir', dir, '--detach');
    expect(again).toContain(`>>> Restarting the 6 nodes (bundled) in ${dir}`);
    await expectKept();

    const { processes: now } = JSON.parse((await trib(['status', '--dir', dir, '--json'])).stdout) as UpData;
    expect(now.map(({ port }) => port)).toEqual(processes.map(({ port }) => port));
    const victim = now[0]?.pid ?? 0;
    process.kill(victim, 'SIGKILL');
    await until(() => isGone(victim), 'the end of the node');
    expect((await upAgain()).filter(({ pid }) => now.some((one) => one.pid === pid))).toHaveLength(5);
    for (const { port } of processes) await expectServing(port);
    await expectKept();

    const purged = await trib(['down', '--dir', dir, '--purge']);
    expect(purged.stdout).toContain('Stopped 6 nodes; the cluster in');
    expect(readdirSync(parent)).toEqual([]);
  });

  it('A node that cannot be restarted loses no data', async () => {
    const { processes } = await upDetached('--keep', '--replicas', '0');
    const [first = { pid: 0, port: 0 }] = processes;
    await eachKey(first.port, (key) => ['SET', key, `value of ${key}`]);
    await trib(['down', '--dir', dir]);
    const server = createServer((socket) => socket.destroy()).listen(first.port, '127.0.0.1');
    try {
      const refused = await trib(['up', '--dir', dir, '--detach']);
      expectFailure(refused, 1, `The node on port ${first.port} ended at its start`);
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
    await upAgain();
    expect(await eachKey(first.port, (key) => ['GET', key])).toContain('value of key:99');
  });

  async function upAgain(): Promise<UpData['processes']> {
    const stdout = await expectDone('up', '--dir', dir, '--detach', '--json');
    return (JSON.parse(stdout) as UpData).processes;
  }
});

describe('trib up in the foreground', () => {
  it('A signal during the creation with redis-server leaves nothing behind', needs('redis-server'), () =>
    interrupt('redis-server'),
  );
});

import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startIdOf } from '../../../src/core/platform.ts';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { trib, tribScript } from '../../helpers/programs/run.ts';
import { until } from '../../helpers/servers/servers.ts';
import {
  dir,
  expectServing,
  interrupt,
  parent,
  type UpData,
  upDetached,
  useSetUp,
} from './local-cluster.shared.ts';

useSetUp();

const isGone = (pid: number): boolean => startIdOf(pid) === undefined;

describe('trib up --detach', () => {
  it('starts a cluster that serves on every node, appears in trib status and is gone after trib down', async () => {
    const { addresses, processes } = await upDetached();
    expect(addresses).toHaveLength(6);
    for (const { port } of processes) await expectServing(port);

    const status = await trib(['status', '--dir', dir]);
    expect(status.stdout).toContain('[OK] All 6 nodes are running');
    expect(status.code).toBe(0);

    const again = await trib(['up', '--dir', dir, '--detach']);
    expect(again.stderr).toContain('A cluster is already running from');
    expect(again.code).toBe(1);

    const down = await trib(['down', '--dir', dir]);
    expect(down.stdout).toContain('Stopped 6 nodes; the cluster in');
    expect(processes.every(({ pid }) => isGone(pid))).toBe(true);
    expect(readdirSync(parent)).toEqual([]);
  });

  it('status reports a killed node, and down cleans up after it', async () => {
    const { processes } = await upDetached('--replicas', '0');
    const [first] = processes;
    if (first === undefined) throw new Error('no processes');
    process.kill(first.pid, 'SIGKILL');
    await until(() => isGone(first.pid), 'the end of the node');
    const status = await trib(['status', '--dir', dir]);
    expect(status.stdout).toContain(
      `[ERR] The node on port ${first.port} (process ${first.pid}) is not running.`,
    );
    expect(status.code).toBe(1);
    const down = await trib(['down', '--dir', dir]);
    expect(down.stdout).toContain('Stopped 2 nodes (1 of 3 had already exited)');
    expect(readdirSync(parent)).toEqual([]);
  });

  it("down keeps the user's folder and files", async () => {
    mkdirSync(dir);
    writeFileSync(join(dir, 'notes.txt'), 'mine');
    await upDetached('--replicas', '0');
    await trib(['down', '--dir', dir]);
    expect(readdirSync(dir)).toEqual(['notes.txt']);
  });
});

describe('trib up --keep', () => {
  /** Writes through any node, or reads what was written. */
  async function eachKey(port: number, command: (key: string) => string[]): Promise<string[]> {
    const owners = await ownerPorts(port);
    const replies: string[] = [];
    for (let n = 0; n < 100; n++) {
      const connection = await RawConnection.open(owners[keySlot(`key:${n}`)] ?? 0);
      replies.push(await connection.text(...command(`key:${n}`)));
      connection.close();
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
    const again = await trib(['up', '--dir', dir, '--detach']);
    expect([again.code, again.stderr]).toEqual([0, '']);
    expect(again.stdout).toContain(`>>> Restarting the 6 nodes (bundled) in ${dir}`);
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
  }, 60_000);

  it('A node that cannot be restarted loses no data', async () => {
    const { processes } = await upDetached('--keep', '--replicas', '0');
    const [first = { pid: 0, port: 0 }] = processes;
    await eachKey(first.port, (key) => ['SET', key, `value of ${key}`]);
    await trib(['down', '--dir', dir]);
    const server = createServer((socket) => socket.destroy()).listen(first.port, '127.0.0.1');
    try {
      const refused = await trib(['up', '--dir', dir, '--detach']);
      expect(refused.code).toBe(1);
      expect(refused.stderr).toContain(`The node on port ${first.port} ended at its start`);
    } finally {
      await new Promise((resolve) => server.close(resolve));
    }
    await upAgain();
    expect(await eachKey(first.port, (key) => ['GET', key])).toContain('value of key:99');
  }, 60_000);

  async function upAgain(): Promise<UpData['processes']> {
    const ran = await trib(['up', '--dir', dir, '--detach', '--json']);
    expect([ran.code, ran.stderr]).toEqual([0, '']);
    return (JSON.parse(ran.stdout) as UpData).processes;
  }
});

describe('trib up in the foreground', () => {
  it('reports a node that ends, and stops the cluster on SIGINT with exit code 130', async () => {
    const child = spawn(process.execPath, [tribScript, 'up', '--port', '0', '--dir', dir], { stdio: 'pipe' });
    let [stdout, stderr] = ['', ''];
    child.stdout.on('data', (chunk) => {
      stdout += chunk;
    });
    child.stderr.on('data', (chunk) => {
      stderr += chunk;
    });
    const exitCode = new Promise<number | null>((resolve) => child.once('close', resolve));
    await until(() => stdout.includes('To stop:    Ctrl-C'), 'the cluster');
    const { processes } = JSON.parse((await trib(['status', '--dir', dir, '--json'])).stdout) as UpData;
    const [first] = processes;
    if (first === undefined) throw new Error('no processes');
    process.kill(first.pid, 'SIGKILL');
    await until(
      () => stderr.includes(`The node on port ${first.port} has exited (SIGKILL).`),
      'word of the end',
    );
    child.kill('SIGINT');
    expect(await exitCode).toBe(130);
    expect(processes.every(({ pid }) => isGone(pid))).toBe(true);
    expect(readdirSync(parent)).toEqual([]);
  });

  it('A signal during the creation leaves nothing behind', () => interrupt('bundled'));
});

describe('Invalid input', () => {
  it('An occupied port is reported, and nothing is left behind', async () => {
    const [port = 0] = await freePorts(1, systemRandom);
    const server = createServer().listen(port + 1, '127.0.0.1');
    try {
      const ran = await trib(['up', '--port', String(port), '--dir', dir, '--detach']);
      expect(ran.stderr).toContain(`The port ${port + 1} on 127.0.0.1 is taken`);
      expect(ran.code).toBe(1);
      expect(readdirSync(parent)).toEqual([]);
    } finally {
      server.close();
    }
  });

  it.each([
    [['up', '--masters', '2'], 2],
    [['up', '--engine', 'memcached'], 2],
    [['up', '--port', '65000'], 2],
  ])('%j exits with %i', async (args, code) => {
    const ran = await trib([...args, '--dir', dir]);
    expect(ran.code).toBe(code);
    expect(ran.stderr).not.toContain('    at ');
    expect(existsSync(dir)).toBe(false);
  });

  it('--keep without a folder is refused, since the default folder is temporary', async () => {
    const ran = await trib(['up', '--keep', '--port', '0']);
    expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining('--dir')]);
  });

  it('down and status report that there is no cluster', async () => {
    for (const command of ['down', 'status']) {
      const ran = await trib([command, '--dir', dir]);
      expect(ran.stderr).toContain(`No cluster was started from ${dir}`);
      expect(ran.code).toBe(1);
    }
  });
});

import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { freePorts, isPortFree, portsFrom } from '../../src/core/ports.ts';
import { systemRandom } from '../../src/core/random.ts';
import { startNode } from '../../src/index.ts';
import {
  isRunning,
  killProcesses,
  type NodeProcess,
  prepareNodeProcess,
  provenByPort,
  stopProcesses,
  waitUntilReady,
} from '../../src/local/process.ts';
import { startNodes } from '../../src/local/start.ts';
import { defaultDir, ensureDir, readState, writeState } from '../../src/local/state.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';
import { listen } from '../helpers/fakes/listen.ts';
import { freePort, until } from '../helpers/servers/servers.ts';
import { startNodeProcess } from '../helpers/servers/start-process.ts';

const dir = useTempDir();

describe('ports', () => {
  it('are free, as are their bus ports', async () => {
    const ports = await freePorts(6, systemRandom);
    expect(new Set(ports).size).toBe(6);
    for (const port of ports) expect(await isPortFree(port)).toBe(true);
  });

  it('are named in the error if they or their bus ports are taken', async () => {
    const port = await freePort();
    const onPort = await listen(undefined, port);
    await expect(portsFrom(port, 2)).rejects.toThrow(`The port ${port} on 127.0.0.1 is taken`);
    await onPort.stop();
    const onBusPort = await listen(undefined, port + 10000);
    await expect(portsFrom(port, 2)).rejects.toThrow(`The bus port ${port + 10000} on 127.0.0.1 is taken`);
    await onBusPort.stop();
    expect((await portsFrom(port, 1))[0]).toBe(port);
  });

  it('are rejected if their bus ports would exceed 65535', async () => {
    await expect(portsFrom(60000, 6)).rejects.toMatchObject({ code: 'usage' });
  });
});

describe('processes', () => {
  const sleeper = [process.execPath, '-e', 'process.on("SIGTERM", () => {}); setInterval(() => {}, 1000)'];

  it('are identified by pid and start time, and killed if they ignore SIGTERM', async () => {
    const node = startNodeProcess(sleeper, dir());
    expect(isRunning(node)).toBe(true);
    expect(isRunning({ pid: node.pid, startId: 'another' })).toBe(false);
    await stopProcesses([node], systemClock, 50);
    expect(isRunning(node)).toBe(false);
  });

  it.each([
    ['killed', killProcesses],
    ['stopped', stopProcesses],
  ])('take their children along when they are %s', async (_, end) => {
    const fork = 'child_process.spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"])';
    // Newer releases of Node.js print the result of -p only when the process ends.
    const script = `${sleeper[2]}; console.log(String(${fork}.pid))`;
    const node = startNodeProcess([process.execPath, '-e', script], dir());
    const childPid = () => Number(readFileSync(join(dir(), 'node.log'), 'utf8'));
    await until(() => childPid() > 0, 'the child');
    const child = { pid: childPid(), startId: '' };
    expect([isRunning(node), isRunning(child)]).toEqual([true, true]);
    await end([node], systemClock, 0);
    await until(() => !isRunning(child), 'the end of the child');
  });

  it('are not stopped if the pid belongs to another process', async () => {
    const node = startNodeProcess(sleeper, dir());
    await stopProcesses([{ pid: node.pid, startId: 'another' }], systemClock, 0);
    expect(isRunning(node)).toBe(true);
    await stopProcesses([node], systemClock, 0);
  });

  it('run the node only after the caller has saved them', async () => {
    const node = prepareNodeProcess([process.execPath, '-e', 'fs.writeFileSync("ran", "")'], dir());
    expect(isRunning(node)).toBe(true);
    await stopProcesses([node], systemClock);
    expect(readdirSync(dir())).toEqual(['node.log']);
    const allowed = prepareNodeProcess([process.execPath, '-e', 'fs.writeFileSync("ran", "")'], dir());
    allowed.run();
    await until(() => allowed.ended() !== undefined, 'the node to end');
    expect(readdirSync(dir())).toContain('ran');
  });

  it('that end at their start are reported with their last log lines', async () => {
    const node = startNodeProcess(
      [process.execPath, '-e', 'console.log("no luck today"); process.exit(3)'],
      dir(),
    );
    const port = await freePort();
    await expect(waitUntilReady(node, port, dir(), systemClock)).rejects.toThrow(
      `The node on port ${port} ended at its start (exit 3): no luck today`,
    );
  });
});

describe('the folder of a node', () => {
  it('is never an existing one, which stays unchanged', async () => {
    const port = await freePort();
    mkdirSync(dir(String(port)));
    const request = {
      engine: 'bundled',
      count: 1,
      firstPort: port,
      dir: dir(),
      nodeTimeoutMs: 5000,
      directives: [],
    } as const;
    await expect(startNodes(request, systemClock, systemRandom)).rejects.toThrow('already exists');
    expect(readdirSync(dir())).toEqual([String(port)]);
  });
});

describe('the state of a local cluster', () => {
  const state = {
    version: 1,
    engine: 'bundled',
    startedAtMs: 1,
    ownsDir: false,
    nodes: [{ pid: 2, startId: '3', port: 7000, dir: '7000' }],
  } as const;

  it('is read as it was written, and undefined without a file', () => {
    expect(readState(dir())).toBeUndefined();
    writeState(dir(), state);
    expect(readState(dir())).toEqual(state);
    expect(readdirSync(dir())).toEqual(['cluster.json']);
  });

  it.each([
    '',
    '{}',
    '{"version":1,"engine":"bundled","ownsDir":true,"nodes":[{"pid":1,"startId":"","port":1,"dir":"1"}]}',
    '{"version":1,"engine":"bundled","ownsDir":true,"nodes":[{"pid":5,"startId":"","port":1,"dir":"../x"}]}',
  ])('is rejected if damaged: %s', (text) => {
    writeFileSync(dir('cluster.json'), text);
    expect(() => readState(dir())).toThrow('was not written by trib up');
  });

  it('is not among the temporary files, unless an earlier version has put it there', () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, dir());
    vi.stubEnv('TRIB_DIR', '');
    vi.stubEnv('XDG_STATE_HOME', dir('state'));
    expect(dirname(defaultDir())).toBe(dir('state', 'trib'));
    const earlier = dir(`trib-${process.getuid?.() ?? process.env['USERNAME'] ?? 'user'}`);
    ensureDir(earlier);
    writeFileSync(join(earlier, 'cluster.json'), '{}');
    expect(defaultDir()).toBe(earlier);
  });

  it('makes its folder once', () => {
    const made = dir('a', 'b');
    expect(ensureDir(made)).toBe(true);
    expect(ensureDir(made)).toBe(false);
    expect(existsSync(made)).toBe(true);
  });
});

it('A process without a start ID counts as a node only if it serves the port', async () => {
  const node = await startNode({ anyPort: true });
  onTestFinished(() => node.close());
  const on = (pid: number, port: number) =>
    provenByPort<NodeProcess & { port: number }>({ pid, startId: '', port }, systemClock);
  expect((await on(process.pid, node.port))?.isProven?.()).toBe(true);
  expect(await on(process.ppid, node.port)).toBeUndefined();
  expect(await on(process.pid, await freePort())).toBeUndefined();
});

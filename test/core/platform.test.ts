import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import {
  isInForeground,
  linkFile,
  type System,
  startIdOf,
  stillRuns,
  syncFolder,
  thisSystem,
} from '../../src/core/platform.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';

const dir = useTempDir();

function failing(code: string, status?: number): () => never {
  return () => {
    throw Object.assign(new Error(code), { code, status });
  };
}

/** `ps` of macOS, which prints start times with spaces. */
const mac: System = { ...thisSystem, platform: 'darwin', ps: () => 'Sat Dec 19 22:36:17 2026' };
const macWithoutProcess: System = { ...mac, ps: failing('', 1) };
const windows: System = { ...thisSystem, platform: 'win32', ps: failing('ENOENT') };

/** A pid that no process has. */
async function unusedPid(): Promise<number> {
  const child = spawn(process.execPath, ['--version']);
  await once(child, 'exit');
  return child.pid ?? 0;
}

describe('start times of processes', () => {
  it('are one word on every system', () => {
    expect(startIdOf(process.pid)).toMatch(/^\d+$/);
    expect(startIdOf(process.pid, mac)).toBe('SatDec192236172026');
  });

  it.each([
    ['this system', thisSystem],
    ['macOS', mac],
    ['Windows', windows],
  ])('identify a process that runs on %s', (_, system) => {
    const startId = startIdOf(process.pid, system) ?? 'none';
    expect(stillRuns(process.pid, startId, system)).toBe(true);
  });

  it('tell that a process has ended, with and without ps', async () => {
    const pid = await unusedPid();
    for (const system of [thisSystem, macWithoutProcess, windows])
      expect(stillRuns(pid, '', system), system.platform).toBe(false);
  });

  it('tell a process from an earlier one with its pid', () => {
    for (const system of [thisSystem, mac]) expect(stillRuns(process.pid, 'earlier', system)).toBe(false);
  });
});

it('isInForeground compares process groups, which Windows lacks', () => {
  expect(isInForeground({ ...mac, ps: () => '4711 4711' })).toBe(true);
  expect(isInForeground({ ...mac, ps: () => '4711 815' })).toBe(false);
  expect(isInForeground(windows)).toBe(true);
});

describe('syncFolder', () => {
  it('ignores that a system cannot sync folders', () => {
    for (const system of [thisSystem, windows, { ...thisSystem, fsync: failing('EINVAL') }])
      expect(() => syncFolder(dir(), system)).not.toThrow();
  });

  it('reports a failure of the disk', () => {
    expect(() => syncFolder(dir(), { ...thisSystem, fsync: failing('EIO') })).toThrow('EIO');
  });
});

describe('linkFile', () => {
  it.each([
    ['with hard links', thisSystem],
    ['without hard links', { ...thisSystem, link: failing('EPERM') }],
  ])('creates a name only once, %s', (_, system) => {
    const [one, two, lock] = ['one', 'two', 'lock'].map((name) => dir(name)) as [string, string, string];
    writeFileSync(one, 'first');
    writeFileSync(two, 'second');
    expect([linkFile(one, lock, system), linkFile(two, lock, system)]).toEqual([true, false]);
    expect(readFileSync(lock, 'utf8')).toBe('first');
  });
});

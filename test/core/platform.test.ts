import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, ftruncateSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { append, linkFile, openToAppend, renameFile, syncFolder } from '../../src/core/platform/files.ts';
import {
  isInForeground,
  isSameProcess,
  signalFromKey,
  signalProcess,
  startIdOf,
  stillRuns,
} from '../../src/core/platform/processes.ts';
import { type System, thisSystem } from '../../src/core/platform/system.ts';
import { windowsWord } from '../../src/core/shell-words.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';
import { itOnPosix } from '../helpers/programs/posix.ts';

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

describe('start IDs of processes', () => {
  it('are one word on every system', () => {
    expect(startIdOf(process.pid)).toMatch(/^\w+$/);
    expect(startIdOf(process.pid, mac)).toBe('SatDec192236172026');
  });

  it.each([
    ['this system', thisSystem],
    ['macOS', mac],
  ])('identify a process that runs on %s', (_, system) => {
    const startId = startIdOf(process.pid, system) ?? 'none';
    expect([stillRuns(process.pid, startId, system), isSameProcess(process.pid, startId, system)]).toEqual([
      true,
      true,
    ]);
  });

  it('tell that a process has ended, with and without ps', async () => {
    const pid = await unusedPid();
    for (const system of [thisSystem, macWithoutProcess, windows])
      expect(stillRuns(pid, '', system), system.platform).toBe(false);
  });

  it('tell a process from an earlier one with its pid', () => {
    for (const system of [thisSystem, mac])
      for (const earlier of ['earlier', 'mark0123'])
        expect(stillRuns(process.pid, earlier, system)).toBe(false);
  });

  it('prove nothing if they are unknown', () => {
    expect([stillRuns(process.pid, ''), isSameProcess(process.pid, '')]).toEqual([true, false]);
    expect(isSameProcess(process.pid, 'SatDec192236172026', { ...mac, ps: failing('ENOENT') })).toBe(false);
  });

  it('do not come from the ps of Git Bash', () => {
    expect(stillRuns(process.ppid, '', { ...windows, ps: failing('', 1) })).toBe(true);
  });
});

describe('On Windows', () => {
  it('pausing a process is an error', () => {
    expect(() => signalProcess(process.pid, 'SIGSTOP', windows)).toThrow('Windows has no SIGSTOP');
  });

  it('Ctrl-C reaches the listeners, and no key ends the process', () => {
    const heard: string[] = [];
    process.once('SIGINT', (name) => heard.push(name));
    for (const signal of ['SIGQUIT', 'SIGTSTP', 'SIGINT'] as const) signalFromKey(signal, windows);
    expect(heard).toEqual(['SIGINT']);
  });

  it('a rename waits for a program that holds the file', () => {
    const renamed: string[] = [];
    let refusals = 2;
    const rename = (source: string) => void (refusals-- > 0 ? failing('EPERM')() : renamed.push(source));
    renameFile('one', 'two', { ...windows, rename });
    expect(renamed).toEqual(['one']);
    expect(() => renameFile('one', 'two', { ...mac, rename: failing('EPERM') })).toThrow('EPERM');
  });

  it('a file is truncated between two appends', () => {
    writeFileSync(dir('log'), 'old ');
    const file = openToAppend(dir('log'), 0o600, 0, windows);
    append(file, Buffer.from('torn'), windows);
    ftruncateSync(file, 4);
    append(file, Buffer.from('new'), windows);
    closeSync(file);
    expect(readFileSync(dir('log'), 'utf8')).toBe('old new');
  });

  it.each([
    ['10.0.0.1:6379', '10.0.0.1:6379'],
    ['--dry-run', '--dry-run'],
    ['C:\\My Projects\\c', '"C:\\My Projects\\c"'],
    ['a:1,b:2', '"a:1,b:2"'],
    ['@7', '"@7"'],
    ['', '""'],
    ['a&%b%', "a$'\\x26\\x25'b$'\\x25'"],
  ])('%j is advised as %s', (word, expected) => {
    expect(windowsWord(word)).toBe(expected);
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

  itOnPosix('reports a failure of the disk', () => {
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

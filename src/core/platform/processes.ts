/**
 * Identifies and signals processes. Systems reuse pids, so a process is named by its pid and a start ID.
 *
 * On Linux and macOS that is its start time. Windows tells this only to native code, and the `ps` of Git Bash knows nothing of its
 * processes. There the start ID names a file that the process holds open without sharing it, which it cannot do beyond its end.
 */

import type { ChildProcess } from 'node:child_process';
import { closeSync, constants, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TribError } from '../errors.ts';
import { expectSystemError, unlessSystemError } from '../expected-errors.ts';
import { codeOf } from '../file-errors.ts';
import { thisSystem } from './system.ts';

/** UV_FS_O_EXLOCK and UV_FS_O_TEMPORARY of libuv, which Node.js passes on but does not name. */
const heldAlone = 0x1000_0000 | 0x40;
const markPattern = /^mark[0-9a-f]+$/;
let ownMark: string | undefined;

/** A child that inherits `file` has `startId`. The caller closes the file after the spawn. */
export interface Mark {
  readonly file: number;
  readonly startId: string;
}

/** Undefined on systems that tell start times, and if the file cannot be made. */
export function newMark(system = thisSystem): Mark | undefined {
  if (system.platform !== 'win32') return undefined;
  const startId = `mark${crypto.randomUUID().replaceAll('-', '')}`;
  return unlessSystemError(() => {
    mkdirSync(pathOfMark(''), { recursive: true, mode: 0o700 });
    return { startId, file: openSync(pathOfMark(startId), constants.O_RDWR | constants.O_CREAT | heldAlone) };
  });
}

function pathOfMark(startId: string): string {
  return join(process.env['LOCALAPPDATA'] ?? tmpdir(), 'trib', 'processes', startId);
}

function isHeld(startId: string): boolean {
  try {
    closeSync(openSync(pathOfMark(startId), 'r'));
    // A power failure has left it.
    rmSync(pathOfMark(startId));
    return false;
  } catch (error) {
    return codeOf(error) === 'EBUSY';
  }
}

/**
 * Returns the start ID of a process as one word, only to be compared with another one. "" if the system does not tell it.
 * Undefined if the process does not exist or is a zombie.
 */
export function startIdOf(pid: number, system = thisSystem): string | undefined {
  if (system.platform === 'win32') {
    if (pid !== process.pid) return exists(pid) ? '' : undefined;
    ownMark ??= newMark()?.startId ?? '';
    return ownMark;
  }
  try {
    if (system.platform === 'linux') {
      const fields = statFields(pid);
      // The state and the start time.
      return fields[0] === 'Z' ? undefined : fields[19];
    }
    const text = system.ps('lstart=', pid).replaceAll(/\W/g, '');
    if (text !== '') return text;
  } catch (error) {
    if (system.platform === 'linux') return undefined;
    // `ps` ran and found no process.
    if ((error as { status?: unknown }).status === 1) return undefined;
  }
  return exists(pid) ? '' : undefined;
}

/** True if the process with this start ID may still run. "" stands for an unknown one: then the pid decides. */
export function stillRuns(pid: number, startId: string, system = thisSystem): boolean {
  if (markPattern.test(startId)) return isHeld(startId) && exists(pid);
  const current = startIdOf(pid, system);
  return current !== undefined && (startId === '' || current === '' || current === startId);
}

/** True only if the pid still belongs to the process with this start ID. */
export function isSameProcess(pid: number, startId: string, system = thisSystem): boolean {
  if (markPattern.test(startId)) return stillRuns(pid, startId, system);
  return startId !== '' && startIdOf(pid, system) === startId;
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

/** True if this process is in the foreground of its terminal: in the background, reading from it stops the process. */
export function isInForeground(system = thisSystem): boolean {
  // Windows has no process groups.
  if (system.platform === 'win32') return true;
  try {
    const [group, foreground] =
      system.platform === 'linux'
        ? [statFields(process.pid)[2], statFields(process.pid)[5]]
        : system.ps('pgid=,tpgid=', process.pid).split(/\s+/);
    return group !== undefined && group === foreground;
  } catch (error) {
    expectSystemError(error);
    return false;
  }
}

/** The fields of proc(5) behind the name in parentheses: state, parent, group, session, terminal, foreground group. */
function statFields(pid: number): string[] {
  return readFileSync(`/proc/${pid}/stat`, 'latin1')
    .replace(/^.*\) /s, '')
    .split(' ');
}

/**
 * Windows has only one way to end a process, which acts like SIGKILL and also ends its children. Does nothing if the process has
 * ended. Throws a TribError ("usage") for a signal that the system lacks.
 */
export function signalProcess(pid: number, signal: NodeJS.Signals, system = thisSystem): void {
  const hasSignals = system.platform !== 'win32';
  if (!hasSignals && signal !== 'SIGKILL' && signal !== 'SIGTERM')
    throw new TribError('usage', `Windows has no ${signal}, so a process cannot be paused there.`, {
      hint: 'Use nodes in the test process, which can be paused on every system.',
    });
  // A killed node cannot end the child that saves its data, which would go on writing to its folder.
  if (hasSignals && signal === 'SIGKILL') unlessSystemError(() => process.kill(-pid, signal));
  unlessSystemError(() => process.kill(pid, signal));
}

/** Asks a detached child to end, with its own children. On Windows these go on. */
export function terminateGroup(child: ChildProcess, system = thisSystem): void {
  const { pid } = child;
  if (system.platform === 'win32') child.on('error', () => {}).kill();
  else if (pid !== undefined) unlessSystemError(() => process.kill(-pid, 'SIGTERM'));
}

/** Does what a terminal does for Ctrl-C and similar keys. On Windows, any signal to this process would end it at once. */
export function signalFromKey(signal: NodeJS.Signals, system = thisSystem): void {
  if (system.platform !== 'win32') process.kill(0, signal);
  else if (signal === 'SIGINT') process.emit(signal, signal);
}

/** The words before a program that make it wait for a line on its standard input. Windows has no such shell. */
export function onceAllowed(system = thisSystem): string[] {
  return system.platform === 'win32' ? [] : ['/bin/sh', '-c', 'read -r line && exec "$@"', 'sh'];
}

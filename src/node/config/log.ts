/** Writes the log: "pid:role day month year time level message". Source: Redis server.c serverLogRaw. */
import { appendFileSync } from 'node:fs';
import type { Clock } from '../../core/clock.ts';

export type LogLevel = 'debug' | 'verbose' | 'notice' | 'warning';

/** Logs a message, which must not contain a password. */
export type Log = (level: LogLevel, message: string) => void;

const levels: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];
const marks: Readonly<Record<LogLevel, string>> = { debug: '.', verbose: '-', notice: '*', warning: '#' };
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

function two(value: number): string {
  return value < 10 ? `0${value}` : String(value);
}

/** "20 Nov 2025 09:15:00.123", local time. */
function logTime(unixMs: number): string {
  const date = new Date(unixMs);
  const day = `${two(date.getDate())} ${months[date.getMonth()]} ${date.getFullYear()}`;
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  return `${day} ${time}.${String(date.getMilliseconds()).padStart(3, '0')}`;
}

export interface LogForm {
  readonly format: 'legacy' | 'logfmt' | 'json';
  readonly timestamps: 'legacy' | 'iso8601' | 'milliseconds';
  /** Leaves out the names of clients and users. */
  readonly hidesUserData: boolean;
}

const legacy: LogForm = { format: 'legacy', timestamps: 'legacy', hidesUserData: false };
const roles = { M: 'primary', S: 'replica', X: 'sentinel' } as const;
const levelNames: Readonly<Record<LogLevel, string>> = {
  debug: 'debug',
  verbose: 'info',
  notice: 'notice',
  warning: 'warning',
};

/** "2025-11-20T09:15:00.123+00:00", local time. */
function isoTime(unixMs: number): string {
  const offsetMinutes = -new Date(unixMs).getTimezoneOffset();
  const local = new Date(unixMs + offsetMinutes * 60_000).toISOString().slice(0, -1);
  const size = Math.abs(offsetMinutes);
  return `${local}${offsetMinutes < 0 ? '-' : '+'}${two(Math.trunc(size / 60))}:${two(size % 60)}`;
}

function timeIn(timestamps: LogForm['timestamps'], unixMs: number): string {
  if (timestamps === 'iso8601') return isoTime(unixMs);
  return timestamps === 'milliseconds' ? String(unixMs) : logTime(unixMs);
}

/** Replaces the names in descriptions of clients (clients/connections/describe.ts). */
function withoutUserData(message: string): string {
  if (!message.includes(' laddr=')) return message;
  return message.replace(/ (name|user)=[^ ']*/g, ' $1=*redacted*');
}

export interface LogOptions {
  readonly clock: Clock;
  readonly pid: number;
  /** 'M' master, 'S' replica, 'X' Sentinel. */
  role(): 'M' | 'S' | 'X';
  /** Drops messages below this level. */
  level(): LogLevel;
  /** log-format, log-timestamp-format and hide-user-data-from-log. */
  form?(): LogForm;
  /** Writes one line, including its line break, as latin1 text. */
  write(line: string): void;
}

export function createLog(options: LogOptions): Log {
  return (level, message) => {
    if (levels.indexOf(level) < levels.indexOf(options.level())) return;
    const { format, timestamps, hidesUserData } = options.form?.() ?? legacy;
    const { pid } = options;
    const role = options.role();
    const timestamp = timeIn(timestamps, options.clock.nowMs());
    const text = hidesUserData ? withoutUserData(message) : message;
    if (format === 'legacy') {
      options.write(`${pid}:${role} ${timestamp} ${marks[level]} ${text}\n`);
      return;
    }
    const fields = { pid, role: roles[role], timestamp, level: levelNames[level], message: text };
    options.write(
      format === 'json'
        ? `${JSON.stringify(fields)}\n`
        : `pid=${pid} role=${fields.role} timestamp="${timestamp}" level=${fields.level} message=${JSON.stringify(text)}\n`,
    );
  };
}

/** Writes to standard output. Ignores errors, so that the node survives a closed pipe. */
export function stdoutWriter(): (line: string) => void {
  process.stdout.on('error', () => {});
  return (line) => process.stdout.write(line, 'latin1');
}

/** Appends to a file. Opens it for each line, so that it can be rotated. */
export function fileWriter(path: string): (line: string) => void {
  return (line) => {
    try {
      appendFileSync(path, line, 'latin1');
    } catch {
      // Like Redis, keep running if the log cannot be written.
    }
  };
}

import { describe, expect, it } from 'vitest';
import { createLog, type LogForm } from '../../../src/node/config/log.ts';

const nowMs = Date.UTC(2026, 0, 2, 3, 4, 5, 6);

function lineOf(form: Partial<LogForm>, message = 'a "b"\n'): string {
  const lines: string[] = [];
  const log = createLog({
    clock: { nowMs: () => nowMs } as Parameters<typeof createLog>[0]['clock'],
    pid: 7,
    role: () => 'M',
    level: () => 'debug',
    form: () => ({ format: 'legacy', timestamps: 'legacy', hidesUserData: false, ...form }),
    write: (line) => lines.push(line),
  });
  log('verbose', message);
  return lines.join('');
}

describe('the log', () => {
  it('has the fields of log-format logfmt and json', () => {
    expect(lineOf({ format: 'logfmt', timestamps: 'milliseconds' })).toBe(
      `pid=7 role=primary timestamp="${nowMs}" level=info message="a \\"b\\"\\n"\n`,
    );
    expect(JSON.parse(lineOf({ format: 'json', timestamps: 'milliseconds' }))).toEqual({
      ...{ pid: 7, role: 'primary', timestamp: String(nowMs), level: 'info', message: 'a "b"\n' },
    });
  });

  it('has the local time with log-timestamp-format iso8601', () => {
    const { timestamp } = JSON.parse(lineOf({ format: 'json', timestamps: 'iso8601' }));
    expect(timestamp).toMatch(/^2026-01-0\dT\d\d:\d\d:05\.006[+-]\d\d:\d\d$/);
    expect(Date.parse(timestamp)).toBe(nowMs);
  });

  it('leaves out names with hide-user-data-from-log', () => {
    const client = "by 'id=1 addr=1.2.3.4:5 laddr=1.2.3.4:6 name=me db=0 user=anna redir=-1'";
    expect(lineOf({}, client)).toContain(client);
    expect(lineOf({ hidesUserData: true }, client)).toContain(
      'name=*redacted* db=0 user=*redacted* redir=-1',
    );
  });
});

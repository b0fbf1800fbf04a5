import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startNode } from '../../../src/node/node.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { startSentinel, type TestSentinel } from '../../helpers/servers/sentinels.ts';

const id = (digit: number): string => String(digit).repeat(40);

const example = [
  '# The settings come before the master that they belong to.',
  'sentinel down-after-milliseconds m 7000',
  'sentinel parallel-syncs m 1',
  '',
  '',
  'SENTINEL MONITOR m 127.0.0.1 1 2',
  'save 900 1',
  'sentinel deny-scripts-reconfig no',
  'sentinel failover-timeout m 180000',
  'sentinel notification-script m /bin/true',
  'sentinel client-reconfig-script m /bin/false',
  'sentinel auth-user m user',
  'sentinel auth-pass m secret',
  'sentinel master-reboot-down-after-period m 5',
  'sentinel rename-command m CONFIG other',
  'sentinel config-epoch m 3',
  'sentinel leader-epoch m 4',
  'sentinel known-replica m 127.0.0.1 2',
  `sentinel known-sentinel m 127.0.0.1 3 ${id(3)}`,
  'sentinel known-sentinel m 127.0.0.1 4',
  'sentinel monitor n ::1 1 1',
  `sentinel known-sentinel n 127.0.0.1 3 ${id(3)}`,
  `sentinel myid ${id(1)}`,
  'sentinel current-epoch 5',
  'sentinel announce-ip 10.0.0.1',
  'sentinel announce-port 7000',
  'sentinel sentinel-user s',
  'sentinel sentinel-pass t',
];

const linesOf = (sentinel: TestSentinel): string[] =>
  sentinel
    .file()
    .split('\n')
    .filter((line) => /^(?:#|sentinel|SENTINEL|save)/.test(line));

/** Redis has its masters in a random order, so their names are compared apart from the order of the directives. */
function expectAlike(sentinels: readonly TestSentinel[]): void {
  const [redis = [], ours = []] = sentinels.map(linesOf);
  expect(ours.toSorted()).toEqual(redis.toSorted());
  const directives = (lines: readonly string[]): string[] =>
    lines.map((line) => line.split(' ').slice(0, 2).join(' '));
  expect(directives(ours)).toEqual(directives(redis));
}

describe('sentinel.conf compared with redis-server', needs('redis-server'), () => {
  let sentinels: readonly TestSentinel[] = [];

  beforeAll(async () => {
    sentinels = await Promise.all([
      startSentinel('redis-server', example),
      startSentinel('bundled', example),
    ]);
  });
  afterAll(() => Promise.all(sentinels.map((sentinel) => sentinel.stop())));

  async function callBoth(...words: readonly string[]): Promise<void> {
    const replies = await Promise.all(sentinels.map(({ client }) => client.text('SENTINEL', ...words)));
    expect(replies).toEqual(['OK', 'OK']);
  }

  it('is read in any order and written in place', async () => {
    await callBoth('FLUSHCONFIG');
    expectAlike(sentinels);
    expect(sentinels.map(linesOf)[1]).toContain(`sentinel known-sentinel m 127.0.0.1 3 ${id(3)}`);
  });

  it('gets new settings in place of old ones', async () => {
    await callBoth('SET', 'm', 'quorum', '1', 'down-after-milliseconds', '30000', 'parallel-syncs', '3');
    await callBoth(
      'SET',
      'm',
      'auth-pass',
      '',
      'rename-command',
      'CONFIG',
      'CONFIG',
      'failover-timeout',
      '9',
    );
    await callBoth('CONFIG', 'SET', 'announce-port', '0');
    await callBoth('REMOVE', 'n');
    await callBoth('MONITOR', 'o', '127.0.0.1', '5', '6');
    expectAlike(sentinels);
    expect(sentinels.map(linesOf)[1]).toContain('sentinel monitor o 127.0.0.1 5 6');
  });
});

describe('sentinel.conf', () => {
  const dir = mkdtempSync(join(tmpdir(), 'trib-sentinel-conf-'));
  const file = join(dir, 'sentinel.conf');
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  const start = (lines: readonly string[], log: string[] = []) => {
    writeFileSync(file, `dir ${dir}\n${lines.join('\n')}\n`);
    return startNode({ argv: [file, '--sentinel'], anyPort: true, log: (line) => log.push(line) });
  };

  it.each([
    ['sentinel monitor m 127.0.0.1 1 0', 'Quorum must be 1 or greater.'],
    ['sentinel monitor m example.invalid 1 1', "Can't resolve instance hostname."],
    ['sentinel monitor m 127.0.0.1 65536 1', 'Invalid port number.'],
    ['sentinel monitor m 127.0.0.1 1', 'Unrecognized sentinel configuration statement.'],
    ['sentinel constructor x', 'Unrecognized sentinel configuration statement.'],
    ['sentinel auth-pass nosuch secret', 'No such master with specified name.'],
    ['sentinel myid short', 'Malformed Sentinel id in myid option.'],
    ['sentinel resolve-hostnames maybe', 'Please specify yes or no for the resolve-hostnames option.'],
  ])('refuses %s', async (line, message) => {
    const error = await start(['# comment', line]).then(
      () => undefined,
      (reason: { report?: string }) => reason,
    );
    expect(error).toMatchObject({ name: 'ConfigError', message });
    expect(error?.report).toContain('at line 3\n');
    expect(error?.report).not.toContain('secret');
  });

  it('is required', async () => {
    const log: string[] = [];
    await expect(startNode({ argv: ['--sentinel'], log: (line) => log.push(line) })).rejects.toThrow(
      'Sentinel needs config file on disk to save state. Exiting...',
    );
    expect(log.join('')).toMatch(/^\d+:X /);
  });

  it('keeps passwords and names that need quotes', async () => {
    const first = await start([
      'sentinel monitor "my master" 127.0.0.1 1 1',
      'sentinel auth-pass "my master" "a\\"b c"',
    ]);
    await first.close();
    const second = await startNode({ argv: [file, '--sentinel'], anyPort: true });
    const { masters, id: ownId } = second.parts.sentinel?.core ?? {};
    expect(masters?.get('my master')?.authPass).toBe('a"b c');
    expect(readFileSync(file, 'utf8')).toContain(`sentinel myid ${ownId}`);
    await second.close();
  });
});

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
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

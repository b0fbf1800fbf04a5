import { expect, it } from 'vitest';
import { MonitorCounts } from '../../src/operations/keys/hottest/monitor.ts';
import { keysOfCommand } from '../../src/survey/command-keys.ts';

const positions = new Map([
  ['get', { first: 1, last: 1, step: 1 }],
  ['mset', { first: 1, last: -1, step: 2 }],
]);

it('The lines of MONITOR are counted by key, however they arrive', () => {
  const text = [
    '+OK',
    '+10.0 [0 [::1]:5000] "get" "a \\"b\\"\\xff"',
    `+10.1 [2 unix:/x] "mset" "k" "1" "long" "${'v'.repeat(5000)}"`,
    '+10.2 [0 1.2.3.4:1] "evalsha" "abc" "1" "k"',
    '+10.5 [0 lua] "get" "k"',
    '',
  ].join('\r\n');
  for (const size of [1, 7, text.length]) {
    const counts = new MonitorCounts(positions);
    for (let at = 0; at < text.length; at += size) counts.add(Buffer.from(text.slice(at, at + size)));
    expect(counts.keysOver(500).map(({ db, key, heat }) => `${db} ${key} ${heat}`)).toEqual([
      '0 a "b"\xff 2',
      '2 k 2',
      '2 long 2',
      '0 k 2',
    ]);
    expect(counts.spanMs).toBe(500);
  }
});

it.each([
  ['EVAL script 2 a b value', 'a b'],
  ['XREADGROUP GROUP g c STREAMS a b > >', 'a b'],
  ['ZUNIONSTORE to 1 a WEIGHTS 2', 'to a'],
  ['MEMORY USAGE a', 'a'],
  ['RENAMED set requirepass secret', ''],
])('The keys of %s are: %s', (line, keys) => {
  expect(keysOfCommand(line.split(' '), positions).join(' ')).toBe(keys);
});

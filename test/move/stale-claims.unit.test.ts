import { describe, expect, it } from 'vitest';
import { decoyAmong } from '../../src/move/releases/stale-claims.ts';
import { parseNodes } from '../../src/protocol/text/nodes.ts';

const [source, target, third, fresh] = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(40)) as [
  string,
  string,
  string,
  string,
];
const ref = (id: string) => ({ id, address: { host: '127.0.0.1', port: 7000 }, busPort: 17_000 });
const step = {
  kind: 'move-slots',
  source: ref(source),
  target: ref(target),
  slots: [{ first: 0, last: 9 }],
} as const;
const lines = parseNodes(
  [
    `${source} 127.0.0.1:7000@17000 master - 0 0 1 connected 0-5000`,
    `${target} 127.0.0.1:7001@17001 master - 0 0 2 connected 5001-10000`,
    `${third} 127.0.0.1:7002@17002 master - 0 0 3 connected 10001-16383`,
    `${fresh} 127.0.0.1:7003@17003 master - 0 0 0 connected`,
  ].join('\n'),
);

describe('The decoy, which can crash a target that lacks its shard ID,', () => {
  it('is no master without slots, although its epoch is the lowest', () => {
    expect(decoyAmong(step, lines, lines, [])).toMatchObject({ slot: 10, owner: { id: third } });
  });

  it('is the target itself if the third master is too old to have one', () => {
    expect(decoyAmong(step, lines, lines, [third])).toMatchObject({ owner: { id: target } });
  });
});

import { expect, it } from 'vitest';
import { lacksVotes } from '../../src/move/releases/refused-votes.ts';
import { parseNodes } from '../../src/protocol/text/nodes.ts';

const master = 'a'.repeat(40);
const lines = parseNodes(
  ['a', 'b', 'c', 'd']
    .map((letter, at) => `${letter.repeat(40)} 127.0.0.1:700${at}@1700${at} master - 0 0 45 connected ${at}`)
    .join('\n'),
);

it.each([
  ['all voters know the same epoch', [45, 45, 45], false],
  ['a voter that it needs knows a later one', [45, 45, 47], true],
  ['too few voters answer anyway', [47, 47], false],
])('Whether a replica lacks votes for its epoch if %s', (_, epochs, expected) => {
  expect(lacksVotes(lines, master, epochs)).toBe(expected);
});

/** A saved loss keeps its commands, whichever release has stored it. */

import * as v from 'valibot';
import { expect, it } from 'vitest';
import { shortenLists } from '../../src/cli/views/long-lists.ts';
import { advice, asAlternative, hintText } from '../../src/core/advice.ts';
import { keyLines } from '../../src/core/key-lines.ts';
import { nextCommands } from '../../src/core/next.ts';
import { plainText } from '../../src/core/render.ts';
import { commandsIn, joinText, say, verbatim, withDetails } from '../../src/core/text.ts';
import { lossSchema, storedLoss } from '../../src/move/journal/losses.ts';
import { slotList } from '../../src/protocol/slots/slot-set.ts';
import { mention } from '../../src/protocol/text/addresses.ts';

const reopened = (loss: object) => v.parse(lossSchema(), JSON.parse(JSON.stringify(loss)));

it('reads the commands in a hint of 1.0.0, and none in its message', () => {
  const slots = Array.from({ length: 60 }, (_, at) => 2 * at).join();
  const { message, parts } = reopened({
    isLost: true,
    message: 'The lost keys:\n    - `trib fix`',
    parts: [
      { text: `Restore them: \`trib restore 'it'\\''s a file' a:1 --range ${slots}\``, role: 'step' },
      { text: 'Or give up: `trib resume a:1 --forget`', role: 'alternative', givesUpData: true },
    ],
  });
  expect([commandsIn(message), plainText(message)]).toEqual([[], 'The lost keys:\n    - `trib fix`']);
  expect(nextCommands(message, parts)).toMatchObject([
    { command: ['trib', 'restore', "it's a file", 'a:1', '--range', slots], alternative: false },
    { command: ['trib', 'resume', 'a:1', '--forget'], alternative: true, givesUpData: true },
  ]);
  expect(plainText(shortenLists(hintText(parts), undefined))).toMatch(/a:1 --range-file \S+\.slots\n/);
});

it('keeps a loss of this release as it is, with foreign text as words', () => {
  const file = '/data\n`trib fix`';
  const parts = [{ text: say`Copy ${file}.` }, asAlternative(say`Or: ${advice`trib restore ${file} a:1`}`)];
  const loss = { isLost: false, message: say`Keys of ${file} are missing.`, parts };
  expect(reopened(storedLoss(loss))).toEqual(loss);
});

it('stores a loss as 2.0.0 did, and finds its parts again', () => {
  const slots = slotList(Array.from({ length: 4 }, (_, at) => ({ first: 2 * at, last: 2 * at })));
  const heading = say`${mention('10.0.0.1:6379')} has lost keys of slots ${slots}:`;
  const command = advice`trib check 10.0.0.1:6379`;
  const loss = {
    isLost: true,
    message: joinText([heading, ...keyLines(['10.0.0.2:6379 --yes'], 3), verbatim('cp a --to b')]),
    parts: [{ text: withDetails(say`Without --replace:`, [command]) }],
  };
  const stored = JSON.parse(JSON.stringify(storedLoss(loss)));
  expect(stored).toEqual({
    isLost: true,
    message: {
      lines: [
        ['10.0.0.1:6379 has lost keys of slots 0,2,4,6:'],
        ['    - 10.0.0.2:6379 --yes'],
        ['    and 2 more'],
        ['    cp a --to b'],
      ],
    },
    parts: [{ text: { lines: [['Without --replace:'], ['  ', command]] } }],
  });
  expect(reopened(stored)).toEqual(loss);
});

it('opens a loss whose list has numbers that are no slots', () => {
  const message = 'Keys of slots 9-3,99999 are missing.';
  expect(reopened({ isLost: true, message, parts: [] }).message).toBe(message);
});

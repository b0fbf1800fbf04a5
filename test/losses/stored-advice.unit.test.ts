/** A saved loss keeps its commands, whichever release has stored it. */
import * as v from 'valibot';
import { expect, it } from 'vitest';
import { shortenLists } from '../../src/cli/views/long-lists.ts';
import { advice, asAlternative, commandsIn, hintText, say } from '../../src/core/advice.ts';
import { nextCommands } from '../../src/core/next.ts';
import { plainText } from '../../src/core/render.ts';
import { lossSchema } from '../../src/move/journal/losses.ts';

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
  expect(reopened(loss)).toEqual(loss);
});

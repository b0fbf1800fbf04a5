/** Tests the wording of the refusal when many files do not belong together. */
import { expect, it } from 'vitest';
import { Clashes } from '../../src/backup/clashes.ts';
import { shortenLists } from '../../src/cli/views/long-lists.ts';
import { TribError } from '../../src/core/errors.ts';
import { plainText } from '../../src/core/render.ts';

/** All of the files clash with each other. */
function refusalOf(times: readonly (number | undefined)[]): TribError {
  const origin = { replicationId: undefined, replicationOffset: undefined };
  const files = times.map((savedAtMs, at) => ({ file: `/files/${at}.rdb`, savedAtMs, ...origin }));
  const clashes = new Clashes();
  for (const [at, { file }] of files.entries())
    for (const other of files.slice(0, at)) clashes.add(file, other.file, 'overlap');
  try {
    clashes.refuse(files);
  } catch (error) {
    if (error instanceof TribError) return error;
  }
  throw new Error('The files were not refused.');
}

it.each([
  [
    [1000, 3000, 2000],
    ['0.rdb and 1.rdb overlap; 1.rdb is newer.', '1.rdb and 2.rdb overlap; 1.rdb is newer.'],
  ],
  [[1000, 1000], ['0.rdb and 1.rdb overlap; they were saved in the same second.']],
  [[1000, undefined], ['0.rdb and 1.rdb overlap; they do not show which is newer.']],
])('pairs each file of the times %j with the newest', (times, lines) => {
  expect(plainText(refusalOf(times).text).split('\n').slice(1)).toEqual(lines);
});

it('has all of 39 pairs, of which a terminal shows eight in full', () => {
  const { text } = refusalOf(Array.from({ length: 40 }, (_, at) => at * 1000));
  expect(plainText(text).match(/39\.rdb is newer/g)).toHaveLength(39);
  expect(plainText(shortenLists(text, 80)).split('\n')).toHaveLength(11);
});

import { describe, expect, it } from 'vitest';
import { allRows } from '../../../../src/node/command-list.ts';
import { keyReferences, keysOf } from '../../../../src/node/commands/table/keys.ts';
import { wordsOf } from '../../../helpers/clients/words.ts';

function rowOf(name: string) {
  const row = allRows.find((each) => each.name === name);
  if (row === undefined) throw new Error(`no command ${name}`);
  return row;
}

describe('keys that determine the node for a request', () => {
  it.each([
    ['set a b', 'a'],
    ['mset a 1 b 2', 'a b'],
    // Only the first key is present.
    ['pfmerge a', 'a'],
    ['sunionstore a b c', 'a b c'],
    ['zunionstore a 2 b c', 'a b c'],
    // The command itself reports the error.
    ['zunionstore a 3 b c', ''],
    ['zunionstore a none b c', ''],
    ['zunion 2x a b', 'a b'],
    ['xread count 2 streams a b 0 0', 'a b'],
    ['xread streams a b 0', ''],
    ['xread nonsense streams a 0', ''],
    ['xreadgroup group streams c streams a >', 'a'],
    ['ping', ''],
  ])('%s', (request, keys) => {
    const argv = wordsOf(request);
    expect(keysOf(rowOf(argv[0] ?? ''), argv).join(' ')).toBe(keys);
  });
});

it('ACL and COMMAND GETKEYS find no keys if one is missing', () => {
  expect(keyReferences(rowOf('pfmerge'), ['pfmerge', 'a'])).toEqual([]);
});

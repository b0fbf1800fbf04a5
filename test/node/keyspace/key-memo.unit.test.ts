import { expect, it } from 'vitest';
import { KeyMemo } from '../../../src/node/keyspace/key-memo.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';

const lengthAndEnd = (key: string): number => key.length * 1000 + (key.charCodeAt(key.length - 1) || 0);

it('KeyMemo returns the number of every key, precomputed or not', async () => {
  const keys = fc.array(fc.constantFrom('', 'a', 'b', 'ab', 'ba', 'abc'), { maxLength: 8 });
  await forAll([fc.array(fc.record({ foreseen: keys, asked: keys }))], (rounds) => {
    const memo = new KeyMemo(lengthAndEnd);
    for (const { foreseen, asked } of rounds) {
      expect(memo.precompute(foreseen)).toEqual(foreseen.map(lengthAndEnd));
      for (const key of asked) expect(memo.of(key)).toBe(lengthAndEnd(key));
    }
  });
});

it('KeyMemo computes each upcoming key once if they are used in order', () => {
  const computed: string[] = [];
  const memo = new KeyMemo((key) => computed.push(key));
  memo.precompute(['a', 'b', 'c']);
  expect(['a', 'a', 'b', 'c', 'c'].map((key) => memo.of(key))).toEqual([2, 2, 3, 4, 4]);
  expect(computed).toEqual(['', 'a', 'b', 'c']);
});

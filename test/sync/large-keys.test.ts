/** Writes to a large key are repeated on the target only where that gives the same state. */
import { expect, it } from 'vitest';
import { fromServer } from './scene.ts';

const words = Array.from({ length: 4000 }, (_, index) => `word number ${index}`);

it('copies a hash for HINCRBY only if its fields expire', async () => {
  await using scene = await fromServer(['bundled', 'bundled'], [], { masters: 1 });
  const copiesFor = async (...command: (string | number)[]): Promise<number> => {
    const { written } = scene;
    await scene.from.call(...command);
    await scene.caughtUp();
    return scene.written - written;
  };
  await scene.follow();
  await copiesFor('HSET', 'hash', ...words);
  expect(await copiesFor('HINCRBY', 'hash', 'n', 1)).toBe(0);
  await copiesFor('HEXPIRE', 'hash', 9000, 'FIELDS', 1, 'n');
  expect(await copiesFor('HINCRBY', 'hash', 'n', 1)).toBe(1);
  expect(await scene.differences()).toEqual([]);
});

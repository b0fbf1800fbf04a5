import { expect, it } from 'vitest';
import { searchCutovers } from './story.ts';

const seed = 1;

it(`undoes no write of an application, whatever the operator does (seed ${seed})`, async () => {
  const { violations, log } = await searchCutovers(seed, ['bundled', 'bundled']);
  expect(violations, log.join('\n')).toEqual([]);
});

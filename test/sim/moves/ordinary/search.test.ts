import { it } from 'vitest';
import { trySeed } from '../../world/seeds.ts';
import { ordinary } from './search.ts';

it.each([1, 2])('The ordinary events of seed %i raise no alarm', async (seed) => {
  await trySeed(ordinary, seed);
});

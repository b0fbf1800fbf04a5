import { it } from 'vitest';
import { trySeed } from '../sim/world/seeds.ts';
import { outages } from './search.ts';

it.each([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])('the advice of trib check brings the keys back (seed %i)', (seed) =>
  trySeed(outages, seed),
);

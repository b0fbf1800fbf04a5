import { it } from 'vitest';
import { trySeed, trySeedTwice } from '../world/seeds.ts';
import { healthy } from './healthy.ts';
import { lives } from './life.ts';

it.each([1, 2])('The cluster of seed %i is safe and calm in all its life', async (seed) => {
  await trySeed(lives, seed);
});

it('Two runs of a seed send the same packets at the same times', () => trySeedTwice(lives, 4));

it('A healthy cluster gets no alarm', () => trySeed(healthy, 3));

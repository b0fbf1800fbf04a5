/** Samples of the searches that hold a put-back to its proof. */
import { it } from 'vitest';
import { trySeed } from '../world/seeds.ts';
import { cleanRestarts } from './clean-restarts.ts';
import { damagedJournals } from './damaged-journals.ts';

const seeds = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);

it.each(seeds(12))('The clean restart of seed %i undoes nothing that a client did', async (seed) => {
  await trySeed(cleanRestarts, seed);
});

it.each(seeds(16))('The damaged journal of seed %i hides no loss', async (seed) => {
  await trySeed(damagedJournals, seed);
});

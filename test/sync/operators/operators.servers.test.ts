import { it } from 'vitest';
import { trySeed } from '../../sim/world/seeds.ts';
import { cutovers } from './story.ts';

it.each([1, 2, 3])(
  'undoes no write of an application, whatever the operator does (seed %i)',
  async (seed) => {
    await trySeed(cutovers, seed);
  },
);

import { it } from 'vitest';
import { trySeed } from '../sim/world/seeds.ts';
import { cases, losses } from './losses.ts';

for (const [seed, { way, lostPerMille }] of cases.entries())
  it(`The account is right under traffic if the target drops ${lostPerMille} of 1000 keys (${way})`, () =>
    trySeed(losses, seed));

import { searchSeeds } from '../sim/world/seeds.ts';
import { syncUnderFaults } from '../sync/search.ts';

await searchSeeds(syncUnderFaults, 200);

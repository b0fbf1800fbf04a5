/** `npm run test:long -- outages [RUNS [SEED]]`: breaks clusters, and follows the advice of `trib check`. */
import { outages } from '../outages/search.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

await searchSeeds(outages, 1000);

/** `npm run test:long -- refusals [RUNS [SEED]]` */
import { refusals } from '../refusals/search.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

const search = await refusals();
await searchSeeds(search, search.count);

/** `npm run test:long -- ordinary [RUNS [SEED [logs|packets|twice]]]` */
import { ordinary } from '../sim/moves/ordinary/search.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

await searchSeeds(ordinary, 500, 1);

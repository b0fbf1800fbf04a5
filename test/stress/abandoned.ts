/** `npm run test:long -- abandoned [RUNS [SEED [logs|packets|twice]]]` */
import { abandoned } from '../sim/moves/abandoned.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

await searchSeeds(abandoned, 500);

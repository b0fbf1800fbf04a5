/** `npm run test:long -- sim [RUNS [SEED [logs|packets|twice]]]` */
import { lives } from '../sim/lives/life.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

await searchSeeds(lives, 3000);

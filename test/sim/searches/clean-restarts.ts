/** `npm run test:long -- clean-restarts [RUNS [SEED [logs|packets|twice]]]` */
import { cleanRestarts } from '../moves/clean-restarts.ts';
import { searchSeeds } from '../world/seeds.ts';

await searchSeeds(cleanRestarts, 500);

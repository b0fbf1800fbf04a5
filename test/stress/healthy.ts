/** `npm run test:long -- healthy [RUNS [SEED [logs|packets|twice]]]` */
import { healthy } from '../sim/lives/healthy.ts';
import { searchSeeds } from '../sim/world/seeds.ts';

await searchSeeds(healthy, 1000);

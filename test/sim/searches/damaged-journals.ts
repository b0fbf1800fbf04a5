/** `npm run test:long -- damaged-journals [RUNS [SEED [logs|packets|twice]]]` */
import { damagedJournals } from '../moves/damaged-journals.ts';
import { searchSeeds } from '../world/seeds.ts';

await searchSeeds(damagedJournals, 400);

import { searchSeeds } from '../sim/world/seeds.ts';
import { cutovers } from '../sync/operators/story.ts';

await searchSeeds(cutovers, 300);

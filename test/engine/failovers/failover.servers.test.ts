import { it } from 'vitest';
import { seededRandom } from '../../../src/core/random.ts';
import { allServers, byDefault, describeOn, type TestEngine } from '../../helpers/servers/engines.ts';
import { trySeed } from '../../sim/world/seeds.ts';
import { failovers, type Title, tell, titles } from './failovers.ts';

for (const [seed, title] of titles.entries())
  it(`No confirmed write is lost if ${title}`, () => trySeed(failovers, seed));

/** The replicas of Valkey copy open slots, and those of Redis do not. */
const samples: Partial<Record<Title, readonly TestEngine[]>> = {
  'a reshard loses its source': ['redis-8.8', 'valkey-9'],
  'a reshard loses its target': ['redis-8.8', 'valkey-9'],
  'a drain loses its source and a target': ['redis-server', 'valkey-9'],
};

describeOn(allServers, (engine) => {
  for (const title of titles.filter((each) => byDefault(...(samples[each] ?? [])).includes(engine)))
    it(`No confirmed write is lost if ${title}`, () => tell(title, engine, seededRandom(1)));
});

/** Writes to a large key are repeated on the target only where that gives the same state. */
import { expect, it } from 'vitest';
import { needs } from '../helpers/servers/engines.ts';
import { fromCluster } from './scene.ts';

const words = Array.from({ length: 4000 }, (_, index) => `word number ${index}`);

it(
  'copies the lag of a group from the master, since a replica lacks it',
  needs('redis-7.2', 'valkey-9'),
  async () => {
    await using scene = await fromCluster(
      ['redis-7.2', 'valkey-9'],
      { masters: 1, replicas: 1 },
      { masters: 1 },
    );
    const read = () => scene.from.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 2, 'STREAMS', 'log', '>');
    await scene.fill(1100);
    for (let id = 1; id <= 9; id++) await scene.from.call('XADD', 'log', id, ...words);
    await scene.from.call('XGROUP', 'CREATE', 'log', 'g', 0);
    await read();
    await scene.source.ready();
    await scene.follow();
    for (let reads = 0; reads < 3; reads++) {
      expect((await scene.verify({ match: 'log' })).differences).toEqual([]);
      await read();
      await scene.caughtUp();
    }
  },
);

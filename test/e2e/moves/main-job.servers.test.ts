import { describe, it } from 'vitest';
import { needs } from '../../helpers/servers/engines.ts';
import { mainJob } from './main-job.shared.ts';

describe('Create, check and reshard', () => {
  it('work on six bundled nodes beside redis-cli', () =>
    mainJob(Array(6).fill('bundled'), { withRedisCli: true }));

  it(
    'work on a mixture with masters and replicas of both kinds, in both directions',
    needs('redis-server'),
    // The first three nodes are the masters, and each has a replica of the other kind.
    () =>
      mainJob(['redis-server', 'bundled', 'redis-server', 'bundled', 'redis-server', 'bundled'], {
        moveBack: true,
        withRedisCli: true,
      }),
  );
});

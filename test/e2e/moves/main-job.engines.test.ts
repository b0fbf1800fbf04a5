import { describe, it } from 'vitest';
import { describeOn, knownServers } from '../../helpers/servers/engines.ts';
import { mainJob } from './main-job.shared.ts';

describe('Create, check and reshard', () => {
  describeOn(['bundled', ...knownServers], (engine) => {
    it('work on six nodes', () =>
      mainJob(Array(6).fill(engine), { withRedisCli: engine === 'redis-server' }));
  });
});

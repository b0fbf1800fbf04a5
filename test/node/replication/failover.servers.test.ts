/** FAILOVER between bundled nodes and redis-server: no write is lost, and a partial sync suffices. */

import { describe } from 'vitest';
import { itAnswersAlike, usePair } from '../../helpers/compat/compat.ts';
import { needs } from '../../helpers/servers/engines.ts';

describe('FAILOVER compared with redis-server', needs('redis-server'), () => {
  itAnswersAlike(usePair(), {
    'FAILOVER without replicas': ['FAILOVER', 'FAILOVER ABORT', 'FAILOVER TO 127.0.0.1 1', 'FAILOVER FORCE'],
    'FAILOVER with invalid arguments': [
      'FAILOVER TO 127.0.0.1',
      'FAILOVER TO 127.0.0.1 x',
      'FAILOVER TIMEOUT',
      'FAILOVER TIMEOUT x',
      'FAILOVER TIMEOUT 0',
      'FAILOVER TIMEOUT -5',
      'FAILOVER TIMEOUT 5 TIMEOUT 6',
      'FAILOVER FORCE FORCE',
      'FAILOVER ABORT NOW',
      'FAILOVER NONSENSE',
      'FAILOVER TO a 1 TO b 2',
    ],
  });
});

import { itAnswersAlike, usePair } from '../../../helpers/compat/compat.ts';
import { allowDebug, describeOn } from '../../../helpers/servers/engines.ts';

const long = 'x'.repeat(100);

describeOn(['redis-8'], (server) => {
  itAnswersAlike(usePair({ server, directives: allowDebug(server) }), {
    'DEBUG HTSTATS': [
      'DEBUG HTSTATS 0',
      'MSET a 1 b 2 c 3 d 4',
      'DEBUG HTSTATS 0',
      'DEBUG HTSTATS 99',
      'DEBUG HTSTATS x',
      'DEBUG HTSTATS',
    ],
    'DEBUG HTSTATS-KEY': [
      ['HSET', 'h', 'f', long],
      ['ZADD', 'z', 1, long],
      ['SADD', 's', 'a', 'b', 'c', long],
      'SADD integers 1',
      'SET text 1',
      'DEBUG HTSTATS-KEY h',
      'DEBUG HTSTATS-KEY z',
      'DEBUG HTSTATS-KEY s',
      'DEBUG HTSTATS-KEY h full',
      'DEBUG HTSTATS-KEY integers',
      'DEBUG HTSTATS-KEY text',
      'DEBUG HTSTATS-KEY none',
    ],
  });
});

import { describe } from 'vitest';
import { type Command, itAnswersAlike, usePair } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';

const scripts: Record<string, readonly Command[]> = {
  'a simple transaction': ['MULTI', 'SET a 1', 'INCR a', 'GET a', 'GET none', 'EXEC', 'GET a'],
  'an empty transaction': ['MULTI', 'EXEC'],
  'a discarded transaction': ['MULTI', 'SET a 1', 'DISCARD', 'GET a'],
  'commands in the wrong order': [
    'EXEC',
    'DISCARD',
    'MULTI',
    'MULTI',
    'WATCH a',
    'UNWATCH',
    'EXEC',
    'UNWATCH',
  ],
  'an error while queueing': ['MULTI', 'SET a', 'SET a 1', 'EXEC', 'GET a', 'MULTI', 'NONE', 'EXEC', 'EXEC'],
  'a nested MULTI does not discard the transaction': ['MULTI', 'SET a 1', 'MULTI', 'EXEC', 'GET a'],
  'an error while running': ['SET a x', 'MULTI', 'INCR a', 'SET b 1', 'EXEC', 'GET b'],
  'EXEC with arguments': ['MULTI', 'SET a 1', 'EXEC x', 'GET a', 'EXEC'],
  'a watched key changed by its own client': [
    'SET a 1',
    'WATCH a',
    'SET a 2',
    'MULTI',
    'GET a',
    'EXEC',
    'GET a',
  ],
  'a watched key that is unchanged': ['SET a 1', 'WATCH a b', 'GET a', 'MULTI', 'GET a', 'EXEC'],
  'a watched key that is deleted': ['SET a 1', 'WATCH a', 'DEL a', 'MULTI', 'PING', 'EXEC'],
  'a watched key that does not exist': [
    'WATCH a',
    'DEL a',
    'MULTI',
    'PING',
    'EXEC',
    'WATCH a',
    'SET a 1',
    'MULTI',
    'PING',
    'EXEC',
  ],
  UNWATCH: ['WATCH a', 'SET a 1', 'UNWATCH', 'MULTI', 'PING', 'EXEC'],
  'EXPIRE counts as a change': ['SET a 1', 'WATCH a', 'EXPIRE a 100', 'MULTI', 'PING', 'EXEC'],
  'FLUSHALL with an existing watched key': ['SET a 1', 'WATCH a', 'FLUSHALL', 'MULTI', 'PING', 'EXEC'],
  'FLUSHALL with a missing watched key': ['SET b 1', 'WATCH a', 'FLUSHALL', 'MULTI', 'PING', 'EXEC'],
  'FLUSHDB of another database': [
    'SET a 1',
    'WATCH a',
    'SELECT 5',
    'FLUSHDB',
    'MULTI',
    'PING',
    'EXEC',
    'SELECT 0',
  ],
  'the same key in another database': [
    'WATCH a',
    'SELECT 5',
    'SET a 1',
    'MULTI',
    'PING',
    'EXEC',
    'DEL a',
    'SELECT 0',
  ],
  'RENAME onto a watched key': ['SET a 1', 'SET b 2', 'WATCH b', 'RENAME a b', 'MULTI', 'PING', 'EXEC'],
  'SELECT in a transaction': [
    'MULTI',
    'SELECT 3',
    'SET a 1',
    'SELECT 0',
    'EXEC',
    'SELECT 3',
    'GET a',
    'DEL a',
    'SELECT 0',
  ],
  'a command that is not allowed in a transaction': ['MULTI', 'SHUTDOWN NOSAVE', 'EXEC'],
  'CLIENT GETNAME in a transaction': ['MULTI', 'CLIENT GETNAME', 'PING', 'EXEC'],
  'subcommands named like RESET in a transaction': ['MULTI', 'SLOWLOG RESET', 'LATENCY RESET', 'EXEC'],
};

describe('transactions compared with redis-server', needs('redis-server'), () => {
  const pair = usePair();

  itAnswersAlike(pair, scripts);
});

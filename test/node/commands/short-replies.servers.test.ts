/** Compares commands that no other test covers: QUIT, commands for replicas and clusters, and wrong arguments. */

import { describe, expect, it } from 'vitest';
import { allRows } from '../../../src/node/command-list.ts';
import { itAnswersAlike, usePair } from '../../helpers/compat/compat.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

describe('miscellaneous commands', needs('redis-server'), () => {
  const pair = usePair();

  itAnswersAlike(pair, {
    QUIT: ['SET k 1', 'QUIT'],
    'QUIT in a transaction': ['MULTI', 'SET k 1', 'QUIT'],
    'commands for replicas': [
      'SLAVEOF NO ONE',
      'SLAVEOF a',
      'SLAVEOF a b',
      'SLAVEOF 127.0.0.1 99999999999',
      'REPLCONF',
      'REPLCONF capa eof capa psync2',
      'REPLCONF listening-port x',
      'REPLCONF ip-address',
      'REPLCONF nosuch x',
    ],
    'commands for clusters': [
      'ASKING',
      'READONLY',
      'READWRITE',
      'CLUSTER INFO',
      'CLUSTER NOSUCH',
      'RESTORE-ASKING k 0 x',
      'SET k 1',
      'RESTORE-ASKING k 0 x REPLACE',
    ],
    'unknown scripts': [
      `EVALSHA_RO ${'0'.repeat(40)} 0`,
      'EVALSHA_RO x 0',
      `EVALSHA_RO ${'0'.repeat(40)} 1`,
      ['EVAL', 'return 7', 0],
      'EVALSHA_RO b23a7c3c0ed9ec87cbac6ef3dcb4cd5bdf1d4e1c 0',
    ],
    'wrong numbers of arguments': [
      'CLIENT INFO x',
      'SYNC x',
      'CLUSTER FAILOVER',
      'PSYNC a',
      'WAIT 1',
      'BGSAVE x',
      'BGREWRITEAOF x',
    ],
  });

  it('SCRIPT DEBUG accepts NO', async () => {
    await pair().same('SCRIPT DEBUG NO');
    await pair().same('SCRIPT DEBUG MAYBE');
    await pair().same('SCRIPT DEBUG', 'SCRIPT DEBUG NO x');
  });

  it('HELP of each container lists the same subcommands', async () => {
    const containers = allRows.filter(({ subcommands }) => subcommands?.some(({ name }) => name === 'help'));
    const { redis, node } = await pair().run([
      ...containers.map(({ name }) => [name, 'HELP']),
      'XGROUP HELP',
      'XINFO HELP',
    ]);
    // Descriptions are indented and differ between servers.
    const usages = (replies: string[]): string[] =>
      replies.map((reply) => reply.replaceAll(/^(?:\+ .*|\*\d+)\r\n/gm, ''));
    expect(usages(node)).toEqual(usages(redis));
    expect(containers.length).toBeGreaterThan(10);
  });

  it('CLIENT INFO has the same fields', async () => {
    const { redis, node } = await pair().run(['CLIENT INFO']);
    const names = (reply = ''): string[] => [...reply.matchAll(/([\w-]+)=/g)].map(([, name = '']) => name);
    expect(names(node[0])).toEqual(names(redis[0]));
    expect(names(node[0]).length).toBeGreaterThan(20);
  });
});

describe('cluster commands on a single node', needs('redis-server'), () => {
  const pair = usePair({ directives: ['--cluster-enabled', 'yes'] });

  it('CLUSTER INFO agrees once the servers have counted the masters', async () => {
    // Until two seconds after its start, a server without slots reports a cluster_size of 1.
    await until(async () => {
      const { redis, node } = await pair().run(['CLUSTER INFO']);
      return [redis, node].every(([info = '']) => info.includes('cluster_size:0'));
    }, 'the cluster size');
    await pair().same('CLUSTER INFO');
  });

  itAnswersAlike(pair, {
    'without slots': ['CLUSTER FAILOVER', 'CLUSTER FAILOVER FORCE', 'CLUSTER FAILOVER x', 'GET k'],
  });
});

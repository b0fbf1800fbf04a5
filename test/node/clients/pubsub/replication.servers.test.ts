/** Tests that replicas of either engine deliver messages, and that the append only file contains none. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Subscriber } from '../../../helpers/clients/subscriber.ts';
import { needs, pairsWithBundled } from '../../../helpers/servers/engines.ts';
import { startStandalone, startUndelayed } from '../../../helpers/servers/standalone.ts';

describe('Pub/Sub and replication', needs('redis-server'), () => {
  it.each(pairsWithBundled)('from %s to %s', async (masterEngine, replicaEngine) => {
    const master = await startUndelayed(masterEngine, '--appendonly', 'yes');
    await using replica = await startStandalone(replicaEngine, ['--replicaof', `127.0.0.1 ${master.port}`]);
    await replica.untilInfo('master_link_status', 'up');
    using subscriber = await Subscriber.open(replica.port);
    await subscriber.take('ssubscribe', 'SUBSCRIBE a last', 'SSUBSCRIBE a');
    subscriber.received = '';
    const { client } = master;
    expect(await client.call('PUBLISH', 'a', 'alone')).toBe(0);
    await client.pipeline([
      ['SELECT', 2],
      ['MULTI'],
      ['SET', 'k', 'v'],
      ['PUBLISH', 'a', 'in a transaction'],
      ['SPUBLISH', 'a', 'of a shard'],
      ['EXEC'],
      ['EVAL', "redis.call('publish', 'a', 'from a script')", 0],
      ['EVAL', "redis.set_repl(redis.REPL_AOF); redis.call('publish', 'a', 'kept back')", 0],
      ['PUBLISH', 'last', 'end'],
    ]);
    const output = await subscriber.take('end\r\n');
    const texts = [...output.matchAll(/message\r\n\$\d+\r\n\w+\r\n\$\d+\r\n(.*)\r\n/g)].map(
      ([, text]) => text,
    );
    expect(texts).toEqual(['alone', 'in a transaction', 'of a shard', 'from a script', 'end']);
    // PUBLISH on a replica reaches its own subscribers only.
    expect(await replica.client.call('PUBLISH', 'a', 'x')).toBe(1);
    const dir = join(String(((await client.call('CONFIG', 'GET', 'dir')) as Buffer[])[1]), 'appendonlydir');
    const kept = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'latin1'));
    expect(kept.join('')).toMatch(/SET\r\n\$1\r\nk/);
    expect(kept.join('').toLowerCase()).not.toContain('publish');
  });
});

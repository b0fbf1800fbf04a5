/**
 * Tests that streams and their groups survive replication with redis-server, RDB and append only files, and which
 * commands affect WATCH and the write count.
 */

import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/core/random.ts';
import { type Command, usePair } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { untilIs } from '../../../helpers/servers/servers.ts';
import { replicate } from '../../../helpers/servers/standalone.ts';
import { commandsOf, seed, start, told, write } from './replication-and-persistence.shared.ts';

describe.each([
  ['redis-server', 'bundled'],
  ['bundled', 'redis-server'],
] as const)('%s as master, %s as replica', (masterEngine, replicaEngine) => {
  it(`streams and groups are identical (seed ${seed})`, needs('redis-server'), async () => {
    const random = seededRandom(seed);
    const [master, replica] = [await start(masterEngine), await start(replicaEngine)];
    expect(await write(master, commandsOf(random, 600, 1))).toBeGreaterThan(300);
    await replicate(replica, master);
    expect(await write(master, commandsOf(random, 1500, 601))).toBeGreaterThan(700);
    await master.client.text('SET', 'mark', 'end');
    await untilIs(async () => String(await replica.client.call('GET', 'mark')), 'end');
    const unsent = ['seen-time', 'entries-read', 'lag'];
    expect(await told(replica, unsent)).toEqual(await told(master, unsent));
    expect(await replica.client.text('DEBUG', 'DIGEST')).toBe(await master.client.text('DEBUG', 'DIGEST'));
  });
});

/** Each command runs between WATCH and EXEC. */
const watched: readonly Command[] = [
  'XADD s 9-0 a 1',
  'XDEL s 1-0',
  'XDEL s 77-0',
  'XTRIM s MAXLEN 3',
  'XTRIM s MAXLEN 300',
  'XSETID s 50-0',
  'XGROUP CREATE s new 0',
  'XGROUP CREATE none new 0 MKSTREAM',
  'XGROUP CREATECONSUMER s g dora',
  'XREADGROUP GROUP g anna COUNT 1 STREAMS s >',
  'XREADGROUP GROUP g anna STREAMS s 0',
  'XREADGROUP GROUP g emil NOACK STREAMS s >',
  'XCLAIM s g bob 0 1-0',
  'XCLAIM s g bob 0 3-0 FORCE JUSTID',
  'XCLAIM s g bob 0 88-0 LASTID 60-0',
  'XAUTOCLAIM s g carl 0 0',
  'XACK s g 1-0 2-0 3-0',
  'XACK s g 1-0',
  'XGROUP SETID s g 0',
  'XGROUP DELCONSUMER s g anna',
  'XGROUP DESTROY s g',
];

describe('commands that count as changes of a stream', needs('redis-server'), () => {
  const pair = usePair();

  it.each([2, 3] as const)('are the same for WATCH and the write count, with RESP%i', async (resp) => {
    await pair().reset(resp);
    await pair().run([...[1, 2, 3, 4, 5].map((n) => `XADD s ${n}-0 a 1`), 'XGROUP CREATE s g 0']);
    await pair().run(['XREADGROUP GROUP g anna COUNT 1 STREAMS s >']);
    for (const command of watched) {
      const [redisBefore = 0, nodeBefore = 0] = await pair().writeCounts();
      await pair().same('WATCH s none', 'PING');
      await pair().run([command]);
      await pair().same('MULTI', 'PING', 'EXEC');
      const [redisAfter = 0, nodeAfter = 0] = await pair().writeCounts();
      expect([command, nodeAfter - nodeBefore]).toEqual([command, redisAfter - redisBefore]);
    }
  });
});

/** Exchanges RDB values with redis-server in both directions, and compares how both handle corrupt ones. */

import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/core/random.ts';
import { typeRows } from '../../../../src/node/keyspace/types/types.ts';
import { type Command, usePair } from '../../../helpers/compat/compat.ts';
import { withChecksum } from '../../../helpers/data/rdb-file.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import { payloads } from '../../../protocol/rdb/payloads.ts';

const kept = new Set<string>(typeRows.map(({ name }) => name));
const recorded = payloads.filter(({ typeName }) => kept.has(typeName));
const latin1 = (bytes: Buffer): string => bytes.latin1Slice();
const CHECKSUM_BYTES = 8;

describe('RDB values exchanged with redis-server', needs('redis-server'), () => {
  const pair = usePair({ directives: ['--sanitize-dump-payload', 'yes'] });
  const LOOK: readonly Command[] = ['DEBUG DIGEST-VALUE k', 'OBJECT ENCODING k', 'TYPE k'];

  it('cover all types that the node supports', () => {
    expect([...new Set(recorded.map(({ typeName }) => typeName))].sort()).toEqual(
      [...kept].filter((name) => name !== 'string' && name !== 'vectorset').sort(),
    );
  });

  it.each(recorded.map((each) => [each.name, each] as const))(
    '%s',
    async (_name, { commands, payload, digest }) => {
      await pair().reset();
      await pair().same(['RESTORE', 'k', 0, latin1(payload)], ...LOOK);
      const [digestReply, dump = ''] = (await pair().run(['DEBUG DIGEST-VALUE k', 'DUMP k'])).node;
      expect(digestReply).toContain(digest);
      // redis-server must read the node's payload as the same value.
      const ours = dump.slice(dump.indexOf('\r\n') + 2, -2);
      await pair().same('DEL k', ['RESTORE', 'k', 0, ours], ...LOOK);
      if (commands.length === 0) return;
      await pair().same('DEL k', ...commands, ...LOOK);
      expect((await pair().run(['DEBUG DIGEST-VALUE k'])).node[0]).toContain(digest);
    },
  );

  it('are rejected if corrupt, or restore as the same value as in redis-server', async () => {
    const seed = 20_240_817;
    const random = seededRandom(seed);
    await pair().reset();
    const damaged = Array.from({ length: 1500 }, () => {
      const { payload, name } = recorded[random.below(recorded.length)] as (typeof recorded)[number];
      const bytes = Buffer.from(payload);
      const at = 1 + random.below(bytes.length - CHECKSUM_BYTES - 3);
      bytes[at] = (bytes[at] as number) ^ (1 << random.below(8));
      return { name, at, bytes: withChecksum(bytes.subarray(0, -8)) };
    });
    const replies = await pair().run(
      damaged.flatMap(({ bytes }): Command[] => [
        ['RESTORE', 'k', 0, latin1(bytes), 'REPLACE'],
        'DEBUG DIGEST-VALUE k',
        'DEL k',
      ]),
    );
    let refused = 0;
    for (const [index, { name, at }] of damaged.entries()) {
      const of = (texts: readonly string[]): string[] => texts.slice(index * 3, index * 3 + 3);
      if (of(replies.node)[0] === '-ERR Bad data format\r\n') refused++;
      else expect([seed, name, at, ...of(replies.node)]).toEqual([seed, name, at, ...of(replies.redis)]);
    }
    expect(refused).toBeGreaterThan(100);
    await expect(pair().same('EXISTS k')).resolves.toBeUndefined();
  });
});

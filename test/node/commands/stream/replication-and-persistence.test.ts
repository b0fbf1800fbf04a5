/**
 * Tests that streams and their groups survive replication with redis-server, RDB and append only files, and which
 * commands affect WATCH and the write count.
 */

import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/core/random.ts';
import { rewriteAof } from '../../../helpers/servers/standalone.ts';
import { commandsOf, KEYS, seed, start, told, write } from './replication-and-persistence.shared.ts';

describe('streams in append only files', () => {
  it.each(['yes', 'no'])(
    `are restored with their groups, aof-use-rdb-preamble %s (seed ${seed})`,
    async (preamble) => {
      const random = seededRandom(seed);
      const node = await start('bundled', '--appendonly', 'yes', '--aof-use-rdb-preamble', preamble);
      await write(node, commandsOf(random, 600, 1));
      const unsent = [
        'seen-time',
        ...(preamble === 'no' ? ['recorded-first-entry-id', 'radix-tree-keys', 'radix-tree-nodes'] : []),
      ];
      // A rewritten AOF cannot contain pending entries that were deleted from the stream, so remove them.
      await write(
        node,
        KEYS.flatMap((key) =>
          ['g', 'h'].map((group) => ['XAUTOCLAIM', key, group, 'anna', '0', '0', 'COUNT', '1000']),
        ),
      );
      await rewriteAof(node);
      const before = await told(node, unsent);
      const digest = await node.client.text('DEBUG', 'DIGEST');
      await node.client.text('DEBUG', 'LOADAOF');
      expect(await told(node, unsent)).toEqual(before);
      await node.client.text('DEBUG', 'RELOAD');
      expect(await told(node, unsent)).toEqual(before);
      expect(await node.client.text('DEBUG', 'DIGEST')).toBe(digest);
    },
  );
});

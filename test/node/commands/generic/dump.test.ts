/** Compares DUMP and RESTORE byte by byte with redis-server. */

import { describe, expect, it } from 'vitest';
import { withChecksum } from '../../../helpers/data/rdb-file.ts';

describe('RESTORE of an unsupported type', () => {
  it('is rejected and keeps the existing key', async () => {
    const { startStandalone } = await import('../../../helpers/servers/standalone.ts');
    await using server = await startStandalone('bundled');
    await server.client.text('SET', 'a', 'old');
    // A hash with field expiry and a valid checksum.
    const payload = withChecksum(Buffer.from([24, 1, 1, 97, 10, 0]));
    await expect(server.client.text('RESTORE', 'a', 0, payload, 'REPLACE')).rejects.toThrow(
      'ERR Bad data format',
    );
    expect(await server.client.text('GET', 'a')).toBe('old');
    expect(server.log.at(-1)).toContain('RESTORE refuses a payload: integrity check failed: ');
  });
});

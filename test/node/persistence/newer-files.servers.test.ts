import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { recordedFile } from '../../fixtures/rdb/files.ts';
import { plainOf } from '../../helpers/data/readable-data.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';

describe('loading files of newer servers', needs('redis-server'), () => {
  it('keeps a stream length that differs from the number of entries, as redis-server does', async () => {
    const dir = tempDir();
    writeFileSync(join(dir, 'dump.rdb'), recordedFile('streamLength'));
    const commands = [
      ['DBSIZE'],
      ['GET', 'other'],
      ['XLEN', 's'],
      ['XRANGE', 's', '-', '+'],
      ['XINFO', 'STREAM', 's'],
      ['XADD', 's', '2-1', 'f', 'v'],
      ['XDEL', 's', '1-2'],
      ['XLEN', 's'],
      ['DUMP', 's'],
      ['XTRIM', 's', 'MAXLEN', 2],
      ['XLEN', 's'],
      ['XTRIM', 's', 'MAXLEN', 0],
      ['XLEN', 's'],
      ['XINFO', 'STREAM', 's'],
      ['EXISTS', 's'],
      ['XADD', 's', '3-1', 'f', 'v'],
      ['XINFO', 'STREAM', 's'],
    ];
    const [own, other] = await Promise.all(
      (['bundled', 'redis-server'] as const).map(async (engine) => {
        const server = await startStandalone(engine, ['--dir', dir]);
        const replies = await server.client.pipeline(commands);
        await server.stop();
        return replies.map((reply, index) => [commands[index]?.join(' '), plainOf(reply)]);
      }),
    );
    expect(own).toEqual(other);
    expect(own?.[2]).toEqual(['XLEN s', 4]);
  });
});

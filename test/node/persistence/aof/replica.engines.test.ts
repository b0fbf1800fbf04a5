import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { tempDir } from '../../../helpers/data/temp-dirs.ts';
import { inTier, needs } from '../../../helpers/servers/engines.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { replicate, startForTest } from '../../../helpers/servers/standalone.ts';

describe('the append only file of a replica', () => {
  for (const engine of inTier(['bundled', 'redis-server']))
    it(`is rewritten after a full sync with a ${engine} master`, needs(engine), async () => {
      const dir = tempDir();
      const master = await startForTest(engine, '--repl-diskless-sync-delay', '0');
      await master.client.text('SET', 'from the master', '1');
      const replica = await startForTest('bundled', '--dir', dir, '--appendonly', 'yes');
      await replica.client.text('SET', 'its own', '1');
      await replicate(replica, master);
      await replica.untilInfo('aof_rewrite_in_progress', '0');
      await master.client.pipeline([['SELECT', 2], ['MULTI'], ['INCR', 'n'], ['INCR', 'n'], ['EXEC']]);
      await master.client.text('SET', 'gone soon', '1', 'PX', '50');
      await master.untilInfo('expired_keys', '1');
      const increment = (): string => {
        const manifest = readFileSync(join(dir, 'appendonlydir', 'appendonly.aof.manifest'), 'latin1');
        const [, name = ''] = /file (\S+) seq \d+ type i\n$/.exec(manifest) ?? [];
        return readFileSync(join(dir, 'appendonlydir', name), 'latin1');
      };
      await until(() => /DEL\r\n\$9\r\ngone soon\r\n$/.test(increment()), 'the deletion in the file');
      expect(increment()).toMatch(/MULTI\r\n\*2\r\n\$6\r\nSELECT\r\n\$1\r\n2\r\n.*EXEC\r\n/s);
      const digest = await master.client.text('DEBUG', 'DIGEST');
      await replica.stop();
      const alone = await startForTest('bundled', '--dir', dir, '--appendonly', 'yes');
      expect(await alone.client.text('EXISTS', 'its own')).toBe('0');
      expect(await alone.client.text('DEBUG', 'DIGEST')).toBe(digest);
    });
});

/** What trib decides about a CONFIG REWRITE, with and without the file at hand. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bulkArray } from '../../src/protocol/resp/encode.ts';
import { askRewrite, sideEffectsOf } from '../../src/survey/rewrite-risk.ts';
import { foreseeLock } from '../../src/sync/save-lock.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { serve } from '../helpers/fakes/scripted-node.ts';

it.each([
  ['has the line of its user', 'user app on nopass\n', false, false],
  ['lacks that line', 'include users.conf\n', true, false],
  ['is on another machine', undefined, true, true],
])('A file that %s', async (_, text, isRisky, hasEffects) => {
  const file = join(tempDir(), 'redis.conf');
  if (text !== undefined) writeFileSync(file, text);
  const { client } = await serve('7.4.0', `config_file:${file}`, {
    ACL: bulkArray(['user app on nopass', 'user default on nopass']),
    'CONFIG GET aclfile': bulkArray(['aclfile', '']),
    CONFIG: bulkArray([]),
  });
  const rewrite = await askRewrite(client);
  expect([rewrite?.risk !== undefined, sideEffectsOf([rewrite]).length > 0]).toEqual([isRisky, hasEffects]);
  expect(JSON.stringify(await foreseeLock([client])).includes('accept writes again')).toBe(isRisky);
});

/** When a rewrite of its configuration file may add a password of the source to that file. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bulk, bulkArray } from '../../src/protocol/resp/encode.ts';
import { mayAddPassword } from '../../src/sync/file-password.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { testPool } from '../helpers/fakes/step-context.ts';

async function judge(settings: Record<string, string>, text: string | undefined, stats = '') {
  const server = await scriptedServer(([command, , name = '']) =>
    command === 'CONFIG' ? bulkArray([name, settings[name] ?? '']) : bulk(stats),
  );
  onTestFinished(() => server.stop());
  const file = join(tempDir(), 'redis.conf');
  if (text !== undefined) writeFileSync(file, text);
  return mayAddPassword(testPool().whoeverIsAt(server.address), file);
}

it.each([
  ['is on another machine', true, undefined],
  ['has it', false, 'port 6379\r\n  requirepass "redis"\r\n'],
  ['has it for another setting', false, 'primaryauth redis\n'],
  ['has that word only in a path and a comment', true, 'dir /var/lib/redis\n# requirepass redis\n'],
  ['has a longer password', true, 'requirepass redis2\n'],
  ['is too large to be read', true, `requirepass redis\n${'#'.repeat(2 ** 21)}`],
])('If the file %s, the password may be added: %s', async (_, isAdded, text) => {
  expect(await judge({ requirepass: 'redis' }, text)).toBe(isAdded);
});

it.each([
  ['calls=1,usec=9,rejected_calls=0,failed_calls=0', false],
  ['calls=1,usec=9,rejected_calls=0,failed_calls=1', true],
  ['calls=0,usec=0,rejected_calls=1,failed_calls=0', true],
])('After rewrites with %s, it may be added: %s', async (counts, isAdded) => {
  expect(await judge({ requirepass: 'redis' }, undefined, `cmdstat_config|rewrite:${counts}`)).toBe(isAdded);
});

it('A password with umlauts is found in the file', async () => {
  const requirepass = Buffer.from('grün').toString('latin1');
  expect(await judge({ requirepass }, 'requirepass grün')).toBe(false);
});

it('The passphrase of a TLS key counts, and a server without secrets has none to add', async () => {
  expect([await judge({ 'tls-key-file-pass': 'secret' }, ''), await judge({}, '')]).toEqual([true, false]);
});

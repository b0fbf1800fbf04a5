import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';

const temp = useTempDir();

function serve(env: Record<string, string>, ...words: string[]) {
  const program = join(import.meta.dirname, '../../../scripts/service.mjs');
  return spawnSync(process.execPath, [program, ...words], {
    env: { ...process.env, TMPDIR: temp(''), ...env },
    encoding: 'utf8',
  });
}

it('The image refuses two passwords, with which it would never be healthy', () => {
  expect(serve({ REDISCLI_AUTH: 'one' }, '--requirepass', 'other')).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('different passwords'),
  });
});

it('The image takes REDIS_PASSWORD for the password of its nodes', () => {
  expect(serve({ REDIS_PASSWORD: 'one' }, '--requirepass', 'other').stderr).toContain('different passwords');
  expect(serve({ REDIS_PASSWORD: 'one', REDISCLI_AUTH: 'other' }).stderr).toContain('REDIS_PASSWORD differs');
});

it.each([
  ['REDIS_TLS_ENABLED', 'yes', true],
  ['VALKEY_PASSWORD_FILE', '/run/secrets/password', true],
  ['REDIS_ARGS', '--requirepass one', true],
  ['REDIS_TLS_ENABLED', 'no', false],
  ['REDIS_ARGS', '--maxmemory 1gb', false],
])('The image exits for %s=%s, which asks for protection: %s', (name, value, exits) => {
  // The number of masters is wrong, so that the image exits even if it ignores the variable.
  expect(serve({ [name]: value, MASTERS: 'none' }).stderr.includes(`does not read ${name}`)).toBe(exits);
});

/** The files of commit d13d3cb9 (0.4.0). */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { clusterIn, copyOf, ports, released, startKept, useSetUp } from './data.shared.ts';
import { ask, expectMovedKeys, resumeAndRestore, startNodes, upTo } from './moves.shared.ts';

useSetUp();

/** A reshard was killed together with its target, whose snapshot lacks 48 keys. */
async function startCrashed(name: 'durable' | 'lost') {
  const copy = copyOf(`0.4.0-d13d3cb9/${name}`);
  await startNodes(clusterIn(copy));
  const env = { XDG_STATE_HOME: join(copy, 'state') };
  const resume = (...flags: string[]) => trib(['resume', `127.0.0.1:${ports[0]}`, ...flags], { env });
  return { resume, env };
}

it('resume recovers the keys of a durable move', async () => {
  const { env } = await startCrashed('durable');
  await resumeAndRestore(env);
  expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-3999 /);
  await expectMovedKeys();
});

it('resume tells of the keys that a move without copies has lost', async () => {
  const { resume } = await startCrashed('lost');
  const { code, stdout } = await resume('--yes', '--json');
  const { error, account } = JSON.parse(stdout);
  expect([code, error.message, account.doubt]).toEqual([
    1,
    expect.stringMatching(/\b48 keys/),
    expect.any(String),
  ]);
});

it('up serves the keys and sync continues; the profiles, the topology file, the backup and the plans work', async () => {
  const copy = copyOf('0.4.0-d13d3cb9');
  const env = { XDG_CONFIG_HOME: join(copy, 'config') };
  const output = async (...words: string[]): Promise<string> => {
    const { code, stdout, stderr } = await trib(words, { env });
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
  await Promise.all(['source', 'target'].map((name) => startKept(join(copy, name), env)));
  for (const profile of ['@source', '@target']) await output('check', profile);
  await output('diff', join(copy, 'exported.yaml'));
  const state = join(copy, 'sync-state');
  await output(
    'sync',
    '@target',
    '--from',
    '@source',
    '--once',
    '--yes',
    '--allow-data-loss',
    '--state-dir',
    state,
  );
  const keys = async (): Promise<string[]> => (await output('keys', '@target')).trim().split('\n').sort();
  expect(await keys()).toEqual(
    [...upTo(30).map((number) => `old:${number}`), 'fields', 'later', 'plain'].sort(),
  );
  const original = join(released, '0.4.0-d13d3cb9');
  await output('verify', '@target', '--from', join(original, 'backup'));

  for (const index of [0, 1, 2]) await ask(index, 'FLUSHALL');
  // The name of the file has the original port.
  const plan = join(copy, 'plans/restore-range.json');
  const file = readdirSync(join(original, 'backup')).find((name) => name.includes('-15900-')) ?? '';
  const path = JSON.stringify(join(original, 'backup', file));
  writeFileSync(plan, readFileSync(plan, 'utf8').replace(/"\/COPY[^"]*"/, path));
  await output('apply', plan, '--yes');
  expect(await Promise.all([0, 1, 2].map(async (index) => (await ask(index, 'DBSIZE')) !== '0'))).toEqual([
    true,
    false,
    false,
  ]);
  await output('apply', join(copy, 'plans/reshard-durable.json'), '--yes');
  expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-999 /);
});

/** The files of commit d13d3cb9 (0.4.0). */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { textAt } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { copyOf, ports, released, startKept, useSetUp } from './data.shared.ts';

useSetUp();

const ask = (index: number, ...words: string[]): Promise<string> => textAt(ports[index] ?? 0, ...words);
const upTo = (count: number): string[] => Array.from({ length: count }, (_, index) => String(index + 1));

/** A reshard was killed together with its target, whose snapshot lacks 48 keys. */
async function startCrashed(name: 'durable' | 'lost') {
  const copy = copyOf(`d13d3cb9/${name}`);
  for (const folder of readdirSync(copy).filter((one) => /^\d+$/.test(one))) {
    const node = startTrib(['node', join(copy, folder, 'redis.conf'), '--dir', join(copy, folder)]);
    onTestFinished(async () => {
      node.signal('SIGKILL');
      await node.ended;
    });
  }
  for (const index of [0, 1, 2])
    await until(
      async () => (await ask(index, 'CLUSTER', 'INFO').catch(String)).includes('state:ok'),
      'the cluster',
    );
  const env = { XDG_STATE_HOME: join(copy, 'state') };
  const resume = (...flags: string[]) => trib(['resume', `127.0.0.1:${ports[0]}`, ...flags], { env });
  return { resume, moves: join(copy, 'state/trib/moves') };
}

it('resume puts back the keys of a durable move', async () => {
  const { resume, moves } = await startCrashed('durable');
  expect((await resume('--dry-run')).stdout).toMatch(/1\. put back 48 keys .* deleted can be among them/);
  const { code, stdout, stderr } = await resume('--yes');
  expect(code, stdout + stderr).toBe(0);
  expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-3999 /);
  const client = new Cluster([{ host: '127.0.0.1', port: ports[0] ?? 0 }]);
  onTestFinished(() => client.disconnect());
  for (const [prefix, numbers] of Object.entries({ key: upTo(200), '{key:4}': upTo(100) }))
    expect(await Promise.all(numbers.map((number) => client.get(`${prefix}:${number}`)))).toEqual(numbers);
  const [hash, list, expiry] = ['{key:24}:hash', '{key:24}:list', 4_102_444_800_000];
  expect(await client.hgetall(hash)).toEqual({ a: '1', b: '2' });
  expect(await client.call('HPEXPIRETIME', hash, 'FIELDS', 2, 'a', 'b')).toEqual([expiry, -1]);
  expect(await client.lrange(list, 0, -1)).toEqual(['x', 'y']);
  expect(Math.abs((await client.pexpiretime(list)) - expiry)).toBeLessThan(60_000);
  expect(existsSync(moves)).toBe(false);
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
  const copy = copyOf('d13d3cb9');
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
  const original = join(released, 'd13d3cb9');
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

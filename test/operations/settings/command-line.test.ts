/** The arguments and the output of `trib config` and `trib acl`. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startCluster, type TestCluster, type TestNode } from '../../../src/testing/index.ts';
import { expectOutput, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { valuesOf } from './settings.shared.ts';

simulated();

let cluster: TestCluster;
let [first, last] = [] as unknown as [TestNode, TestNode];
beforeAll(async () => {
  cluster = await startCluster();
  [first, , last] = cluster.nodes as [TestNode, TestNode, TestNode];
});
afterAll(() => cluster.stop());

const run = (line: string) => trib(line.replace('SEED', first.address).split(' '));

it.each([
  ['config set SEED requirepass sesame', 'does not belong'],
  ['config set SEED hz 10 primaryauth=sesame', 'does not belong'],
  ['config set SEED tls-key-file-pass --sesame', 'Unknown flag.'],
  ['config set SEED requirepass', 'no password'],
  ['config set SEED save 60 1', 'quote a VALUE'],
  ['config diff SEED --rewrite', 'only works with'],
  ['acl sync SEED', 'Missing --from'],
])('refuses %s', async (line, text) => {
  const { code, stdout, stderr } = await run(line);
  expect([code, stderr]).toEqual([2, expect.stringContaining(text)]);
  expect(stdout + stderr).not.toContain('sesame');
});

it.each([
  ['slowlog-log-slower-than', '-1'],
  ['save', ''],
])('takes %s "%s"', async (name, value) => {
  await first.call('CONFIG', 'SET', 'save', '9999 1');
  expect((await run(`config set SEED ${name} ${value} --yes`)).code).toBe(0);
  expect(await valuesOf(cluster.nodes, name)).toEqual([value]);
});

it('compares secrets without showing them, and gets advice from check that works', async () => {
  await last.call('CONFIG', 'SET', 'masterauth', 'sesame', 'maxmemory-policy', 'allkeys-lru');
  await last.call('ACL', 'SETUSER', 'app', 'on');
  expect((await run('config diff SEED')).stdout).toContain(`  (secret): ${last.address}\n`);
  for (const [, line = ''] of (await run('check SEED')).stdout.matchAll(
    /trib ((?:config set|acl sync) [^`\n]*)/g,
  ))
    await run(`${line.replace('VALUE', 'noeviction').replace('NODE', last.address)} --yes`);
  expect(JSON.parse((await run('config diff SEED --json')).stdout).differences).toMatchObject([
    { name: 'masterauth', groups: [{ value: '' }, { value: null }] },
  ]);
  expect((await run('acl diff SEED')).stdout).toBe('[OK] The users are the same on 3 nodes.\n');
});

it('does not take a node that is down for equal', async () => {
  await last.kill();
  expectOutput(await run('acl diff SEED'), 1, 'are unknown');
  expect((await run('config set SEED hz 20 --yes')).code).toBe(5);
});

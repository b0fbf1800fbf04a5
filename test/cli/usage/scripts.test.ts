/** Lines that scripts and operators type: resume without a plan, keys that look like addresses, and --password. */
import { expect, it } from 'vitest';
import { beginsWithKey } from '../../../src/operations/locate/first-word.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { expectFailure, expectOutput, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

const typed = (line: string, env = {}) => trib(line.split(' '), { env });

it.each(['resume', 'resume --forget'])('trib %s has a reason for nothing, and --if-exists', async (line) => {
  const refused = await typed(`${line} --json`);
  expect([refused.code, JSON.parse(refused.stdout).error.reason]).toEqual([2, 'nothing-to-resume']);
  expectOutput(await typed(`${line} --if-exists`), 0, 'There is nothing to resume.');
  const accepted = await typed(`${line} --if-exists --json`);
  expect(JSON.parse(accepted.stdout)).toMatchObject({ ok: true, changed: false, unchanged: true });
});

it.each([
  ['session:4 session:8', true],
  ['user:42 cart:7', true],
  ['user:7000 user:7001', true],
  ['redis-1:6379 user:42', false],
  ['gateway:443 user:42', false],
  ['10.0.0.1:80 user:42', false],
  ['@prod user:42', false],
])('locate %s begins with a key: %s', (line, expected) => {
  expect(beginsWithKey(line.split(' '))).toBe(expected);
});

it('locate finds several keys in the default cluster, and explains a key that passes for a host', async () => {
  await using cluster = await startCluster({ masters: 1 });
  const env = { TRIB_CLUSTER: cluster.nodes[0]?.address };
  const { stdout } = await typed('locate session:4 session:8 --json', env);
  expect(JSON.parse(stdout).keys).toMatchObject([{ key: 'session:4' }, { key: 'session:8' }]);
  expectFailure(await typed('locate user.invalid:7000 cart', env), 3, 'is a key, name the cluster before it');
});

it('--password is --pass, and stays as secret', async () => {
  await using cluster = await startCluster({ masters: 1, password: 'Zq7-geheim' });
  const seed = cluster.nodes[0]?.address;
  for (const line of [
    `info ${seed} --password Zq7-geheim`,
    `--password Zq7-geheim info ${seed}`,
    `call --password Zq7-geheim ${seed} ping`,
    `--cluster info ${seed} --password Zq7-geheim`,
  ])
    expect((await typed(line)).code, line).toBe(0);
  for (const line of [
    `check Zq7-geheim --password=Zq7-geheim`,
    `call ${seed} ping --password Zq7-geheim`,
    `reshard ${seed} --password Zq7-geheim --json`,
    `rebalance ${seed} --password=Zq7-geheim --nonsense`,
  ])
    expect(JSON.stringify(await typed(line)), line).not.toContain('Zq7-geheim');
});

it('--tls-groups refuses an unknown group', async () => {
  expectFailure(await typed('check 127.0.0.1:7000 --tls --insecure --tls-groups x'), 2, '--tls-groups names');
});

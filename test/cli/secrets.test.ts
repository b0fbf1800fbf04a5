import { afterAll, beforeAll, expect, it } from 'vitest';
import { replicate } from '../../src/index.ts';
import { startCluster } from '../../src/testing/index.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { trib } from '../helpers/programs/run.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const password = 'sesame';
let cluster: Awaited<ReturnType<typeof startCluster>>;
let seed: string;

beforeAll(async () => {
  cluster = await startCluster({ masters: 3, password });
  seed = `${cluster.nodes[0]?.address}`;
});
afterAll(() => cluster.stop());

it.each([
  'sesame',
  'check sesame',
  'check SEED --passsesame',
  'check SEED --tls --cacert sesame',
  'config sesame',
  'apply sesame',
  'restore SEED sesame',
  'del-node SEED sesame',
  'del-node SEED redis://:sesame@127.0.0.1:1',
  'rebalance SEED --by sesame',
  'rebalance SEED --threshold sesame',
])('no output repeats the password in: trib %s', async (line) => {
  for (const mode of [[], ['--json'], ['--events']]) {
    const words = [...line.replace('SEED', seed).split(' '), ...mode];
    const { code, stdout, stderr } = await trib(words, { env: { REDISCLI_AUTH: password } });
    expect(code).toBe(2);
    expect(stdout + stderr).not.toContain(password);
  }
});

it('no error of the library repeats it', async () => {
  const events = replicate({ seeds: `redis://:${password}@${seed}`, replica: password, master: seed });
  const error = await eventsOf(events).catch((thrown) => thrown);
  expect(error.code).toBe('usage');
  expect(error.stack + JSON.stringify(error)).not.toContain(password);
});

it('a password that is a word, a host or a port changes no message', async () => {
  const refusalOf = async (word: string) =>
    (await trib(['check', seed], { env: { REDISCLI_AUTH: word } })).stderr;
  const usual = await refusalOf('unusual');
  for (const word of ['password', ...seed.split(':')]) expect(await refusalOf(word)).toBe(usual);
});

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Ran, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startAlone, startCluster } from '../../helpers/servers/clusters.ts';

const stranger = '0123456789'.repeat(4);
const notEmpty =
  'is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or contains some key in database 0.';

const cluster = (...words: string[]): Promise<Ran> => trib(['--cluster', ...words]);
const lastLine = ({ stdout }: Ran): string | undefined => stdout.trimEnd().split('\n').at(-1);

describe('--cluster decides like redis-cli', () => {
  let live: LiveCluster;
  const at = (index: number): string => live.addresses[index] ?? '';
  const reshard = (from: string, to: string): Promise<Ran> =>
    cluster(
      'reshard',
      at(0),
      '--cluster-from',
      from,
      '--cluster-to',
      to,
      '--cluster-slots',
      '1',
      '--cluster-yes',
    );
  beforeAll(async () => {
    live = await startCluster(3, { engine: 'bundled', spares: 5, nodeTimeoutMs: 500 });
  });
  afterAll(() => live?.stop());

  it('prints its refusals on standard output, and the advice of trib on standard error', async () => {
    const ran = await Promise.all([
      cluster('create', at(0), at(1), at(2), '--cluster-yes'),
      cluster('add-node', at(1), at(0)),
      cluster('add-node', at(3), at(0), '--cluster-slave', '--cluster-master-id', stranger),
      cluster('del-node', at(0), stranger),
      cluster('del-node', at(0), live.idOf(1)),
      reshard('all', stranger),
      cluster('rebalance', at(0), '--cluster-weight', `${stranger}=1`),
    ]);
    expect(ran.map((each) => [each.code, lastLine(each)])).toEqual([
      [5, `[ERR] Node ${at(0)} ${notEmpty}`],
      [5, `[ERR] Node ${at(1)} ${notEmpty}`],
      [2, `[ERR] No such master ID ${stranger}`],
      [2, `[ERR] No such node ID ${stranger}`],
      [5, `[ERR] Node ${at(1)} is not empty! Reshard data away and try again.`],
      [2, `*** The specified node (${stranger}) is not known or not a master, please retry.`],
      [2, `*** No such master node ${stranger}`],
    ]);
    for (const { stderr } of ran) expect(stderr.trim().split('\n').length).toBeGreaterThan(1);
  });

  it('leaves JSON and the form without --cluster as they are', async () => {
    const [json, own] = await Promise.all([
      cluster('del-node', at(0), stranger, '--json'),
      trib(['del-node', at(0), stranger]),
    ]);
    expect(JSON.parse(json.stdout)).toMatchObject({ ok: false, error: { exitCode: 2 } });
    expect([own.code, own.stdout]).toEqual([2, '']);
  });

  it('succeeds if there is nothing to remove or to move', async () => {
    expect((await cluster('del-node', at(3), live.idOf(3))).code).toBe(0);
    expect((await cluster('add-node', at(3), at(0))).code).toBe(0);
    const idle = await reshard(live.idOf(3), live.idOf(1));
    expect([idle.code, lastLine(idle)]).toEqual([0, expect.stringContaining('Nothing was changed.')]);
    const moved = await reshard(`${live.idOf(1)},${live.idOf(0)}`, live.idOf(1));
    expect([moved.code, moved.stdout]).toEqual([0, expect.stringContaining('Moving slot 0 from')]);
  });

  it('passes while a node without slots is down, but not a master with slots', async () => {
    await live.kill(3);
    await live.call(0, 'CLUSTER', 'SETSLOT', 1, 'MIGRATING', live.idOf(1));
    const fixed = await cluster('fix', at(0));
    const [own, checked, balanced, filled] = await Promise.all([
      trib(['check', at(0)]),
      cluster('check', at(0)),
      cluster('rebalance', at(0)),
      cluster('rebalance', at(0), '--cluster-use-empty-masters'),
    ]);
    // The last command asks for slots on the node that is down.
    expect([own.code, filled.code]).toEqual([1, 5]);
    for (const { code, stdout } of [fixed, checked, balanced]) {
      expect([code, stdout]).toEqual([0, expect.not.stringContaining('[ERR]')]);
      expect(stdout).toContain(`[WARNING] Node ${at(3)} is unreachable`);
    }
    await live.kill(2);
    const [failed, refused] = await Promise.all([cluster('check', at(0)), cluster('fix', at(0))]);
    expect([failed.code, refused.code]).toEqual([1, 5]);
    expect(lastLine(refused)).toContain('Fixing slots coverage with 1 unreachable masters is dangerous');
  });

  it('creates one or two masters only with consent', async () => {
    const [unasked, one, two] = await Promise.all([
      cluster('create', at(4)),
      cluster('create', at(5), '--cluster-yes'),
      trib(['--cluster', 'create', at(6), at(7)], { input: 'yes\nyes\n' }),
    ]);
    expect([unasked.code, one.code, two.code]).toEqual([2, 0, 0]);
    expect(unasked.stdout).toContain('*** Redis Cluster requires at least 3 master nodes.\n');
  });
});

it('prints the refusal of a login in the words of redis-cli', async () => {
  const live = await startAlone(1, { engine: 'bundled', password: 'hunter2' });
  const ran = await Promise.all([cluster('check', live.seed), cluster('check', live.seed, '-a', 'hunter3')]);
  await live.stop();
  expect(ran.map((each) => [each.code, lastLine(each)])).toEqual([
    [4, `[ERR] Node ${live.seed} NOAUTH Authentication required.`],
    [4, 'WRONGPASS invalid username-password pair or user is disabled.'],
  ]);
});

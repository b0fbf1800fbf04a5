import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { withContext } from '../../src/engine/with-context.ts';
import { checkTopology } from '../../src/operations/check/run.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { expectDone, expectFailure, expectOutput, redisCli, trib } from '../helpers/programs/run.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { live, seed, useSetUp } from './check.shared.ts';

simulated();

describeOnRedis7('trib check, info, nodes, slots and call', (redis7) => {
  useSetUp(redis7);

  it('check prints the lines of redis-cli, in any order of nodes', async () => {
    const ours = await expectDone('check', seed);
    if (redis7.engine === 'redis-server') {
      const theirs = await redisCli(['--cluster', 'check', seed]);
      expect(ours.trim().split('\n').sort()).toEqual(
        stripVTControlCharacters(theirs.stdout).trim().split('\n').sort(),
      );
    }
    await expect(live.normalise(ours)).toMatchFileSnapshot('../fixtures/transcripts/check.txt');
  });

  it('check --prometheus prints nothing but metrics', async () => {
    const lines = (await expectDone('check', seed, '--prometheus')).trimEnd().split('\n');
    expect(lines).toContain('trib_cluster_up 1');
    expect(lines.filter((line) => !/^(# (HELP|TYPE) )?trib_/.test(line))).toEqual([]);
  });

  it('check does not report a slot that has closed since the survey', async () => {
    await live.call(0, 'CLUSTER', 'SETSLOT', 7, 'MIGRATING', live.idOf(1));
    const topology = await live.topology();
    await live.call(0, 'CLUSTER', 'SETSLOT', 7, 'STABLE');
    const options = { seeds: [topology.seed] };
    const events = await eventsOf(withContext({}, (context) => checkTopology(context, topology, options)));
    expect(events).toMatchObject([{ findings: [] }, { ok: true }]);
  });

  it('nodes and slots print a table and a map', async () => {
    const nodes = await trib(['nodes', seed]);
    const slots = await trib(['slots', ...seed.split(':')]);
    const ids = live.ids;
    const short = (text: string): string => {
      let shown = text;
      for (const [port, id] of ids)
        shown = shown.replaceAll(id.slice(0, 8), `<${7001 + live.ports.indexOf(port)}> `);
      return shown;
    };
    await expect(live.normalise(short(nodes.stdout))).toMatchFileSnapshot(
      '../fixtures/transcripts/nodes.txt',
    );
    await expect(live.normalise(slots.stdout)).toMatchFileSnapshot('../fixtures/transcripts/slots.txt');
  });

  it('print JSON', async () => {
    const [check, info, nodes, slots] = await Promise.all(
      ['check', 'info', 'nodes', 'slots'].map(async (command) =>
        JSON.parse((await trib([command, seed, '--json'])).stdout),
      ),
    );
    expect(check).toMatchObject({ ok: true, operation: 'check', findings: [] });
    expect(check.nodes).toHaveLength(6);
    expect(nodes.nodes[0]).toMatchObject({
      role: 'master',
      slots: '0-5460',
      reachable: true,
      version: '7.0.15',
    });
    expect(info.masters).toHaveLength(3);
    expect(slots.masters.map((master: { slotCount: number }) => master.slotCount).sort()).toEqual([
      5461, 5461, 5462,
    ]);
    const events = (await trib(['check', seed, '--events'])).stdout.trim().split('\n');
    expect(events.map((line) => JSON.parse(line)).map(({ v, type }) => `${v} ${type}`)).toEqual([
      '1 checked',
      '1 finished',
    ]);
  });

  it('call runs a command on all nodes, masters or replicas, and reports failures', async () => {
    const all = await trib(['call', seed, 'config', 'get', 'appendonly']);
    expect(all.stdout.split('\n')[0]).toBe('>>> Calling config get appendonly');
    for (const address of live.addresses) expect(all.stdout).toContain(`${address}: appendonly\nno`);
    const masters = await trib(['call', seed, 'ping', '--masters', '--json']);
    expect(JSON.parse(masters.stdout).replies.map((reply: { reply: string }) => reply.reply)).toEqual(
      Array(3).fill('PONG'),
    );
    // Repeated arguments and arguments that look like flags reach the nodes unchanged.
    const echoed = await trib([
      'call',
      seed,
      '--replicas',
      'eval',
      'return ARGV[1]..ARGV[2]..ARGV[3]',
      '0',
      '-x',
      '0',
      '-x',
    ]);
    expect(echoed.stdout).toContain(': -x0-x');
    const failed = await trib(['call', seed, 'nonsense']);
    expectOutput(failed, 1, "ERR unknown command 'nonsense'");
  });

  it('check reports problems and exits 1', async () => {
    const target = live.idOf(1);
    await live.call(0, 'CLUSTER', 'SETSLOT', 7, 'MIGRATING', target);
    await live.call(1, 'CLUSTER', 'SETSLOT', 7, 'IMPORTING', live.idOf(0));
    await live.call(2, 'CLUSTER', 'DELSLOTS', 16383);
    try {
      const found = await trib(['check', seed]);
      expect(found.code).toBe(1);
      for (const line of [
        `[WARNING] Node ${seed} has slots in migrating state 7.`,
        `[WARNING] Node ${live.addresses[1]} has slots in importing state 7.`,
        '[WARNING] The following slots are open: 7.',
        '[ERR] Not all 16384 slots are covered by nodes.',
        '[ERR] 1 slot has no master: 16383.',
        "[ERR] Nodes don't agree about configuration!",
      ]) {
        expect(found.stdout).toContain(line);
      }
      const map = (await trib(['slots', seed])).stdout;
      expect(map).toContain('!  1 slot open');
      expect(map).toContain('.  1 slot without a master');
      const move = ['--from', 'all', '--to', live.idOf(2), '--slots', '1'];
      const refused = await trib(['reshard', seed, ...move, '--yes', '--join-timeout', '500']);
      expectFailure(refused, 5, '*** Please fix your cluster problems before resharding');
    } finally {
      await live.call(0, 'CLUSTER', 'SETSLOT', 7, 'STABLE');
      await live.call(1, 'CLUSTER', 'SETSLOT', 7, 'STABLE');
      await live.call(2, 'CLUSTER', 'ADDSLOTS', 16383);
    }
    await until(async () => (await trib(['check', seed])).code === 0, 'the cluster to be well again');
  });

  it('check reports different settings, but never a password', async () => {
    await live.call(1, 'CONFIG', 'SET', 'maxmemory', '100mb');
    await live.call(2, 'CONFIG', 'SET', 'masterauth', 'a secret');
    await live.call(2, 'CONFIG', 'SET', 'requirepass', 'a secret');
    const checked = await trib(['check', seed, '-a', 'a secret']);
    expectOutput(checked, 0, '[WARNING] Setting maxmemory is not the same everywhere: 0 on ');
    expect(checked.stdout).toMatch(/\[WARNING\] Setting requirepass of .* is not that of /);
    const data = await trib(['check', seed, '-a', 'a secret', '--json']);
    expect(checked.stdout + data.stdout).not.toContain('a secret');
    const connection = await RawConnection.open(live.ports[2] ?? 0);
    await connection.call('AUTH', 'a secret');
    await connection.call('CONFIG', 'SET', 'requirepass', '');
    await connection.call('CONFIG', 'SET', 'masterauth', '');
    connection.close();
    await live.call(1, 'CONFIG', 'SET', 'maxmemory', '0');
  });

  it.each([
    [[], 2, 'Missing HOST:PORT'],
    [
      ['127.0.0.1:1', '127.0.0.1:2'],
      3,
      'No node answers. Cannot connect to 127.0.0.1:1: connection refused.',
    ],
    [['127.0.0.1:1'], 3, 'connection refused'],
    [['127.0.0.1:1', '--nonsense'], 2, 'Unknown flag: --nonsense'],
    [['--json', '--events', '127.0.0.1:1'], 2, ''],
  ])('refuse %j', async (words, code, message) => {
    const refused = await trib(['check', ...words]);
    expect(refused.code).toBe(code);
    expect(refused.stdout + refused.stderr).toContain(message);
    expect(refused.stdout + refused.stderr).not.toMatch(/\n\s+at /);
  });

  it('check reports an unreachable node', async () => {
    await live.kill(5);
    const found = await trib(['check', seed]);
    expectOutput(
      found,
      1,
      `[ERR] Node ${live.addresses[5]} is unreachable: Cannot connect to ${live.addresses[5]}: connection refused.`,
    );
  });
});

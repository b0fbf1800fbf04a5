import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { leftOf } from '../../src/cli/runs/left-of-plan.ts';
import { SavedPlans } from '../../src/cli/runs/saved-plans.ts';
import { restart } from '../../src/index.ts';
import { PendingFiles } from '../../src/operations/restart/pending-files.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { startSupervisor } from '../helpers/programs/supervisor.ts';
import { countCopies } from '../helpers/servers/copies.ts';
import { until } from '../helpers/servers/servers.ts';
import {
  expectRestored,
  live,
  nodeAt,
  nodeOn,
  restartEmpty,
  roleOf,
  run,
  seed,
  start,
} from './restart.shared.ts';

describe('trib restart', () => {
  it('restarts each node once and as a replica, although trib is killed while the command runs', async () => {
    await start(1);
    await nodeAt(0).call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lru');
    const copies = await countCopies(live);
    let isHeld = true;
    const roles: string[] = [];
    const { command, orders } = await startSupervisor(async (order) => {
      await until(() => !isHeld, 'the resumed run');
      roles.push(await roleOf(nodeOn(order.port)));
      await copies.sample();
      await restartEmpty(order);
    });
    const first = startTrib(['restart', seed, '-y', '--exec', command]);
    await until(() => orders.length > 0, 'the command');
    first.signal('SIGKILL');
    await first.ended;
    const { dir = '' } = new SavedPlans();
    const saved = readdirSync(dir).map((name) => readFileSync(join(dir, name), 'utf8'));
    expect(saved.map((text) => text.includes('TRIB_NODE'))).toEqual([false, false]);
    const second = startTrib(['resume', seed, '-y', '--events', '--exec', command]);
    await until(() => second.stdout.includes('"waiting"'), 'the wait for the first command');
    isHeld = false;
    const { code, stdout } = await second.ended;
    expect([code, stdout.includes('output of the command')]).toEqual([0, false]);
    expect(orders).toEqual(
      [1, 0].map((index) => ({ host: '127.0.0.1', port: live.ports[index], id: live.idOf(index) })),
    );
    expect(roles).toEqual(['slave', 'slave']);
    expect(stdout).toContain(`${seed} has started with maxmemory-policy noeviction instead of allkeys-lru.`);
    expect(readdirSync(dir)).toEqual([]);
    await copies.expect(2, first.stdout);
    await expectRestored();
  });

  it.each([
    ['', false],
    ['\n', true],
  ])('knows whether a command has run after its shell got %j', async (input, hasRun) => {
    await start(0);
    const pending = new PendingFiles(live.dir);
    const node = { id: live.idOf(0), host: '', port: 0, runId: 'old' };
    const shell = spawn(`${pending.prologue}exit 7`, { shell: true, env: { TRIB_NODE_ID: node.id } });
    pending.add(node, shell.pid ?? 0);
    expect(pending.find(node.id)).toEqual({ runId: 'old', pid: shell.pid });
    shell.stdin.end(input);
    const [code] = await once(shell, 'exit');
    expect([code === 7, pending.find(node.id) !== undefined]).toEqual([hasRun, hasRun]);
  });

  it('promotes no node that has lost a user with which a client is logged in', async () => {
    await start(1);
    for (const node of live.nodes) await node.call('ACL', 'SETUSER', 'app', 'on', '>sesame');
    const client = connect(nodeAt(0).port, '127.0.0.1').on('error', () => {});
    client.write('AUTH app sesame\r\n');
    await once(client, 'data');
    await expect(run({ restartNode: restartEmpty })).rejects.toThrow('other users than before (user app)');
    client.destroy();
    await expectRestored();
  });

  it('takes no command from a plan file, and reports the last lines of one that fails', async () => {
    await start(1, { password: 'secret' });
    const env = { REDISCLI_AUTH: 'secret' };
    const file = join(live.dir, 'plan.json');
    const noisy =
      'i=0; while [ $i -lt 5000 ]; do i=$((i+1)); echo line $i; done; echo "secret [$REDISCLI_AUTH]" >&2; exit 7';
    const failed = await trib(['restart', seed, '-y', '--json', '--plan', file, '--exec', noisy], { env });
    const { message, hint } = JSON.parse(failed.stdout).error;
    expect([failed.code, message]).toEqual([
      1,
      expect.stringMatching(/exit code 7\.\n {2}line 4992\n.* \[\]$/s),
    ]);
    expect(failed.stdout).not.toContain('secret');
    expect(hint).toContain(`trib apply ${file} --yes --exec COMMAND`);
    writeFileSync(file, readFileSync(file, 'utf8').replace(/"(runId|seed)"/g, '"exec": "exit 7", $&'));
    const applied = await trib(['apply', file, '-y'], { env });
    expect([applied.code, applied.stderr]).toEqual([2, expect.stringContaining('Add --exec COMMAND')]);
  });

  it('refuses a master without a replica, and its data loss separately', async () => {
    await start(0, { directives: [['save', '']] });
    const restartNode = restartEmpty;
    await expect(run({ restartNode, allowDataLoss: true })).rejects.toThrow('has no replica');
    await expect(run({ restartNode, allowDowntime: true })).rejects.toThrow('discards its 1 key');
    await expectRestored();
  });

  it('counts the return of a role as left until its master was restarted', async () => {
    await start(1);
    const left: number[] = [];
    for await (const event of restart({ seeds: [seed], dryRun: true }))
      if (event.type === 'planned') left.push(leftOf(event.plan, event.topology).steps);
    expect(left).toEqual([3]);
  });

  it('refuses a shard that needs all its replicas for writes', async () => {
    await start(1);
    await nodeAt(0).call('CONFIG', 'SET', 'min-replicas-to-write', 1);
    await expect(run({ dryRun: true })).rejects.toThrow('min-replicas-to-write is 1');
  });

  it('stops at a node that returns without its nodes.conf', async () => {
    await start(1);
    await expect(
      run({ restartNode: ({ port }) => nodeOn(port).restart({ data: false, nodesConf: false }) }),
    ).rejects.toThrow('lost its nodes.conf');
    expect(await nodeAt(0).call('GET', 'key')).toBe('value');
  });
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { Journal } from '../../src/cli/journal.ts';
import { leftOf } from '../../src/cli/left-of-plan.ts';
import { quoted } from '../../src/core/shell-words.ts';
import { apply, type Plan, type RestartOptions, restart, type TribEvent } from '../../src/index.ts';
import { PendingFiles } from '../../src/operations/restart/pending-files.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { startSupervisor } from '../helpers/programs/supervisor.ts';
import {
  type LiveCluster,
  type LiveClusterOptions,
  startCluster,
  textsOf,
} from '../helpers/servers/clusters.ts';
import { describeOn, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

let live: LiveCluster;
let seed: string;
let plan: Plan;
afterEach(() => live?.stop());

/** One shard with one key; node 0 is its master. */
async function start(replicas: number, options: Partial<LiveClusterOptions> = {}): Promise<void> {
  live = await startCluster(1 + replicas, { engine: 'bundled', replicas, ...options });
  seed = nodeAt(0).address;
  await nodeAt(0).call('SET', 'key', 'value');
}

const nodeAt = (index: number): TestNode => live.nodes[index] as TestNode;
const nodeOn = (port: number): TestNode => nodeAt(live.ports.indexOf(port));
const roleOf = async (node: TestNode): Promise<string> => String(await node.call('ROLE')).split(',')[0] ?? '';
const restartEmpty = ({ port }: { readonly port: number }): Promise<void> =>
  nodeOn(port).restart({ data: false });

async function finish(events: AsyncIterable<TribEvent>): Promise<void> {
  let last: TribEvent | undefined;
  for await (last of events) if (last.type === 'planned') plan = last.plan;
  expect(last).toMatchObject({ type: 'finished', ok: true });
}

const run = (options: Partial<RestartOptions>): Promise<void> =>
  finish(restart({ seeds: [seed], ...options }));

async function expectRestored(): Promise<void> {
  expect(await roleOf(nodeAt(0))).toBe('master');
  expect(await textsOf(live, 'DBSIZE')).toEqual(live.nodes.map(() => '1'));
}

describe('trib restart', () => {
  it('restarts each node once and as a replica, although trib is killed while the command runs', async () => {
    await start(1);
    let isHeld = true;
    const roles: string[] = [];
    const { command, orders } = await startSupervisor(async (order) => {
      await until(() => !isHeld, 'the resumed run');
      roles.push(await roleOf(nodeOn(order.port)));
      await restartEmpty(order);
    });
    const first = startTrib(['restart', seed, '-y', '--exec', command]);
    await until(() => orders.length > 0, 'the command');
    first.signal('SIGKILL');
    await first.ended;
    const { dir = '' } = new Journal();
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
    expect(readdirSync(dir)).toEqual([]);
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

describe('trib restart with faults', needs('time'), () => {
  it('stops at a node that does not return, and does not restart it again', async () => {
    await start(1);
    const ports: number[] = [];
    const restartNode = ({ port }: { readonly port: number }): Promise<void> =>
      ports.push(port) === 1 ? nodeOn(port).kill() : restartEmpty({ port });
    await expect(run({ restartNode, restartTimeoutMs: 500 })).rejects.toThrow('has not returned');
    await expect(finish(apply({ plan, restartNode, restartTimeoutMs: 200 }))).rejects.toThrow(
      'has not returned',
    );
    await nodeAt(1).restart();
    await finish(apply({ plan, restartNode }));
    expect(ports).toEqual(live.ports.toReversed());
    await expectRestored();
  });

  it('restores the master although its replica was replaced since the plan was made', async () => {
    await start(1, { spares: 1 });
    await run({ dryRun: true });
    expect((await trib(['replace-node', seed, nodeAt(1).address, nodeAt(2).address, '-y'])).code).toBe(0);
    await finish(apply({ plan, restartNode: restartEmpty }));
    expect([await roleOf(nodeAt(0)), await nodeAt(0).call('GET', 'key')]).toEqual(['master', 'value']);
  });

  it('lets a node hand over that has become a master since the plan was made', async () => {
    await start(1);
    await run({ dryRun: true });
    expect((await trib(['failover', seed, nodeAt(1).address])).code).toBe(0);
    await finish(apply({ plan, restartNode: restartEmpty }));
    await expectRestored();
  });

  it('finishes the node in progress after Ctrl-C, and refuses a second run meanwhile', async () => {
    await start(1);
    let rival: number | null = null;
    const { command, orders } = await startSupervisor(async (order, count) => {
      if (count === 1) {
        rival = (await trib(['restart', seed, '-y', '--exec', 'exit 1'])).code;
        first.signal('SIGINT');
        await until(() => first.stderr.includes('Finishing the node'), 'the signal');
      }
      await restartEmpty(order);
    });
    const first = startTrib(['restart', seed, '-y', '--json', '--exec', command]);
    const { code, stdout } = await first.ended;
    expect([code, rival]).toEqual([130, 5]);
    const { restarted, goOn } = JSON.parse(stdout);
    expect(restarted).toMatchObject([{ id: live.idOf(1), keys: 1 }]);
    expect((await trib([...goOn[0].split(' ').slice(1, -1), command])).code).toBe(0);
    expect(orders).toHaveLength(2);
    await expectRestored();
  });

  it('ends a command that hangs, and notices one that does nothing', async () => {
    await start(1);
    const hang = `${quoted(process.execPath)} -e 'setTimeout(() => {}, 20000)'`;
    const hung = await trib(['restart', seed, '-y', '--restart-timeout', '500ms', '--exec', hang]);
    expect([hung.code, hung.stderr]).toEqual([6, expect.stringContaining('did not end within 500ms')]);
    const idle = await trib(['resume', seed, '-y', '--restart-timeout', '500ms', '--exec', 'exit 0']);
    expect([idle.code, idle.stderr]).toEqual([1, expect.stringContaining('was not restarted')]);
  });

  it('stops if the command restarts other nodes too', async () => {
    await start(2);
    const restartNode = async (): Promise<void> => {
      for (const index of [1, 2]) await nodeAt(index).restart();
    };
    await expect(run({ restartNode })).rejects.toThrow('restarted during the turn of');
  });

  describeOn(['redis-server'], (engine) => {
    it('does not promote a replica whose new configuration would evict keys', async () => {
      await start(1, { engine });
      const restartNode = async (node: { readonly port: number }): Promise<void> => {
        await restartEmpty(node);
        await nodeOn(node.port).call('CONFIG', 'SET', 'maxmemory', 1000, 'maxmemory-policy', 'allkeys-lru');
      };
      await expect(run({ restartNode })).rejects.toThrow('would evict keys');
      await expectRestored();
    });

    it('saves a master without a replica first, and fails if it returns empty', async () => {
      await start(0, { engine, directives: [['save', '3600 1']] });
      await run({ allowDowntime: true, restartNode: ({ port }) => nodeOn(port).restart() });
      await expectRestored();
      await expect(run({ allowDowntime: true, restartNode: restartEmpty })).rejects.toThrow('has 0 now');
      await expect(finish(apply({ plan, restartNode: restartEmpty }))).rejects.toThrow('has 0 now');
    });
  });
});

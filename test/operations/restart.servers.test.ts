import { describe, expect, it } from 'vitest';
import { quoted } from '../../src/core/shell-words.ts';
import { apply } from '../../src/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { startSupervisor } from '../helpers/programs/supervisor.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import {
  expectRestored,
  finish,
  live,
  nodeAt,
  nodeOn,
  plan,
  restartEmpty,
  roleOf,
  run,
  seed,
  start,
} from './restart.shared.ts';

describe('trib restart with faults', () => {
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
    const { restarted, continueWith } = JSON.parse(stdout);
    expect(restarted).toMatchObject([{ id: live.idOf(1), keys: 1 }]);
    expect((await trib([...continueWith[0].split(' ').slice(1, -1), command])).code).toBe(0);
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

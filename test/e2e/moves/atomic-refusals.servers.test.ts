/**
 * Tests atomic slot migrations that Valkey 9 refuses or aborts: the message of trib, and whether it uses MIGRATE
 * instead.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { cleanly, expectFailure, type Ran, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

const password = 'of-the-operator';
const tags = slotTags();
const fullSlots = 300;

describeOn(['valkey-9'], (engine) => {
  let live: LiveCluster;
  let source: RawConnection;
  let target: RawConnection;
  let connections: readonly RawConnection[] = [];
  beforeAll(async () => {
    const directives = [
      ['masterauth', ''],
      ['enable-debug-command', 'yes'],
      // The output buffer limit for replicas cannot be below the size of the backlog.
      ['repl-backlog-size', '16kb'],
    ] as const;
    live = await startCluster(3, { engine, password, directives });
    connections = await Promise.all(live.ports.map((port) => RawConnection.open(port)));
    for (const connection of connections) await connection.text('AUTH', password);
    [source, target] = connections as [RawConnection, RawConnection, RawConnection];
    for (const tag of tags.slice(0, fullSlots))
      await source.pipeline([...'abcd'].map((name) => ['SET', `{${tag}}${name}`, 'x'.repeat(2000)]));
  });
  afterAll(async () => {
    for (const connection of connections) connection.close();
    await live?.stop();
  });

  const reshard = (slots: number, by: string, flags: readonly string[] = []): Promise<Ran> => {
    const [from = '', to = ''] = live.addresses;
    const ends = ['--from', from, '--to', to, '--slots', String(slots)];
    return trib(['reshard', from, ...ends, '--engine', by, '--yes', ...flags], {
      env: { REDISCLI_AUTH: password },
    });
  };
  const slotsOfTarget = async (): Promise<number> => {
    const own = parseNodes(await target.text('CLUSTER', 'NODES')).find(({ flags }) =>
      flags.includes('myself'),
    );
    return SlotSet.fromRanges(own?.slots ?? []).size;
  };
  const keys = async (): Promise<number> =>
    Number(await source.text('DBSIZE')) + Number(await target.text('DBSIZE'));

  it('A migration without primaryauth falls back to MIGRATE', async () => {
    const before = await slotsOfTarget();
    const refused = await reshard(10, 'atomic');
    expectFailure(refused, 4, 'NOAUTH Authentication required');
    expect(refused.stderr).toContain('primaryauth');
    expect(await slotsOfTarget()).toBe(before);
    const moved = await cleanly(reshard(10, 'auto'));
    expect(moved.stdout).toMatch(/\[NOTE\] .*NOAUTH.* Using MIGRATE instead\./);
    expect(`${refused.stdout}${refused.stderr}${moved.stdout}`).not.toContain(password);
    expect(await slotsOfTarget()).toBe(before + 10);
    expect(await keys()).toBe(fullSlots * 4);
    for (const node of [source, target]) await node.text('CONFIG', 'SET', 'primaryauth', password);
  });

  it('A migration denied by ACL falls back to MIGRATE', async () => {
    for (const node of connections)
      await node.text(...`ACL SETUSER mover on >${password} ~* &* +@all -cluster|migrateslots`.split(' '));
    const before = await slotsOfTarget();
    expect((await reshard(5, 'atomic', ['--user', 'mover'])).code).toBe(4);
    await cleanly(reshard(5, 'auto', ['--user', 'mover']));
    expect(await slotsOfTarget()).toBe(before + 5);
  });

  it('A migration to a target without memory fails without trying MIGRATE', async () => {
    const before = await slotsOfTarget();
    const used = Number(/used_memory:(\d+)/.exec(await target.text('INFO', 'memory'))?.[1]);
    await target.text('CONFIG', 'SET', 'maxmemory', used + 100_000);
    expect((await reshard(200, 'auto')).code).toBe(5);
    const refused = await reshard(200, 'auto', ['--allow-eviction']);
    expectFailure(refused, 1, 'Ran out of memory (OOM) during slot import');
    expect(refused.stderr).toContain(`Increase maxmemory of ${live.addresses[1]}`);
    expect(refused.stdout).not.toContain('MIGRATE');
    expect(await slotsOfTarget()).toBe(before);
    expect(await keys()).toBe(fullSlots * 4);
    await target.text('CONFIG', 'SET', 'maxmemory', 0);
  });

  it('A migration that exceeds the output buffer limit falls back to MIGRATE', async () => {
    await source.text('CONFIG', 'SET', 'client-output-buffer-limit', 'replica 50kb 50kb 0');
    // The migration is held until clients have written more than the limit.
    await source.text('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 1);
    const key = `{${tags[fullSlots - 1]}}a`;
    const before = await slotsOfTarget();
    const moving = reshard(290, 'auto');
    const isHeld = async () => /waiting-to-pause/.test(await source.text('CLUSTER', 'GETSLOTMIGRATIONS'));
    await until(isHeld, 'the end of the snapshot');
    // Small writes would leave the buffer as fast as they enter it.
    await source.text('SET', key, 'y'.repeat(200_000));
    const moved = await moving;
    await source.text('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 0);
    expect([moved.code, moved.stderr]).toEqual([0, '']);
    expect(moved.stdout).toMatch(/its output buffer for the target exceeded the limit.* Using MIGRATE/);
    expect(await slotsOfTarget()).toBe(before + 290);
    expect(await keys()).toBe(fullSlots * 4);
  });
});

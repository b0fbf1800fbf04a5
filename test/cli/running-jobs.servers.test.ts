import { expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { countOpenSlots } from '../helpers/data/filled-slots.ts';
import { trib } from '../helpers/programs/run.ts';
import { countKeys, slotCountsOf } from '../helpers/servers/clusters.ts';
import { byDefault, describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import {
  expectAllMoved,
  jobsOf,
  keysEach,
  live,
  seed,
  slots,
  startReshard,
  useSetUp,
} from './running-jobs.shared.ts';

// The jobs move with MIGRATE and find each other in the same way on any server.
describeOn(byDefault('redis-server'), (engine) => {
  useSetUp(engine);

  it('fix skips the slots of a running reshard and repairs others', async () => {
    const before = await slotCountsOf(live);
    const program = await startReshard('--rate', '100');
    const [source, target] = await Promise.all([2, 0].map((i) => RawConnection.open(live.ports[i] ?? 0)));
    await target?.text('CLUSTER', 'SETSLOT', 16_000, 'IMPORTING', live.idOf(2));
    await source?.text('CLUSTER', 'SETSLOT', 16_000, 'MIGRATING', live.idOf(0));
    const fixed = await trib(['fix', seed, '--yes']);
    expect([fixed.code, fixed.stderr]).toEqual([0, '']);
    expect(fixed.stdout).toMatch(/being moved: A reshard has been running .*skipped/);
    const nodes = (await source?.text('CLUSTER', 'NODES')) ?? '';
    expect(nodes).not.toContain('[16000');
    source?.close();
    target?.close();
    expect((await trib(['pace', seed, '--rate', '0'])).code).toBe(0);
    const [first = 0, second = 0, third = 0] = before;
    await expectAllMoved([first + 1, second, third - 1], program);
  });

  it('fix skips the open slots of a suspended trib', async () => {
    const before = await slotCountsOf(live);
    const program = await startReshard('--rate', '400');
    program.signal('SIGSTOP');
    const open = await countOpenSlots(live);
    const fixed = await trib(['fix', seed, '--yes']);
    expect([fixed.code, fixed.stdout]).toEqual([0, expect.stringMatching(/suspended.*skipped/)]);
    expect([open > 0, await countOpenSlots(live)]).toEqual([true, open]);
    program.signal('SIGCONT');
    await until(async () => (await jobsOf(live, { keysPerSecond: null })).length > 0, 'the job to go on');
    await expectAllMoved(before, program);
  });

  it('fix repairs the open slots of a killed job', async () => {
    const program = await startReshard('--rate', '100');
    program.signal('SIGKILL');
    await program.ended;
    expect(await countOpenSlots(live)).toBeGreaterThan(0);
    const fixed = await trib(['fix', seed, '--yes']);
    expect([fixed.code, fixed.stderr]).toEqual([0, '']);
    expect([await countOpenSlots(live), await countKeys(live)]).toEqual([0, slots * keysEach]);
  });
});

/** What trib reads from the shard of a target that has failed, before it gives a verdict. */

import { describe, expect, it } from 'vitest';
import { Waiting } from '../../../src/client/waiting.ts';
import { Learned } from '../../../src/context/learned.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { Recount } from '../../../src/engine/account/recount.ts';
import { EndChanged, prepareEnds } from '../../../src/move/ends.ts';
import { beginAttempt } from '../../../src/move/journal/attempt.ts';
import { PresentShards } from '../../../src/move/observe/present-shards.ts';
import { reviewSlots } from '../../../src/move/recovery/review.ts';
import type { Facts } from '../../../src/preflight/facts.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import { infoKeyCount } from '../../../src/protocol/text/info.ts';
import { countKeys } from '../../../src/survey/slot-keys.ts';
import { survey } from '../../../src/survey/survey.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import { until } from '../../helpers/servers/servers.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

const refTo = ({ id, host, port }: Server) => ({ id, address: { host, port }, busPort: port + 10_000 });

/** Begins an attempt whose target is the master with the 80 keys. */
async function begin(settings: Parameters<typeof start>[0] = {}) {
  const { cluster, source: target, third: source } = await start({ nodeTimeoutMs: 2000, ...settings });
  const { signal } = new AbortController();
  const pool = testPool({
    waiting: new Waiting({ clock: systemClock, timeoutMs: 60_000, signal, onWait() {} }),
  });
  const context = stepContext(pool);
  const mastersWith = (master: Server) => {
    const step = { source: refTo(source), target: refTo(master) };
    return { step, source: pool.at(step.source), target: pool.at(step.target) };
  };
  const masters = mastersWith(target);
  const attempt = await beginAttempt(masters, 'atomic', context);
  const sceneWith = (master: Server) => PresentShards.of(attempt, mastersWith(master), context);
  const heir = cluster.replicasOf(target)[0] as Server;
  return { cluster, source, target, heir, context, attempt, masters, sceneWith, client: masters.target };
}

describe('A target that is loading', () => {
  /** Asks while the target has not reached database 1 of its snapshot, which has one key in slot 9. */
  async function whileLoading<T>(ask: (begun: Awaited<ReturnType<typeof begin>>) => Promise<T>): Promise<T> {
    const config = {
      'key-load-delay': '10000',
      'loading-process-events-interval-bytes': '1024',
      rdbcompression: 'no',
    };
    const begun = await begin({ version: 'valkey-9.1', databases: 2, config });
    const { target, client } = begun;
    await client.in(1).callOrFail(['SET', keyOf(9, 0), 'x'.repeat(4096)]);
    await target.call('SAVE');
    await target.crash();
    const booting = target.boot();
    try {
      await world().sleep(20);
      const info = await client.info();
      expect([info.get('loading'), info.has('db1')]).toEqual(['1', false]);
      return await ask(begun);
    } finally {
      await booting;
    }
  }

  it('is not counted as empty', async () => {
    expect(await whileLoading(({ client }) => countKeys(client, [9]))).toEqual([1]);
  });

  it('is judged by what it has loaded', async () => {
    const { shown } = await whileLoading(({ attempt, masters, context }) =>
      PresentShards.of(attempt, masters, context),
    );
    expect(shown.change.is).toBe('restarted');
  });
});

it('A PING that the successor has replicated is no write of a client', async () => {
  const { cluster, target, heir, sceneWith } = await begin({ version: 'valkey-9.1' });
  // An atomic import arrives as ordinary commands, so only the offset tells it from later writes.
  await target.call('SET', keyOf(0, 100), 'imported');
  await until(async () => (await heir.call('DBSIZE')) === 81, 'the key on the replica');
  await target.crash();
  await until(() => heir.role === 'master', 'the election');
  await target.boot();
  await cluster.untilQuiet();
  const bytesSince = () => heir.parts.replication.offset - (heir.promotions[0]?.offset ?? 0);
  await until(() => bytesSince() > 0, 'a PING');
  expect(bytesSince()).toBe('*1\r\n$4\r\nPING\r\n'.length);
  const scene = await sceneWith(heir);
  expect(await scene.activity()).toMatchObject({ hasWrites: false, sinceFailure: 'nothing' });
  await heir.call('SET', keyOf(0, 101), 'written');
  expect(await scene.activity()).toMatchObject({ hasWrites: true, sinceFailure: 'writes' });
});

it('A target that has restarted and was failed over shows that no client wrote in between', async () => {
  const { cluster, target, heir, sceneWith } = await begin({ hasAof: true });
  await target.crash();
  await target.boot();
  const streamOf = ({ parts }: Server) => parts.replication.replicationId;
  await until(() => streamOf(heir) === streamOf(target), 'a copy of the restarted target');
  await cluster.untilQuiet();
  await heir.failover();
  await until(() => target.role === 'replica', 'the failover');
  await cluster.untilQuiet();
  const scene = await sceneWith(heir);
  expect(scene.shown.isCopyOfRestarted, scene.shown.change.is).toBe(true);
  expect(await scene.activity()).toMatchObject({ hasWrites: false, sinceFailure: 'nothing' });
});

it('A restarted target gets no verdict if its replica is being elected', async () => {
  const { source, target, context, attempt } = await begin();
  context.journal.record(attempt, [{ slot: 0, keys: 20, fromOffset: 0 }]);
  await target.crash();
  await target.boot({ without: 'data' });
  const slots = new SlotSet([0]);
  const step = {
    kind: 'move-slots',
    source: refTo(source),
    target: refTo(target),
    slots: slots.ranges(),
  } as const;
  const { ends } = await prepareEnds(step, new SlotSet(), context);
  expect(infoKeyCount(ends.targetInfo)).toBe(0);
  const failovers = { ...context.failovers, demotes: async () => true };
  await expect(reviewSlots(ends, slots, { ...context, failovers })).rejects.toThrow(EndChanged);
});

it('Keys are counted on the successor of a target without slots that is still a master', async () => {
  const { cluster } = await start({ count: 8 });
  const target = cluster.all[3] as Server;
  const heir = cluster.replicasOf(target)[0] as Server;
  const { pool, plan } = stepContext(testPool());
  const topology = await survey(pool, [refTo(target).address]);
  await heir.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
  await heir.call('CLUSTER', 'SETSLOT', 100, 'NODE', heir.id);
  await world().sleep(cluster.nodeTimeoutMs);
  expect([target.role, heir.role]).toEqual(['master', 'master']);
  const learned = new Learned();
  learned.replaced.add(target.id);
  const recount = new Recount({ plan, topology } as Facts, pool, learned);
  expect(await recount.masterOf(refTo(target))).toMatchObject({ id: heir.id });
});

import { expect, it, onTestFinished } from 'vitest';
import { announceTaken } from '../../src/move/gossip.ts';
import { traitsOf } from '../../src/move/protocol.ts';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const [sourceId, targetId, replicaId] = ['a', 'b', 'c'].map((letter) => letter.repeat(40)) as [
  string,
  string,
  string,
];

/** The line of the target in CLUSTER NODES. */
const targetLine = (flags: string, epoch: number, slots: string): string =>
  `${targetId} 127.0.0.1:1@2 ${flags} - 0 0 ${epoch} connected ${slots}\n`;

/**
 * A target with config epoch 9 that has just taken slot 5, and its replica, which reports each of the views, and the last
 * one from then on. Returns once the source may give up the slot.
 */
async function take(
  views: readonly string[],
  { silent = new Set<string>(), version = '8.0.6', master = targetId, isLast = false } = {},
): Promise<{ readonly asked: number; readonly met: boolean }> {
  let asked = 0;
  const replica = await scriptedServer(([name, part]) => {
    if (name !== 'CLUSTER' || part !== 'NODES') return '+OK\r\n';
    const view = views[Math.min(asked++, views.length - 1)];
    return view === undefined ? undefined : bulk(view);
  }, replicaId);
  const target = await scriptedServer(([name, part]) => {
    if (name !== 'CLUSTER' || part !== 'NODES') return '+OK\r\n';
    const ofReplica = `${replicaId} 127.0.0.1:${replica.address.port}@2 slave ${master} 0 0 9 connected\n`;
    return bulk(targetLine('myself,master', 9, '5 10-20') + ofReplica);
  }, targetId);
  for (const server of [replica, target]) onTestFinished(server.stop);
  const pool = testPool();
  const step = {
    kind: 'move-slots' as const,
    source: { id: sourceId, address: { host: '127.0.0.1', port: 1 }, busPort: 2 },
    target: { id: targetId, address: target.address, busPort: 2 },
    slots: [{ first: 5, last: 5 }],
  };
  const targetReplicas = master === targetId ? [pool.at({ id: replicaId, address: replica.address })] : [];
  const traits = traitsOf(new Map([['redis_version', version]]), true);
  await announceTaken(
    { step, target: pool.at(step.target), targetReplicas, traits, silent, lost: new AbortController() },
    [5],
    isLast,
    stepContext(pool),
  );
  return { asked, met: target.requests.some((request) => request.startsWith('CLUSTER MEET')) };
}

it('The source keeps a slot until the target’s replicas know the new owner and its epoch', async () => {
  const found = await take([
    targetLine('master', 3, '10-20'),
    targetLine('master', 3, '5 10-20'),
    targetLine('master', 9, '5 10-20'),
  ]);
  expect(found).toEqual({ asked: 3, met: false });
});

it('A target meets a replica again that does not learn of its new slots', async () => {
  const old = targetLine('master', 3, '10-20');
  const { met } = await take([...Array(60).fill(old), targetLine('master', 9, '5 10-20')]);
  expect(met).toBe(true);
  await expect(take([old])).rejects.toMatchObject({ code: 'timeout' });
});

it('A replica that does not answer is asked only once in a move', async () => {
  const silent = new Set<string>();
  expect(await take([], { silent })).toEqual({ asked: 1, met: false });
  expect([...silent]).toEqual([replicaId]);
  expect(await take([], { silent })).toEqual({ asked: 0, met: false });
});

it('Redis 6 meets other nodes after the last slot, unless they have been reset', async () => {
  const other = { version: '6.0.16', master: sourceId, isLast: true };
  const views = [targetLine('master', 3, '10-20'), targetLine('master', 9, '5 10-20')];
  expect(await take(views, other)).toMatchObject({ met: true });
  expect(await take([''], other)).toEqual({ asked: 1, met: false });
  expect(await take(views, { ...other, isLast: false })).toEqual({ asked: 0, met: false });
  expect(await take(views, { ...other, version: '7.0.15' })).toEqual({ asked: 2, met: false });
});

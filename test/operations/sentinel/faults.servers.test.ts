import { expect, it, onTestFinished } from 'vitest';
import * as trib from '../../../src/index.ts';
import { type SentinelGroup, startSentinel, type TestNode } from '../../../src/testing/index.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

async function groupOf(replicas: number) {
  const group = await startSentinel({ replicas, config: { 'repl-diskless-sync-delay': '0' } });
  onTestFinished(() => group.stop());
  for (const sentinel of group.sentinels) {
    // A replica without its master is asked once a second, and is not promoted with INFO older than three periods.
    await sentinel.call('SENTINEL', 'DEBUG', 'info-period', 1000);
    await sentinel.call('SENTINEL', 'SET', group.name, 'down-after-milliseconds', 60_000);
  }
  await group.master.call('MSET', 'a', 1, 'b', 2, 'c', 3);
  await group.ready();
  const [replica, other] = group.replicas as [TestNode, TestNode];
  return { group, master: group.master, replica, other, leader: group.sentinels[0] as TestNode };
}

interface Request {
  readonly replica?: TestNode;
  readonly force?: boolean;
  readonly through?: number;
  readonly joinTimeoutMs?: number;
  /** Runs between the plan and its step. */
  readonly meanwhile?: () => Promise<void>;
}

/** Returns the notes, and the code, message and hint of a failure. */
async function failover(group: SentinelGroup, request: Request = {}): Promise<string> {
  const { replica, force = false, through = 0, joinTimeoutMs = 15_000, meanwhile } = request;
  const lines: string[] = [];
  try {
    for await (const event of trib.failover({
      joinTimeoutMs,
      seeds: group.addresses.slice(through, through + 1),
      request: () => ({ spread: true }),
      ofGroup: () => ({ replica: replica?.address, force }),
    })) {
      if (event.type === 'group-surveyed') await meanwhile?.();
      if (event.type === 'note') lines.push(event.message);
    }
  } catch (error) {
    if (!(error instanceof trib.TribError)) throw error;
    lines.push(`${error.code}: ${error.message} ${error.hint}`);
  }
  return lines.join('\n');
}

async function findingsOf(group: SentinelGroup): Promise<string[]> {
  for await (const event of trib.check({ seeds: group.addresses }))
    if (event.type === 'group-checked') return event.findings.map(({ kind }) => kind);
  return [];
}

const replication = async (node: TestNode): Promise<string> => String(await node.call('INFO', 'replication'));

async function breakLink(replica: TestNode): Promise<void> {
  await replica.call('CONFIG', 'SET', 'masteruser', 'nobody', 'masterauth', 'wrong');
  await replica.call('CLIENT', 'KILL', 'TYPE', 'master');
}

async function emptiedGroup() {
  const scene = await groupOf(1);
  await breakLink(scene.replica);
  await scene.master.kill();
  await scene.master.restart({ data: false });
  const mend = () => scene.replica.call('CONFIG', 'SET', 'masteruser', '', 'masterauth', '');
  return { ...scene, mend };
}

/** Calls `act` when trib has sent SENTINEL FAILOVER, before the Sentinel acts on it. */
function onOrder(group: SentinelGroup, act: () => void): void {
  const push = group.events.push.bind(group.events);
  group.events.push = (...events) => {
    if (events.some((event) => JSON.stringify(event).includes('SENTINEL FAILOVER'))) act();
    return push(...events);
  };
}

it('rescues the replica of an emptied master only with --force, also after NOGOODSLAVE', async () => {
  const { group, replica, leader, mend } = await emptiedGroup();
  expect(await failover(group)).toMatch(/^unsafe: .* has 0 keys.* Save the keys now.* --force/);
  leader.failNext('SENTINEL FAILOVER', 'NOGOODSLAVE No suitable replica to promote', 6);
  const running = failover(group, { replica, force: true });
  await until(async () => (await replication(replica)).includes(`master_port:${replica.port}`), 'detaching');
  await mend();
  expect(await running).toContain('is the master of mymaster now. It has 3 keys.');
});

it('promotes no replica that has copied its emptied master since the plan', async () => {
  const { group, master, replica, mend } = await emptiedGroup();
  const meanwhile = async (): Promise<void> => {
    await mend();
    await until(async () => (await replication(replica)).includes('link_status:up'), 'the sync');
  };
  expect(await failover(group, { replica, force: true, meanwhile })).toMatch(
    /^failed: .* it had 3 keys, and has 0 now/,
  );
  expect(group.master).toBe(master);
});

it('calls off the promotion of a stalled replica before writes go on', async () => {
  const { group, master, replica, leader } = await groupOf(1);
  const settings = async (): Promise<string | undefined> =>
    /failover-timeout,\d+/.exec(String(await leader.call('SENTINEL', 'MASTER', group.name)))?.[0];
  const before = await settings();
  onOrder(group, () => replica.pause());
  expect(await failover(group, { joinTimeoutMs: 4500 })).toMatch(/^failed: .* has given up the failover/);
  expect(String(await leader.call('SENTINEL', 'MASTER', group.name))).not.toContain('failover_in_progress');
  expect([await settings(), await master.call('SET', 'd', 4)]).toEqual([before, 'OK']);
});

it('leaves writes paused while a stalled Sentinel can still promote', async () => {
  const { group, master, leader } = await groupOf(1);
  let isWritten = false;
  onOrder(group, () => {
    leader.pause();
    master.call('SET', 'd', 4).then(
      () => {
        isWritten = true;
      },
      () => {},
    );
  });
  // Longer than one span of the pause.
  expect(await failover(group, { joinTimeoutMs: 3200 })).toMatch(/^timeout: .* is under way.* stay paused/);
  expect(isWritten).toBe(false);
});

it('deals with a replica that is stalled, and then broken', async () => {
  const { group, master, replica, other } = await groupOf(2);
  await replica.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
  await master.call('SET', 'd', 4);
  expect(await findingsOf(group)).toContain('replica-behind');
  await replica.call('CLIENT', 'UNPAUSE');

  await breakLink(replica);
  expect(await failover(group, { replica })).toMatch(
    new RegExp(`^unsafe: .* is not connected to its master.*\n.* \`trib failover \\S+ ${other.address}`),
  );
  expect(await failover(group, { replica: other })).toMatch(
    /waits up to.*\n.* is the master of mymaster now/,
  );
  expect(await failover(group, { through: 1 })).toMatch(/^unsafe: A failover of mymaster is in progress/);
});

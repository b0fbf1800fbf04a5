/** The events of ordinary life. None of them loses a key. */
import type { Server } from '../../servers/server.ts';
import type { Child } from '../../world/world.ts';
import { cutLink, suspend } from '../faults.ts';
import type { Day } from './day.ts';

const dayMs = 86_400_000;
/** Shorter and longer than a lock lasts. */
const stallsMs = [3000, 6000, 10_000, 10_000];

export type Events = Record<string, (day: Day) => Promise<unknown>>;
export type EventsOfTrib = Record<string, (day: Day, trib: Child) => Promise<unknown>>;

export const ofMasters: Events = {
  'a clean restart of a master': (day) => restart(day, day.pick(day.cluster.masters)),
  'a planned failover': (day) => failOver(day, day.pick(day.cluster.replicas)),
  async 'a rolling restart'(day) {
    const way = day.world.pick(['in place', 'with failovers', 'with failovers and back']);
    for (const node of [...day.cluster.replicas, ...day.cluster.masters]) {
      const [replica] = day.cluster.replicasOf(node);
      if (way !== 'in place' && replica !== undefined) await failOver(day, replica);
      await restart(day, node);
      if (way === 'with failovers and back' && replica?.role === 'master') await failOver(day, node);
    }
  },
};

export const ofKeys: Events = {
  'a client deletes keys': (day) => remove(day, (key) => ['DEL', key]),
  'keys expire': (day) => remove(day, (key) => ['PEXPIRE', key, '50']),
  async 'keys are evicted'(day) {
    await withoutClients(day, async () => {
      day.facts.add('keys removed').add('keys evicted');
      const limit = (bytes: number, policy: string) => [
        ['CONFIG', 'SET', 'maxmemory-policy', policy],
        ['CONFIG', 'SET', 'maxmemory', bytes],
      ];
      await day
        .pick(day.cluster.masters)
        .send([...limit(1, 'volatile-random'), ['PING'], ...limit(0, 'noeviction')]);
      day.application.excuse((_, key) => key.startsWith('session'));
    });
  },
  async 'a client flushes'(day) {
    await withoutClients(day, async () => {
      day.facts.add('keys removed').add('statistics lost');
      await Promise.all(day.cluster.masters.map((node) => node.send([['FLUSHALL']])));
      day.application.excuse(() => true);
      day.spareKeys.length = 0;
    });
  },
};

export const others: Events = {
  'a clean restart of a replica': (day) => restart(day, day.pick(day.cluster.replicas)),
  async 'a replica lags'(day) {
    const master = day.pick(day.cluster.masters);
    master.stallReplication();
    await day.world.sleep(day.world.pick([200, 3000]));
    master.dropStalled();
  },
  async 'the clock steps'(day) {
    day.clockStepMs += day.world.pick([-3_600_000, -10_000, 10_000, 3_600_000]);
    if (day.running === undefined) day.clockStepMs += day.world.pick([0, 90 * dayMs]);
    else day.running.owner.clockStepMs = day.clockStepMs;
    await day.world.sleep(1500);
  },
};

export const delays: EventsOfTrib = {
  'trib is suspended': (day, trib) => stall(day, trib, suspend),
  'its link stalls': (day, trib) => stall(day, trib, cutLink),
  async 'trib is stopped and resumed'(day, trib) {
    if ((await stop(day, trib)) !== 0) day.resumeFrom('resume');
  },
};

export const stops: EventsOfTrib = {
  'trib is stopped': stop,
  async 'trib is stopped, and a colleague takes over'(day, trib) {
    await stop(day, trib);
    await takeOver(day);
  },
  async 'trib is suspended, and a colleague takes over'(day, trib) {
    day.facts.add('changed during a stall');
    await Promise.all([suspend(trib, 13_000), day.world.sleep(9000).then(() => takeOver(day))]);
  },
};

/** Afterwards trib has the time to lock the nodes again: a failover before that may stop it. */
async function stall({ world }: Day, trib: Child, way: typeof suspend): Promise<void> {
  const [ms, printed] = [world.pick(stallsMs), trib.owner.stdout.length];
  await way(trib, ms);
  const isBack = () => trib.owner.isDead || trib.owner.stdout.includes('the move goes on', printed);
  for (let waitedMs = 0; waitedMs < ms / 2 && !isBack(); waitedMs += 10) await world.sleep(10);
}

async function stop({ world, facts }: Day, trib: Child): Promise<number | null> {
  facts.add('interrupted');
  trib.kill(world.pick(['SIGINT', 'SIGKILL']));
  const { code } = await trib.exited;
  await world.sleep(500);
  return code;
}

function takeOver(day: Day): Promise<unknown> {
  return day.runAsColleague(...day.world.pick(day.repairs)());
}

async function restart(day: Day, node: Server): Promise<void> {
  day.world.log(`SHUTDOWN of the ${node.role} ${node.address}`);
  if (node.role === 'master' && day.ends.includes(node)) day.facts.add('statistics lost');
  await node.shutDown();
  await day.world.sleep(day.world.pick([10, 500]));
  await node.boot();
  await day.cluster.untilQuiet();
}

async function failOver(day: Day, replica: Server): Promise<void> {
  day.world.log(`CLUSTER FAILOVER on ${replica.address}`);
  if (day.ends.includes(replica)) day.facts.add('statistics lost');
  await replica.send([['CLUSTER', 'FAILOVER']]);
  await day.world.sleep(300);
  await day.cluster.untilQuiet();
}

/** One key, or all spare ones. The masters that do not serve a key redirect. */
async function remove(day: Day, commandOf: (key: string) => string[]): Promise<void> {
  const keys = day.spareKeys.splice(0, day.world.pick([1, day.spareKeys.length]));
  if (keys.length === 0) return;
  day.facts.add('keys removed');
  for (const node of day.cluster.masters)
    await node.send(keys.flatMap((key) => [['ASKING'], commandOf(key)])).catch(unlessRedirected);
  await day.world.sleep(200);
}

function unlessRedirected(error: Error): void {
  if (!/^(?:MOVED|ASK) /.test(error.message)) throw error;
}

/** The application must know which of its writes came first. */
async function withoutClients({ application, isBusy }: Day, work: () => Promise<void>): Promise<void> {
  await application.stop();
  await work();
  if (isBusy) application.start();
}

/** Command lines for the table, with what they need beforehand, that the table of networks does not have. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { expectDone, run, tribScript } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { startSupervisor } from '../../helpers/programs/supervisor.ts';
import { until } from '../../helpers/servers/servers.ts';
import { queueOf } from './applications.ts';
import { roleOf, type Scene, type Use } from './commands.ts';
import { fullSlots, type Site, second, tagOf } from './site.ts';

type Check = (site: Site, stdout: string) => unknown;

/**
 * Splits a command line. CLUSTER, SECOND and OUTSIDE stand for addresses, #N for the address of node N, and DIR for
 * the folder of the test.
 */
export function wordsOf(site: Omit<Scene, 'dataset' | 'from'>, text: string): string[] {
  return text.split(' ').map((word) =>
    word
      .replace('CLUSTER', site.seeds)
      .replace('SECOND', site.addressOf(second))
      .replace('OUTSIDE', `127.0.0.1:${site.source.port}`)
      .replace(/#(\d+)/g, (_, index) => site.addressOf(Number(index)))
      .replace('DIR', site.live.dir),
  );
}

/** `check` runs after exit code 0; a pattern must match the output. */
export const line =
  (text: string, check?: RegExp | Check) =>
  (site: Site): Use => ({
    words: wordsOf(site, text),
    afterSuccess: ({ stdout }) =>
      check instanceof RegExp ? expect(stdout).toMatch(check) : check?.(site, stdout),
  });

export const hasRole =
  (index: number, role: string | undefined): Check =>
  async (site) =>
    expect(await roleOf(site, index)).toBe(role);

export const owns =
  (index: number, slot: number): Check =>
  async (site) =>
    expect(await site.ownerOf(slot)).toBe(index);

/** Turns on the statistics of slots. Each release accepts at most some of these values. */
export async function countLoad({ live }: Pick<Site, 'live'>): Promise<void> {
  for (const index of live.ports.keys())
    for (const value of ['yes', 'cpu net'])
      await live.call(index, 'CONFIG', 'SET', 'cluster-slot-stats-enabled', value);
}

/** The slot that rows open and move: it has keys of all types, and belongs to node 1 at first. */
export const [, busySlot] = fullSlots;
export const busyPrefix = `{${tagOf(busySlot)}}`;

/** Begins to migrate the busy slot from node 1 to node 0, and moves every other key. */
export async function openSlot({ live, portOf }: Site): Promise<void> {
  const keys = (await live.call(1, 'CLUSTER', 'GETKEYSINSLOT', busySlot, 100)) as Buffer[];
  const moved = keys
    .map(String)
    .sort()
    .filter((_, index) => index % 2 === 1);
  const replies = [
    await live.call(0, 'CLUSTER', 'SETSLOT', busySlot, 'IMPORTING', live.idOf(1)),
    await live.call(1, 'CLUSTER', 'SETSLOT', busySlot, 'MIGRATING', live.idOf(0)),
    await live.call(1, 'MIGRATE', '127.0.0.1', portOf(0), '', 0, 5000, 'KEYS', ...moved),
  ];
  expect(replies.map(String)).toEqual(['OK', 'OK', 'OK']);
}

/** The owner gives up the slot for a moment, and must go on serving its other slots. */
export function rollBack(site: Site): Use {
  const outages = (): number =>
    readFileSync(site.logs[2] ?? '', 'latin1').split('Cluster state changed: fail').length;
  const before = outages();
  return line('fix CLUSTER --roll-back --yes', async (...args) => {
    await owns(1, busySlot)(...args);
    expect(outages()).toBe(before);
  })(site);
}

/** Deletes the keys of the busy slot that match, on both of its ends. */
export async function deleteBusyKeys({ live }: Site, pattern: string): Promise<void> {
  for (const index of [0, 1]) {
    const keys = (await live.call(index, 'KEYS', busyPrefix + pattern)) as Buffer[];
    for (const key of keys) await live.nodes[index]?.send([['ASKING'], ['DEL', key]]);
  }
}

/** The slot of the application whose consumer rows wake. */
const queueSlot = fullSlots[2] + 1;
export const queue = queueOf(tagOf(queueSlot));

/** Puts a job into the second cluster or the server outside, under the name for which a consumer of the cluster waits. */
export async function addJob(site: Site, place: 'second' | 'outside', job: string): Promise<void> {
  const port = place === 'outside' ? site.source.port : (await ownerPorts(site.portOf(second)))[queueSlot];
  const words = ['RPUSH', queue, job];
  const length = await (place === 'outside'
    ? site.source.client.call(...words)
    : site.live.call(site.ports.indexOf(port ?? 0), ...words));
  expect(length).toBe(1);
}

export const delivers =
  (job: string): Check =>
  ({ applications }) =>
    until(() => applications.get(queueSlot)?.jobs.includes(job) === true, `the consumer to get "${job}"`);

/** Lifts the limit of a reshard that would take half a minute. */
export async function paceMove(site: Site): Promise<Use> {
  const move = startTrib(
    wordsOf(site, `reshard CLUSTER --range ${busySlot} --to #2 --engine migrate --rate 1 --pipeline 1 --yes`),
  );
  site.onTestFinished(() => move.signal('SIGKILL'));
  await until(
    async () => move.hasEnded || (await site.live.call(2, 'CLUSTER', 'COUNTKEYSINSLOT', busySlot)) !== 0,
    'the first key to move',
  );
  return line('pace CLUSTER --rate 0', async () => {
    expect(await move.ended).toMatchObject({ code: 0 });
    expect(await site.ownerOf(busySlot)).toBe(2);
  })(site);
}

/** Resumes a reshard that was killed after its first MIGRATE. */
export async function resumeMove(site: Site): Promise<Use> {
  const crashAfter = join(import.meta.dirname, '../../helpers/faults/crash-after.mjs');
  const words = wordsOf(
    site,
    `reshard CLUSTER --range ${busySlot} --to #0 --engine migrate --pipeline 5 --yes`,
  );
  const killed = await run(process.execPath, ['--import', crashAfter, tribScript, ...words], {
    env: { CRASH_FROM: '\\r\\nMIGRATE\\r\\n\\$9\\r\\n127', CRASH_AFTER: '1' },
  });
  expect(killed).toMatchObject({ code: null });
  return line('resume CLUSTER --yes', owns(0, busySlot))(site);
}

export async function restartNodes(site: Site): Promise<Use> {
  const { nodes, ports } = site.live;
  const { command } = await startSupervisor(
    async ({ port }) => nodes[ports.indexOf(port)]?.restart(),
    site.onTestFinished,
  );
  const use = line('restart CLUSTER --yes --exec', hasRole(0, 'master'))(site);
  return { ...use, words: [...use.words, command] };
}

/** Runs `prepare`, a function or a command line of trib that must succeed, before the row's own command. */
export const after =
  (prepare: string | ((site: Site) => Promise<unknown>), use: (site: Site) => Use | Promise<Use>) =>
  async (site: Site): Promise<Use> => {
    await (typeof prepare === 'string' ? expectDone(...wordsOf(site, prepare)) : prepare(site));
    return use(site);
  };

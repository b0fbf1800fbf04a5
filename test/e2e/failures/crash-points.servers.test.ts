import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import type { Finding } from '../../../src/cluster/finding.ts';
import { check } from '../../../src/operations/check/run.ts';
import { reshard } from '../../../src/operations/reshard/run.ts';
import { defaultMoveOptions } from '../../../src/plan/plan.ts';
import type { Address } from '../../../src/protocol/text/addresses.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { type DatasetKey, inspectDataset, loadDataset, ownerPorts } from '../../helpers/data/dataset.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { type Ran, trib } from '../../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';

// Kills trib after each command that it sends. By default this tests an even sample of the commands;
// `npm run test:long -- crash` tests all, and TRIB_CRASH_POINTS=100-200 a range.
const wanted = process.env['TRIB_CRASH_POINTS'] ?? '';
const [firstPoint = 1, lastPoint = Number.POSITIVE_INFINITY] =
  wanted === 'all' ? [] : wanted.split('-').map(Number);
const everyPoint = wanted !== '';
const samples = 4;

const killer = join(import.meta.dirname, '../../helpers/faults/crash-after.mjs');
/** After this many consecutive runs that finished before the crash point, there are no more points. */
const enoughSurvivals = 10;
/** The first slots of the first master; every other one has keys. */
const slots = 10;
const keysInSlot = 25;
const tags = slotTags();

let live: LiveCluster | undefined;
let dir: string | undefined;
afterEach(async () => {
  await live?.stop();
  if (dir !== undefined) rmSync(dir, { recursive: true, force: true });
  [live, dir] = [undefined, undefined];
});

type Recovery = 'resume' | 'fix';

interface Operation {
  readonly words: (cluster: LiveCluster) => readonly string[];
}

const reshardWords: Operation['words'] = (cluster) => [
  ...['reshard', cluster.addresses[0] ?? '', '--from', cluster.idOf(0), '--to', cluster.idOf(1)],
  ...['--slots', String(slots), '--yes'],
];

const operations: Readonly<Record<'reshard' | 'reshard by MIGRATE' | 'rebalance' | 'drain', Operation>> = {
  reshard: { words: reshardWords },
  // Prevents atomic migration on Valkey 9.
  'reshard by MIGRATE': { words: (cluster) => [...reshardWords(cluster), '--engine', 'migrate'] },
  // Ten slots of the first master, about half of them to each of the others.
  rebalance: {
    words: (cluster) => [
      ...['rebalance', cluster.addresses[0] ?? '', '--weight', `${cluster.idOf(0)}=0.9972`],
      ...['--threshold', '0', '--yes'],
    ],
  },
  // Several steps: all slots of the first master move to the others.
  drain: { words: (cluster) => ['drain', cluster.addresses[0] ?? '', cluster.idOf(0), '--yes'] },
};

/** Valkey with replicas, which copy the open slots and may keep them. */
const servers = {
  'redis-server': { replicas: 0, operations: ['reshard', 'rebalance', 'drain'] },
  'redis-8.8': { replicas: 0, operations: ['reshard', 'rebalance'] },
  'valkey-8': { replicas: 1, operations: ['reshard'] },
  'valkey-9': { replicas: 1, operations: ['reshard by MIGRATE', 'reshard'] },
} as const;
type Server = keyof typeof servers;

/** In the sample, a server with several operations recovers from them in turns. */
function recoveriesOf(engine: Server, turn: number): Recovery[] {
  if (everyPoint || servers[engine].operations.length === 1) return ['resume', 'fix'];
  return [turn % 2 === 0 ? 'resume' : 'fix'];
}

describeOn(Object.keys(servers) as Server[], (engine) => {
  for (const [turn, name] of servers[engine].operations.entries()) {
    it.each(recoveriesOf(engine, turn))(
      `trib killed after any command loses no key in a ${name} under traffic, and trib %s leaves a healthy cluster`,
      async (recovery) => {
        const { points, died } = await crashAtEveryPoint(engine, operations[name], recovery);
        console.log(`${engine}, ${name}, ${recovery}: killed at ${died} of ${points} points, 0 keys lost`);
        expect(died).toBeGreaterThan(0);
      },
      everyPoint ? 3_600_000 : 300_000,
    );
  }
});

/** Throws at the first crash point that leaves a fault. */
async function crashAtEveryPoint(
  engine: Server,
  operation: Operation,
  recovery: Recovery,
): Promise<{ readonly points: number; readonly died: number }> {
  const { replicas } = servers[engine];
  live = await startCluster(3 * (1 + replicas), { engine, replicas });
  dir = mkdtempSync(join(tmpdir(), 'trib-crash-'));
  const state = { XDG_STATE_HOME: join(dir, 'state') };
  const dataset = datasetInSlots();
  const [port = 0] = live.ports;
  await loadDataset(port, dataset);
  const layout = await ownerPorts(port);
  const traffic = startTraffic(
    port,
    2,
    20,
    (worker, index) => `{${tags[index % slots]}}traffic:${worker}:${index}`,
  );
  const countFile = join(dir, 'count');
  const run = (limit: number | undefined): Promise<Ran> => {
    const env = limit === undefined ? { CRASH_COUNT: countFile } : { CRASH_AFTER: String(limit) };
    return trib(operation.words(live as LiveCluster), {
      env: { ...state, ...env, NODE_OPTIONS: `--import ${killer}` },
    });
  };
  expect(await run(undefined)).toMatchObject({ code: 0, stderr: '' });
  const commands = Number(readFileSync(countFile, 'utf8'));
  await bringBack(live, layout);

  const points = everyPoint
    ? Array.from({ length: commands }, (_, index) => index + 1).filter(
        (point) => point >= firstPoint && point <= lastPoint,
      )
    : Array.from({ length: samples }, (_, index) => Math.ceil((commands * (index + 0.5)) / samples));
  let died = 0;
  let survivedInARow = 0;
  for (const point of points) {
    if (survivedInARow === enoughSurvivals) break;
    const killed = await run(point);
    const where = `after command ${point} of ${commands}, ${recovery}`;
    // The number of polls varies between runs, so the last points may lie beyond the end.
    if (killed.code === null) {
      died++;
      survivedInARow = 0;
    } else {
      expect([where, killed.code, killed.stderr]).toEqual([where, 0, '']);
      survivedInARow++;
    }
    await recover(recovery, live.addresses[0] ?? '', state, where);
    expect([where, await errorsIn(live)]).toEqual([where, []]);
    expect({ where, ...(await inspectDataset(port, dataset)) }).toEqual({
      ...{ where, lost: 0, wrong: 0, ttlChanged: 0 },
      ttlDriftMs: expect.any(Number),
    });
    await bringBack(live, layout);
  }
  const { writes, ...findings } = await traffic.stop();
  expect(findings).toEqual({ reads: expect.any(Number), wrongReads: 0, lostWrites: 0, errors: [] });
  expect(writes).toBeGreaterThan(points.length);
  return { points: points.length, died };
}

/** Returns the errors that `trib check` would report. */
async function errorsIn(cluster: LiveCluster): Promise<Finding[]> {
  const errors: Finding[] = [];
  for await (const event of check({ seeds: seedsOf(cluster) })) {
    if (event.type === 'checked')
      errors.push(...event.findings.filter(({ severity }) => severity === 'error'));
    if (event.type === 'finished') expect(event.ok).toBe(errors.length === 0);
  }
  return errors;
}

function seedsOf({ ports }: LiveCluster): Address[] {
  return ports.map((port) => ({ host: '127.0.0.1', port }));
}

async function recover(
  recovery: Recovery,
  address: string,
  state: Readonly<Record<string, string>>,
  where: string,
): Promise<void> {
  const recovered = await trib([recovery, address, '--yes'], { env: state });
  // Before the plan is saved and after it is done there is nothing to resume; the check below verifies that.
  const nothing = recovered.code === 2 && recovered.stderr.startsWith('There is nothing to resume.');
  if (!nothing) expect([where, recovered.code, recovered.stderr]).toEqual([where, 0, '']);
  // The plan that was given up must not be found at the next point.
  if (recovery === 'fix') rmSync(state['XDG_STATE_HOME'] ?? '', { recursive: true, force: true });
}

/** Moves every slot back to its original master. */
async function bringBack(cluster: LiveCluster, layout: readonly number[]): Promise<void> {
  const now = await ownerPorts(cluster.ports[0] ?? 0);
  for (const holder of cluster.ports) {
    for (const owner of cluster.ports) {
      const away = layout.filter((port, slot) => port === owner && now[slot] === holder).length;
      if (holder === owner || away === 0) continue;
      const [sourceId = '', targetId = ''] = [holder, owner].map((port) => cluster.ids.get(port));
      const request = { slots: away, targetId, sourceIds: [sourceId], options: defaultMoveOptions };
      for await (const event of reshard({ seeds: seedsOf(cluster), request: () => request }))
        if (event.type === 'finished') expect(event.ok).toBe(true);
    }
  }
  expect(await ownerPorts(cluster.ports[0] ?? 0)).toEqual(layout);
}

/** Keys with and without a time to live in every other slot. */
function datasetInSlots(): DatasetKey[] {
  const expireAtMs = Date.now() + 3_600_000;
  return Array.from({ length: slots / 2 }, (_, half) => half * 2).flatMap((slot) =>
    Array.from({ length: keysInSlot }, (_, index) => ({
      key: Buffer.from(`{${tags[slot]}}:${index}`),
      value: Buffer.from(`value ${slot} ${index}`),
      slot,
      expireAtMs: index % 2 === 0 ? expireAtMs : undefined,
    })),
  );
}

/** Sixty nodes with long names on a terminal of 80 by 24. `--update` rewrites the screens. */

import { describe, expect, it } from 'vitest';
import type { Session } from '../../../src/cli/session.ts';
import { ShownNames } from '../../../src/cli/views/shown-names.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { checkLines } from '../../../src/cli/views/terminal/health.ts';
import { infoLines, nodesLines } from '../../../src/cli/views/terminal/nodes.ts';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import type { NodeView, Topology } from '../../../src/cluster/model/topology.ts';
import { plainText, rendered } from '../../../src/core/render.ts';
import { say } from '../../../src/core/text.ts';
import { risksOf } from '../../../src/operations/del-node/plan.ts';
import { draw } from '../../../src/operations/watch/draw.ts';
import { stateLine } from '../../../src/operations/watch/json-line.ts';
import { nextState, type WatchState } from '../../../src/operations/watch/sampling/state.ts';
import { mention } from '../../../src/protocol/text/addresses.ts';
import { podsOfLastZone, sixtyPods } from '../../helpers/fakes/sixty-pods.ts';
import { clusterOf, idOf } from '../../helpers/fakes/views.ts';
import { sampleAt } from '../../helpers/fakes/watch-samples.ts';
import { plain } from '../../helpers/programs/plain.ts';

const healthy = sixtyPods();
const lostZone = sixtyPods({ dead: podsOfLastZone });
const deadMaster = sixtyPods({ dead: [28] });

function terminalFor(topology: Topology): Session {
  const names = new ShownNames();
  names.learn(topology);
  return {
    names,
    isTerminal: true,
    width: 80,
    paint: plainPaint,
    signs: signsFor({ LANG: 'C.UTF-8' }),
  } as Session;
}

async function expectScreen(name: string, lines: readonly string[]): Promise<void> {
  await expect(`${lines.join('\n')}\n`).toMatchFileSnapshot(`../../fixtures/screens/80/fleet-${name}.txt`);
  // Only a command may wrap.
  expect(lines.filter((line) => line.length > 80 && !/^\s*trib /.test(line))).toEqual([]);
}

it.each([
  ['check', healthy],
  ['check-lost-zone', lostZone],
])('%s', async (name, topology) => {
  const checked = { topology, findings: findProblems(topology), reports: [], moves: [] };
  await expectScreen(name, checkLines(checked, terminalFor(topology)).map(plainText));
});

it('nodes', () => expectScreen('nodes', nodesLines(deadMaster, terminalFor(deadMaster))));

describe('nodes at 80 columns', () => {
  const shards = clusterOf([
    { number: 1, slots: '1000-5460' },
    { number: 2, slots: '0-999 5461-10922' },
    { number: 3, slots: '10923-16383' },
    { number: 4, replicaOf: 1 },
  ]);
  function headsOf(change: (port: number) => Partial<NodeView>, width = 80): string {
    const nodes = shards.nodes.map((node) => {
      const { port } = node.address;
      const memory = { usedBytes: 1_000_000, maxBytes: 0 };
      return { ...node, view: { ...node.view, keyCount: port, memory, ...change(port) } as NodeView };
    });
    const topology = { ...shards, nodes };
    return nodesLines(topology, { ...terminalFor(topology), width })[0]?.replace(/ +/g, ' ') ?? '';
  }
  const memory = (usedBytes: number, maxBytes: number) =>
    ({ memory: { usedBytes, maxBytes } }) as Partial<NodeView>;

  it('hides a column that repeats one value before the epoch', () => {
    expect(headsOf(() => ({}))).toBe('node id slots keys memory state ranges epoch');
    expect(headsOf(() => ({}), 120)).toBe('node id role slots keys memory limit state ranges epoch');
  });

  it('keeps a limit that differs, or that every master has nearly reached', () => {
    for (const change of [(port: number) => memory(1e6, (port - 7000) * 1e9), () => memory(3.9e9, 4e9)])
      expect(headsOf(change, 81)).toContain('memory limit');
  });

  it('keeps a bad state that all nodes share', () => {
    expect(headsOf((port) => ({ state: 'fail', ...memory(port * 1e3, (port - 7000) * 1e9) }), 90)).toContain(
      'state',
    );
  });
});

it('nodes names the zone that the dead nodes share', () => {
  const nodes = lostZone.nodes.map((node) => (node.view ? node : { ...node, zone: 'eu-west-1c' }));
  expect(nodesLines({ ...lostZone, nodes }, terminalFor(lostZone)).join()).toContain(
    'Unreachable in zone eu-west-1c',
  );
});

it('info counts only the replicas that answer', () => {
  expect(infoLines(lostZone, terminalFor(lostZone)).filter((line) => line.includes('0 of 1'))).toHaveLength(
    10,
  );
});

it('nodes keeps names apart that differ in the middle', () => {
  const topology = sixtyPods({
    nameOf: (pod) => `payments-redis-cluster-shard-${pod}-statefulset-primary-0`,
  });
  const rows = nodesLines(topology, terminalFor(topology)).slice(1, 61);
  expect(new Set(rows.map((row) => row.split('  ')[0])).size).toBe(60);
});

it('check does not advise starting a pod that has returned with a new ID', () => {
  const topology = sixtyPods({ dead: [58], nameOf: (pod) => `redis-${Math.min(pod, 58)}` });
  const nodes = topology.nodes.map((node) => ({ ...node, address: { ...node.address, port: 7058 } }));
  const [first] = findProblems({ ...topology, nodes });
  expect(first?.remedies?.map(({ text }) => rendered(text))).toEqual([
    expect.stringContaining('Remove its old ID'),
  ]);
  expect(
    plain(risksOf([{ kind: 'forget', id: idOf(58), name: '', nodes: [] }], { ...topology, nodes })),
  ).toEqual([]);
});

it('check fits if ten pods have returned empty', () => {
  const topology = sixtyPods({ dead: podsOfLastZone.slice(10) });
  const outsiders = topology.nodes
    .filter(({ view }) => view === undefined)
    .flatMap(({ hostname, address }, at) =>
      clusterOf([{ number: 100 + at }]).nodes.map((node) => ({
        ...node,
        hostname,
        ip: '',
        address: { host: hostname, port: address.port },
      })),
    );
  const found = { ...topology, outsiders };
  const lines = checkLines(
    { topology: found, findings: findProblems(found), reports: [], moves: [] },
    terminalFor(found),
  );
  expect(lines.length).toBeLessThan(24);
  expect(plain(lines.at(-1))).toContain('--failed');
});

describe('watch', () => {
  function stateOf(topology: Topology): WatchState {
    const sample = sampleAt(0, topology, { findings: findProblems(topology) });
    const [pulses, sizes] = [new Map(sample.pulses), new Map(sample.sizes)];
    for (const { id, view } of topology.nodes) {
      const pulse = pulses.get(id);
      if (pulse && view?.masterLinkUp === false) pulses.set(id, { ...pulse, link: 'down' });
      if (view === undefined) pulses.delete(id);
      else sizes.set(id, { keys: view.keyCount, memoryBytes: view.memory?.usedBytes, maxMemoryBytes: 0 });
    }
    return nextState(undefined, { ...sample, pulses, sizes, unixMs: new Date(2026, 0, 1, 12).getTime() });
  }
  const screenOf = (state: WatchState, scroll = 0): readonly string[] =>
    draw(
      state,
      { width: 80, height: 24, scroll, isLive: true },
      plainPaint,
      terminalFor(state.topology).names,
    ).lines;

  it.each([
    ['watch', deadMaster, 1],
    ['watch-lost-zone', lostZone, 10],
  ])('%s keeps the dead masters and the remedy on the screen', async (name, topology, dead) => {
    const state = stateOf(topology);
    await expectScreen(name, screenOf(state));
    const screens = Array.from({ length: 25 }, (_, step) => screenOf(state, 2 * step).join('\n'));
    for (const screen of screens) {
      expect(screen.match(/^\w checkout-redis-cluster-\d+ .* no answer$/gm)).toHaveLength(dead);
      expect(screen).toContain('trib wait 10.244.0.100:7000');
    }
    expect(new Set(screens.join('\n').match(/(?<=^\w? +)checkout\S+/gm)).size).toBe(60);
  });

  it('shows both names of an event', () => {
    const message = say`Slots are moving from ${mention('10.244.0.100:7000')} to ${mention('10.244.2.129:7029')}.`;
    const events = [{ unixMs: 0, message }];
    expect(screenOf({ ...stateOf(healthy), events } as unknown as WatchState).join()).toContain(
      'checkout-redis-cluster-29.',
    );
  });

  it('cuts one very long name, and no other', () => {
    const topology = sixtyPods({ nameOf: (pod) => `${'redis-'.repeat(pod === 1 ? 10 : 1)}${pod}` });
    const screen = screenOf(stateOf(topology)).join('\n');
    expect(screen).toMatch(/^A redis-0 +546 .* ok$/m);
    expect(screen).toMatch(/^B redis-\S+redis-1 +546 .* ok$/m);
  });

  it('has one estimate: that of the job, or else of the slowest move', () => {
    const moves = [4, 9].map((secondsLeft) => ({
      sourceId: idOf(secondsLeft),
      targetId: idOf(29),
      slots: 1,
      secondsLeft,
    }));
    const job = {
      ...{ operation: 'rebalance', keysPerSecond: 24_000, limits: {}, givesWayOn: [{}] },
      ...{ slots: { done: 1000, total: 10_000 }, keys: { done: 240_000, total: 24_000_000 } },
    };
    const estimates = (...jobs: object[]) =>
      screenOf({ ...stateOf(healthy), moves, jobs } as unknown as WatchState)
        .join('\n')
        .match(/\d+ \w+ left/g);
    expect([estimates(job), estimates()]).toEqual([['17 min left'], ['9 s left']]);
  });

  it('has the names in its JSON, beside the address', () => {
    expect(JSON.parse(stateLine(stateOf(deadMaster), [])).nodes[0]).toMatchObject({
      host: '10.244.0.100',
      hostname: expect.stringMatching(/-0\..*\.cluster\.local$/),
      name: 'checkout-redis-cluster-0',
    });
  });
});

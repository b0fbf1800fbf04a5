/**
 * Carries out operations of several steps while masters are killed in the middle: three masters with a replica each, keys all
 * over the slots, and clients that write meanwhile.
 */

import { deepEqual, ok } from 'node:assert/strict';
import { countSlots } from '../../../src/cluster/model/topology.ts';
import type { TribEvent } from '../../../src/index.ts';
import type { Step } from '../../../src/plan/plan.ts';
import { type NodeLine, parseNodes } from '../../../src/protocol/text/nodes.ts';
import { lostOf, startWriters } from '../clients/confirmed-writes.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import { inspectDataset, loadNewDataset } from '../data/dataset.ts';
import { slotTags } from '../data/slot-tags.ts';
import { type LiveCluster, startCluster } from '../servers/clusters.ts';
import type { TestEngine } from '../servers/engines.ts';
import { until } from '../servers/servers.ts';
import { killMaster } from './kill-master.ts';

const members = 6;
const keyCount = 3000;
const allTags = slotTags();
/** Those that clients write under: all over the slots, and in each of the first, which move first. */
const tags = allTags.filter((_, slot) => slot < 200 || slot % 100 === 0);

export interface Scene {
  readonly live: LiveCluster;
  /** The three masters, by their first slot. */
  readonly masters: readonly [NodeLine, NodeLine, NodeLine];
  /** Kills the process of a master, see killMaster. */
  kill(node: NodeLine): Promise<void>;
  /** With its files as they are. */
  start(node: NodeLine): Promise<void>;
  /** Throws if a key or a write that a replica had confirmed is lost. Returns the number of slots of each master, by port. */
  finish(): Promise<Map<number, number>>;
}

/** `spares` nodes stand beside the cluster. The caller stops `live`. */
export async function startScene(engine: TestEngine, spares = 0): Promise<Scene> {
  const live = await startCluster(members, {
    spares,
    replicas: 1,
    engine,
    nodeTimeoutMs: 1000,
  });
  const ports = live.ports.slice(0, members);
  const [port = 0] = ports;
  const dataset = await loadNewDataset(port, keyCount, 20_261_218);
  const masters = (await linesAt(port))
    .filter(({ slots }) => slots.length > 0)
    .sort((one, other) => (one.slots[0]?.first ?? 0) - (other.slots[0]?.first ?? 0));
  for (const master of masters) await untilReplicated(master);
  const writers = startWriters(live.ports, tags, 4);
  return {
    live,
    masters: masters as [NodeLine, NodeLine, NodeLine],
    kill: (node) => killMaster(live, node.port),
    start: async (node) => live.nodes[live.ports.indexOf(node.port)]?.restart(),
    async finish() {
      const acknowledged = await writers.stop();
      ok(acknowledged.size > 100, `only ${acknowledged.size} writes`);
      const witness = await anyPort(live);
      const holders = async () => (await linesAt(witness)).filter(({ slots }) => slots.length > 0);
      for (const { port } of await holders())
        await until(async () => (await linesAt(port)).every(isCalm), 'a master without open slots', 10_000);
      const { lost, wrong } = await inspectDataset(witness, dataset);
      deepEqual([lost, wrong, await lostOf(live.ports, acknowledged)], [0, 0, []]);
      return new Map((await holders()).map(({ port, slots }) => [port, countSlots(slots)]));
    },
  };
}

/** Something that happens in the middle of an operation: when so many slots have moved, or a step of that kind begins. */
export interface Incident {
  readonly when: number | Step['kind'];
  readonly act: () => Promise<void>;
  /** Called once if trib waits for a dead target to return, as it does on Valkey. */
  readonly undo?: () => Promise<void>;
}

/** Carries out an operation, with incidents in this order. Throws unless it succeeds. */
export async function during(
  operation: AsyncGenerator<TribEvent, void>,
  incidents: readonly Incident[],
): Promise<void> {
  const ahead = [...incidents];
  const undos = incidents.flatMap(({ undo }) => undo ?? []);
  let moved = 0;
  for await (const event of operation) {
    if (event.type === 'finished') deepEqual([event.outcome, event.ok], ['done', true]);
    if (event.type === 'slot-moved') moved++;
    if (event.type === 'waiting' && event.example.includes('has not returned')) await undos.shift()?.();
    const [next] = ahead;
    if (next === undefined) continue;
    const isDue =
      typeof next.when === 'number'
        ? moved >= next.when
        : event.type === 'step-started' && event.step.kind === next.when;
    if (isDue) await ahead.shift()?.act();
  }
  if (ahead.length > 0) throw new Error(`the operation ended before ${ahead[0]?.when}`);
}

export async function linesAt(port: number): Promise<NodeLine[]> {
  using connection = await RawConnection.open(port);
  return parseNodes(await connection.text('CLUSTER', 'NODES'));
}

/** A port where a node of the cluster answers. */
async function anyPort({ ports }: LiveCluster): Promise<number> {
  for (const port of ports) {
    const lines = await linesAt(port).catch(() => []);
    if (lines.length > 1) return port;
  }
  throw new Error('no node answers');
}

function isCalm({ migrating, importing }: NodeLine): boolean {
  return migrating.length === 0 && importing.length === 0;
}

/** WAIT is about the writes of its own connection. */
async function untilReplicated({ port, slots }: NodeLine): Promise<void> {
  using connection = await RawConnection.open(port);
  await connection.text('SET', `{${allTags[slots[0]?.first ?? 0]}}last`, 'value');
  await until(async () => Number(await connection.text('WAIT', 1, 1000)) >= 1, 'keys on a replica');
}

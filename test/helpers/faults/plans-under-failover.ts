/**
 * Carries out operations of several steps while masters are killed in the middle: three masters with a replica each, keys all
 * over the slots, and clients that write meanwhile.
 */

import type { TribEvent } from '../../../src/context/events.ts';
import type { Step } from '../../../src/plan/plan.ts';
import { type NodeLine, parseNodes } from '../../../src/protocol/text/nodes.ts';
import { lostOf, startWriters } from '../clients/confirmed-writes.ts';
import { RawConnection } from '../clients/raw-connection.ts';
import { type DatasetKey, inspectDataset, loadDataset, makeDataset } from '../data/dataset.ts';
import { slotTags } from '../data/slot-tags.ts';
import { type LiveCluster, startCluster } from '../servers/clusters.ts';
import type { TestEngine } from '../servers/engines.ts';
import { until } from '../servers/servers.ts';
import { killMaster } from './kill-master.ts';

const members = 6;
const keyCount = 3000;
const allTags = slotTags();
/** Those that clients write under. */
const tags = allTags.filter((_, slot) => slot % 100 === 0);

export interface Scene {
  readonly live: LiveCluster;
  readonly dataset: readonly DatasetKey[];
  /** The three masters, by their first slot. */
  readonly masters: readonly NodeLine[];
  /** Kills the process of a master, see killMaster. */
  kill(node: NodeLine): Promise<void>;
  /** What is lost of all that replicas had confirmed, and of the keys from the beginning. */
  finish(): Promise<{
    readonly lostWrites: readonly string[];
    readonly lost: number;
    readonly wrong: number;
  }>;
}

/** `spares` nodes stand beside the cluster. The caller stops `live`. */
export async function startScene(engine: TestEngine, spares = 0): Promise<Scene> {
  const live = await startCluster(members, {
    spares,
    processes: true,
    replicas: 1,
    engine,
    nodeTimeoutMs: 1000,
    directives: [['repl-diskless-sync-delay', '0']],
  });
  const ports = live.ports.slice(0, members);
  const [port = 0] = ports;
  const dataset = makeDataset(keyCount, 20_261_218, Date.now());
  await loadDataset(port, dataset);
  const masters = (await linesAt(port))
    .filter(({ slots }) => slots.length > 0)
    .sort((one, other) => (one.slots[0]?.first ?? 0) - (other.slots[0]?.first ?? 0));
  for (const master of masters) await untilReplicated(master);
  const writers = startWriters(live.ports, tags, 2);
  return {
    live,
    dataset,
    masters,
    kill: (node) => killMaster(live, node.port),
    async finish() {
      const acknowledged = await writers.stop();
      const witness = await anyPort(live);
      await until(async () => (await linesAt(witness)).every(isCalm), 'a cluster without open slots', 10_000);
      const { lost, wrong } = await inspectDataset(witness, dataset);
      const lostWrites = await lostOf(live.ports, acknowledged);
      return { lostWrites, lost, wrong };
    },
  };
}

/** Something that happens in the middle of an operation: when so many slots have moved, or a step of that kind begins. */
export interface Incident {
  readonly when: number | Step['kind'];
  readonly act: () => Promise<void>;
}

/** Carries out an operation, with incidents in this order. Returns its events. */
export async function during(
  operation: AsyncGenerator<TribEvent, void>,
  incidents: readonly Incident[],
): Promise<TribEvent[]> {
  const events: TribEvent[] = [];
  const ahead = [...incidents];
  let moved = 0;
  for await (const event of operation) {
    events.push(event);
    tell(event);
    if (event.type === 'slot-moved') moved++;
    const [next] = ahead;
    if (next === undefined) continue;
    const isDue =
      typeof next.when === 'number'
        ? moved >= next.when
        : event.type === 'step-started' && event.step.kind === next.when;
    if (isDue) await ahead.shift()?.act();
  }
  if (ahead.length > 0) throw new Error(`the operation ended before ${ahead[0]?.when}`);
  return events;
}

/** With TRIB_TEST_TELL, for those who look for a cause. */
function tell(event: TribEvent): void {
  if (process.env['TRIB_TEST_TELL'] === undefined || /surveyed|planned|moved/.test(event.type)) return;
  console.info(Math.round(performance.now()), JSON.stringify(event).slice(0, 250));
}

export async function linesAt(port: number): Promise<NodeLine[]> {
  const connection = await RawConnection.open(port);
  try {
    return parseNodes(await connection.text('CLUSTER', 'NODES'));
  } finally {
    connection.close();
  }
}

/** A port where a node of the cluster answers. */
export async function anyPort({ ports }: LiveCluster): Promise<number> {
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
  const connection = await RawConnection.open(port);
  await connection.text('SET', `{${allTags[slots[0]?.first ?? 0]}}last`, 'value');
  await until(async () => Number(await connection.text('WAIT', 1, 1000)) >= 1, 'keys on a replica');
  connection.close();
}

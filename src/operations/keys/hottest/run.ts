/** Finds the most used keys of a cluster, by the best method that its masters offer. Changes no setting. */

import type { NodeClient } from '../../../client/node-client.ts';
import { memoryOf } from '../../../cluster/memory.ts';
import { redisCli } from '../../../cluster/remedy.ts';
import { type ClusterNode, nameOfNode, slotHolders } from '../../../cluster/topology.ts';
import type { Context } from '../../../context/context.ts';
import { note, warning } from '../../../context/events.ts';
import type { SeededOptions } from '../../../context/options.ts';
import { formatDuration } from '../../../core/duration.ts';
import { Interrupted, TribError } from '../../../core/errors.ts';
import type { HeatMethod, HotKey, KeyReport } from '../../../plan/key-reports.ts';
import type { Unavailable } from '../../../plan/load-reports.ts';
import { keySlot } from '../../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../../protocol/text/addresses.ts';
import {
  type Answers,
  askEachNode,
  askKeyPositions,
  patiently,
  surveyMembers,
} from '../../../survey/each-node.ts';
import { masterNamed } from '../../../survey/named-node.ts';
import type { Answer } from '../../../transfer/live/data-set.ts';
import { KeyScan } from '../../../transfer/live/key-scan.ts';
import { forReading, openDataSet } from '../../../transfer/live/open.ts';
import { accepted } from '../../../transfer/live/read-keys.ts';
import { listedKey } from '../names.ts';
import { askHotkeys, type Heated, measureHotkeys } from './hotkeys.ts';
import { sampleCommands } from './monitor.ts';

export interface HottestOptions extends SeededOptions {
  /** How many of the most used keys to report, up to 64. */
  readonly hottest?: number | undefined;
  /** Sample with MONITOR, which slows the masters down, instead of HOTKEYS or the LFU counters. */
  readonly monitor?: boolean | undefined;
  /** For HOTKEYS and MONITOR. Default: 3 s. */
  readonly measureMs?: number | undefined;
  readonly node?: string | undefined;
}

type Running = Context & HottestOptions & { readonly hottest: number };
type Found = Heated & { readonly master: string };

const defaultMeasureMs = 3000;
const monitorCost = 'MONITOR can cost a saturated master more than half of its throughput while it runs.';

/** Throws a TribError. */
export async function findHottest(context: Running): Promise<KeyReport> {
  const { pool, seeds, node, hottest } = context;
  const topology = await surveyMembers(pool, seeds);
  const masters = node === undefined ? slotHolders(topology) : [await masterNamed(pool, topology, node)];
  const { method, able, unavailable } = context.monitor
    ? { method: 'monitor' as const, able: masters, unavailable: [] }
    : await chooseMethod(masters, context);
  const measured = await measures[method](able, context);
  if (context.signal.aborted) throw new Interrupted();
  const keys = hottestOf(measured.answers.flat(), hottest).map(
    ({ db, key, heat, master }): HotKey => ({
      ...listedKey({ db, key }),
      heat: Math.round(heat),
      slot: keySlot(key),
      master,
    }),
  );
  return {
    count: keys.length,
    mayRepeat: false,
    hottest: keys,
    method,
    unavailable: [...unavailable, ...measured.unavailable],
  };
}

function hottestOf<Key extends Heated>(keys: readonly Key[], count: number): Key[] {
  return keys.toSorted((a, b) => b.heat - a.heat).slice(0, count);
}

/** The figures of different methods cannot be ranked together, so it is the one that most masters offer. */
async function chooseMethod(
  masters: readonly ClusterNode[],
  { pool }: Running,
): Promise<{ method: HeatMethod; able: ClusterNode[]; unavailable: Unavailable[] }> {
  const { answers, unavailable } = await askEachNode(pool, masters, async (client, master) => {
    const [hotkeys, info] = await Promise.all([askHotkeys(client), client.info('memory', patiently)]);
    return { master, hotkeys, hasLfu: memoryOf(info).policy.endsWith('lfu') };
  });
  const [free, withLfu] = [
    answers.filter(({ hotkeys }) => hotkeys === 'free'),
    answers.filter(({ hasLfu }) => hasLfu),
  ];
  const [method, able] =
    free.length >= withLfu.length ? (['hotkeys', free] as const) : (['lfu', withLfu] as const);
  const inUse = (master: ClusterNode): string =>
    `HOTKEYS has a measurement of somebody else, or of a run that was killed. To delete its results: ${redisCli(master, 'hotkeys', 'reset')}`;
  const lacking = answers
    .filter((answer) => !able.includes(answer))
    .map(({ master, hotkeys }) => ({
      node: nameOfNode(master),
      reason:
        hotkeys === 'in use'
          ? inUse(master)
          : `It lacks or denies HOTKEYS${method === 'lfu' ? ' and has no LFU policy' : ''}.`,
    }));
  if (able.length > 0)
    return { method, able: able.map(({ master }) => master), unavailable: [...unavailable, ...lacking] };
  const used = answers.find(({ hotkeys }) => hotkeys === 'in use');
  const why = used ? inUse(used.master) : 'They lack or deny HOTKEYS of Redis 8.6, and have no LFU policy.';
  throw new TribError(
    'failed',
    `No master counts the use of its keys for trib. ${unavailable[0]?.reason ?? why}`,
    {
      hint: `${monitorCost} To sample with it for ${formatDuration(defaultMeasureMs)}, add --monitor.`,
    },
  );
}

const measures: Record<
  HeatMethod,
  (masters: readonly ClusterNode[], context: Running) => Promise<Answers<Found[]>>
> = {
  hotkeys(masters, context) {
    const { hottest, measureMs = defaultMeasureMs, emit } = context;
    emit(note(`Measuring with HOTKEYS for ${formatDuration(measureMs)}.`));
    return atOnce(masters, context, (client) => measureHotkeys(client, hottest, measureMs, context));
  },

  async monitor(masters, context) {
    const { pool, hottest, measureMs = defaultMeasureMs, emit } = context;
    const positions = await askKeyPositions(pool, masters);
    if (positions.size === 0)
      throw new TribError(
        'auth',
        'No master answers COMMAND, without which trib cannot tell keys from values.',
      );
    emit(note(`Sampling with MONITOR for up to ${formatDuration(measureMs)}. ${monitorCost}`));
    return atOnce(masters, context, async (client) => {
      const { keys, hasFallenBehind } = await sampleCommands(client, positions, measureMs, context);
      if (hasFallenBehind)
        emit(warning(`trib fell behind ${formatAddress(client.address)}, and has ended that sample early.`));
      return hottestOf(keys, hottest);
    });
  },

  async lfu(masters, context) {
    context.emit(
      note('Reading the LFU counter of every key. It grows with the logarithm of recent use, up to 255.'),
    );
    const data = await openDataSet(context.seeds, context, forReading(context.pool));
    try {
      const scan = new KeyScan(data, { filter: {}, inSlots: masters.flatMap(({ slots }) => slots) }, context);
      let found: Found[] = [];
      const batches = scan.batches(async (names) => ({
        names,
        answers: await data.askEach(names, ['OBJECT', 'FREQ']),
      }));
      for await (const { names, answers } of batches) {
        const more = names.flatMap((name, index) => {
          const answer = answers[index] as Answer;
          const [heat] = accepted(answer, 'OBJECT FREQ');
          return typeof heat === 'number'
            ? { ...name, heat, master: formatAddress(answer.moment.address) }
            : [];
        });
        found = hottestOf([...found, ...more], context.hottest);
      }
      return { answers: [found], unavailable: [] };
    } finally {
      data.close();
    }
  },
};

/** All masters are measured in the same seconds. */
function atOnce(
  masters: readonly ClusterNode[],
  { pool }: Running,
  measure: (client: NodeClient) => Promise<Heated[]>,
): Promise<Answers<Found[]>> {
  const ask = async (client: NodeClient, master: ClusterNode): Promise<Found[]> =>
    (await measure(client)).map((key) => ({ ...key, master: nameOfNode(master) }));
  return askEachNode(pool, masters, ask, Math.max(1, masters.length));
}

/** Finds the most used keys of a cluster, by the best method that its masters offer. Changes no setting. */

import type { NodeClient } from '../../../client/node-client.ts';
import { type ClusterNode, nameOfNode, slotHolders } from '../../../cluster/model/topology.ts';
import type { Context } from '../../../context/context.ts';
import type { SeededOptions } from '../../../context/options.ts';
import { withFlag } from '../../../core/advice.ts';
import { formatDuration } from '../../../core/duration.ts';
import { Interrupted, TribError } from '../../../core/errors.ts';
import { rendered } from '../../../core/render.ts';
import { say } from '../../../core/text.ts';
import type { TribEvent } from '../../../events/events.ts';
import { leftOut, note, warning } from '../../../events/events.ts';
import type { HeatMethod, HeavyKey, HotKey, KeyReport } from '../../../plan/key-reports.ts';
import { keySlot } from '../../../protocol/slots/key-slot.ts';
import { formatAddress, mention } from '../../../protocol/text/addresses.ts';
import { isCutArgument } from '../../../protocol/text/command-log.ts';
import { hasTrait } from '../../../protocol/text/releases.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import { type Answers, askEachNode, askKeyPositions, surveyMembers } from '../../../survey/each-node.ts';
import { masterNamed } from '../../../survey/named-node.ts';
import type { Answer } from '../../../transfer/live/data-set.ts';
import { KeyScan } from '../../../transfer/live/key-scan.ts';
import { forReading, openDataSet } from '../../../transfer/live/open.ts';
import { accepted } from '../../../transfer/live/read-keys.ts';
import { listedKey } from '../names.ts';
import { type Found, type Heated, measureHotkeys, readTrackedKeys } from './hotkeys.ts';
import { watchLargeCommands } from './large-commands.ts';
import { type Choice, chooseMethod } from './method.ts';
import { sampleCommands } from './monitor.ts';

export interface HottestOptions extends SeededOptions {
  /** How many of the most used keys to report, up to 64. */
  readonly hottest?: number | undefined;
  /** Sample with MONITOR, which slows the masters down, instead of HOTKEYS or the LFU counters. */
  readonly monitor?: boolean | undefined;
  /** With `hottest`: how long to sample with HOTKEYS or MONITOR. Default: 3 s. */
  readonly measureMs?: number | undefined;
  /** Measure only this master: its ID, a prefix of that, or its address. */
  readonly node?: string | undefined;
}

type HottestContext = Context<HottestOptions & { readonly hottest: number }>;

const defaultMeasureMs = 3000;
const monitorCost = 'MONITOR can cost a saturated master more than half of its throughput while it runs.';

/** Also returns a warning for each master that was not measured. Throws a TribError. */
export async function findHottest(
  context: HottestContext,
): Promise<{ report: KeyReport; warnings: TribEvent[] }> {
  const { pool } = context;
  const { seeds, node, hottest, measureMs = defaultMeasureMs } = context.options;
  const topology = await surveyMembers(pool, seeds);
  const masters = node === undefined ? slotHolders(topology) : [await masterNamed(context, topology, node)];
  const { method, able, unavailable, obstacle }: Choice = context.options.monitor
    ? { method: 'monitor', able: masters, unavailable: [] }
    : await chooseMethod(pool, masters);
  const readLarge = await watchLargeCommands(method === 'hotkeys' ? [] : masters, measureMs, context);
  const measured = method ? await measures[method](able, context) : { answers: [], unavailable: [] };
  const found = [...measured.answers.flat(), ...(await readLarge())];
  if (context.signal.aborted) throw new Interrupted();
  if (method === undefined) {
    const hint = `${monitorCost} To sample with it for ${formatDuration(measureMs)}, add --monitor.`;
    if (found.length === 0)
      throw new TribError('failed', say`No master counts the use of its keys for trib. ${obstacle ?? ''}`, {
        hint: withFlag(hint, '--monitor'),
      });
    context.emit(warning(`Only large requests and replies were counted. ${hint}`));
  }
  const [byUse, byTraffic] = [found.filter((key) => !key.isTraffic), found.filter((key) => key.isTraffic)];
  const keys = hottestOf(byUse, hottest).map(hotKeyOf);
  const heaviest = hottestOf(byTraffic, hottest).map(heavyKeyOf);
  const unmeasured = [...unavailable, ...measured.unavailable];
  const report = {
    count: keys.length,
    mayRepeat: false,
    hottest: keys,
    heaviest,
    ...(method && { method }),
    unavailable: unmeasured.map((one) => ({ ...one, reason: rendered(one.reason) })),
  };
  return { report, warnings: warningsAbout(unmeasured, heaviest) };
}

/** A master without a method can still have rows in the table of bytes. */
export function warningsAbout(unmeasured: Choice['unavailable'], heaviest: readonly HeavyKey[]): TribEvent[] {
  return unmeasured.flatMap((one) =>
    heaviest.some(({ master }) => master === one.node)
      ? warning(say`The keys of ${mention(one.node)} are ranked only by bytes. ${one.reason}`)
      : leftOut([one]),
  );
}

function hotKeyOf({ db, key, heat, master }: Found): HotKey {
  return { ...listedKey({ db, key }), heat: Math.round(heat), slot: keySlot(key), master };
}

function heavyKeyOf(found: Found): HeavyKey {
  const { database: _, heat, slot, ...names } = hotKeyOf(found);
  return { ...names, bytesPerSecond: heat, slot: isCutArgument(found.key) ? null : slot };
}

function hottestOf<Key extends Heated>(keys: readonly Key[], count: number): Key[] {
  return keys.toSorted((a, b) => b.heat - a.heat).slice(0, count);
}

const measures: Record<
  HeatMethod,
  (masters: readonly ClusterNode[], context: HottestContext) => Promise<Answers<Found[]>>
> = {
  hotkeys(masters, context) {
    const { emit } = context;
    const { hottest, measureMs = defaultMeasureMs } = context.options;
    emit(note(`Measuring with HOTKEYS for ${formatDuration(measureMs)}.`));
    return atOnce(masters, context, (client) => measureHotkeys(client, hottest, measureMs, context));
  },

  'hotkeys-qps'(masters, context) {
    context.emit(note('Reading the accesses that HOTKEYS has estimated in its last window.'));
    return atOnce(masters, context, readTrackedKeys);
  },

  async monitor(masters, context) {
    const { pool, emit } = context;
    const { hottest, measureMs = defaultMeasureMs } = context.options;
    const positions = await askKeyPositions(pool, masters);
    if (positions.size === 0)
      throw new TribError(
        'auth',
        'No master answers COMMAND, without which trib cannot tell keys from values.',
        { hint: 'For --monitor, the ACL user needs +command +monitor.' },
      );
    emit(note(`Sampling with MONITOR for up to ${formatDuration(measureMs)}. ${monitorCost}`));
    if (masters.some(({ view }) => view && hasTrait(versionFrom(view), 'measures-key-traffic')))
      emit(
        note('For the table of bytes, leave out --monitor: it comes from HOTKEYS, which also costs less.'),
      );
    return atOnce(masters, context, async (client) => {
      const { keys, hasFallenBehind } = await sampleCommands(client, positions, measureMs, context);
      if (hasFallenBehind)
        emit(warning(say`trib fell behind ${mention(client.address)}, and has ended that sample early.`));
      return hottestOf(keys, hottest);
    });
  },

  async lfu(masters, context) {
    context.emit(
      note('Reading the LFU counter of every key. It grows with the logarithm of recent use, up to 255.'),
    );
    using data = await openDataSet(context.options.seeds, context, forReading(context.pool));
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
      found = hottestOf([...found, ...more], context.options.hottest);
    }
    return { answers: [found], unavailable: [] };
  },
};

/** All masters are measured in the same seconds. */
function atOnce(
  masters: readonly ClusterNode[],
  { pool }: HottestContext,
  measure: (client: NodeClient) => Promise<Heated[]>,
): Promise<Answers<Found[]>> {
  const ask = async (client: NodeClient, master: ClusterNode): Promise<Found[]> =>
    (await measure(client)).map((key) => ({ ...key, master: nameOfNode(master) }));
  return askEachNode(pool, masters, ask, Math.max(1, masters.length));
}

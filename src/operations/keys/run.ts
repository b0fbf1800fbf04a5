/** Lists, counts or measures the keys of a whole cluster. Only reads. */

import type { Context } from '../../context/context.ts';
import { TribError } from '../../core/errors.ts';
import { checkedFilter, type KeyFilter } from '../../core/key-filter.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import type { KeyReport } from '../../plan/key-reports.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import { masterNamed } from '../../survey/named-node.ts';
import type { Answer, DataSet } from '../../transfer/live/data-set.ts';
import { KeyScan, mayRepeatWarning, requireDatabase } from '../../transfer/live/key-scan.ts';
import { forReading, openDataSet } from '../../transfer/live/open.ts';
import { accepted } from '../../transfer/live/read-keys.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import { Biggest } from './biggest.ts';
import { maxHottest } from './hottest/hotkeys.ts';
import { findHottest, type HottestOptions } from './hottest/run.ts';
import { listedKey } from './names.ts';
import { maxPrefixes, Prefixes } from './prefixes.ts';

export interface ChosenKeys extends KeyFilter {
  /** Only the slots that this master has at the start: its ID, a prefix of that, or its address. */
  readonly node?: string | undefined;
}

/** With `count`, `biggest`, `byPrefix` or `hottest`, no names are listed. */
export interface KeysOptions extends HottestOptions, ChosenKeys {
  /** Count the keys instead of listing them. */
  readonly count?: boolean | undefined;
  /** How many of the largest keys to report. */
  readonly biggest?: number | undefined;
  /** Sum up the keys by prefix instead of listing them. */
  readonly byPrefix?: boolean | undefined;
  /** With `byPrefix`: the text that ends each part of a prefix. Default: ":". */
  readonly separator?: string | undefined;
  /** With `byPrefix`: how many parts a prefix has. Default: 1. */
  readonly depth?: number | undefined;
  /** @internal Gets names that need no escaping, a line each. Their "keys-listed" event is empty. */
  readonly printLines?: ((text: string) => void) | undefined;
}

type Result = Omit<KeyReport, 'mayRepeat'>;

/** Yields "keys-listed" no faster than the caller reads, and ends with "keys-counted" and "finished". Throws a TribError. */
export function keys(options: KeysOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { seeds, node, biggest, byPrefix, maxLoadPercent } = context.options;
    const filter = checkedFilter(context.options);
    refuseWrongReport(context.options);
    context.pace?.start({ ...defaultMoveOptions, maxLoadPercent });
    const { hottest } = context.options;
    if (hottest !== undefined) {
      const { report, warnings } = await findHottest({
        ...context,
        options: { ...context.options, hottest },
      });
      yield { type: 'keys-counted', ...report };
      yield* warnings;
      yield finishedWithoutMoves('keys', !report.unavailable?.length, context.elapsedMs());
      return;
    }
    const master =
      node === undefined ? undefined : await masterNamed(context, await surveySettled(context, seeds), node);
    const data = await openDataSet(seeds, context, forReading(context.pool));
    try {
      await requireDatabase(data, filter);
      const scan = new KeyScan(data, { filter, inSlots: master?.slots }, context);
      const result =
        biggest !== undefined || byPrefix
          ? await measure(scan, data, context)
          : yield* list(scan, context.options);
      if (scan.mayRepeat) yield warning(mayRepeatWarning);
      yield { type: 'keys-counted', ...result, mayRepeat: scan.mayRepeat };
    } finally {
      data.close();
    }
    yield finishedWithoutMoves('keys', true, context.elapsedMs());
  });
}

function refuseWrongReport(options: KeysOptions): void {
  const { biggest = 1, depth = 1, hottest = 1, separator } = options;
  const others = ['match', 'exclude', 'type', 'noTtl', 'database', 'count', 'biggest', 'byPrefix'] as const;
  if (
    options.hottest !== undefined &&
    (hottest > maxHottest || others.some((name) => String(options[name] || '') !== ''))
  )
    throw new TribError('usage', `--hottest takes a number up to ${maxHottest}, and no filter but --node.`);
  if (separator === '') throw new TribError('usage', '--separator needs a text, such as ":".');
  for (const [name, value] of Object.entries({ biggest, depth, hottest }))
    if (!Number.isInteger(value) || value < 1)
      throw new TribError('usage', `${name} takes a whole number from 1, not ${value}.`);
}

async function* list(
  scan: KeyScan,
  { count: onlyCounts, printLines }: KeysOptions,
): AsyncGenerator<TribEvent, Result> {
  let count = 0;
  for await (const names of scan.names(onlyCounts === true || printLines !== undefined)) {
    count += names.length;
    if (names.length === 0 || onlyCounts) continue;
    if ('text' in names) printLines?.(names.text);
    yield { type: 'keys-listed', keys: 'text' in names ? [] : names.map(listedKey) };
  }
  return { count };
}

async function measure(scan: KeyScan, data: DataSet, context: Context<KeysOptions>): Promise<Result> {
  const { separator = ':', depth = 1 } = context.options;
  const biggest = context.options.biggest === undefined ? undefined : new Biggest(context.options.biggest);
  const prefixes = context.options.byPrefix ? new Prefixes(separator, depth) : undefined;
  const commands = [['MEMORY', 'USAGE'], ...(prefixes ? [['PTTL']] : []), ...(biggest ? [['TYPE']] : [])];
  const titles = commands.map((command) => command.join(' '));
  const read = async (names: KeyName[]) => ({ names, answers: await data.askEach(names, ...commands) });
  let count = 0;
  for await (const { names, answers } of scan.batches(read)) {
    for (const [index, { db, key }] of names.entries()) {
      const replies = accepted(answers[index] as Answer, ...titles);
      const [bytes, ttlMs] = replies;
      if (typeof bytes !== 'number') continue;
      count++;
      biggest?.add({ db, key, bytes }, String(replies.at(-1)));
      prefixes?.add(key, bytes, ttlMs !== -1);
    }
  }
  const rows = prefixes?.rows;
  if (rows?.at(-1)?.prefix === null) context.emit(warning(tooManyPrefixes));
  return {
    count,
    ...(biggest && { biggest: await biggest.report(data, context) }),
    ...(rows && { prefixes: rows }),
  };
}

const tooManyPrefixes = `There are more than ${maxPrefixes} prefixes. The last row sums up the smallest, and may include keys of other rows. Try a lower --depth or another --separator.`;

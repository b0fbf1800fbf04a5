/** Words what happens to compaction rules that a copy cannot keep. Pure. */

import { type Hint, orWithFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { escapeKeyFully } from '../../core/escape.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, type Text } from '../../core/text.ts';
import {
  aggregationOf,
  type CompactionRule,
  crossesSlots,
  losesOpenBucket,
} from '../../protocol/modules/compaction.ts';

export const maxRulesShown = 10;

/** "2 compaction rules FATE:", then the commands that create them, as redis-cli reads them. */
export function aboutRules(rules: readonly CompactionRule[], fate: string): Text {
  const commands = rules.slice(0, maxRulesShown).map((rule) => {
    const place = rule.db === 0 ? '' : ` (database ${rule.db})`;
    return `TS.CREATERULE ${quoted(rule.source)} ${quoted(rule.destination)} ${aggregationOf(rule)}${place}`;
  });
  const heading = `${counted(rules.length, 'compaction rule')} ${fate}:`;
  return joinText([heading, ...keyLines(commands, rules.length)]);
}

function quoted(key: string): string {
  return `"${escapeKeyFully(key).replaceAll('"', '\\"')}"`;
}

export const missedSamples =
  'missed samples that are past their retention now, so some buckets are incomplete';

/** What needs --allow-data-loss. `isDumped`: the values come from DUMP or MIGRATE, not from a file. */
export function lossesOf(
  rules: readonly CompactionRule[],
  isDumped: boolean,
): { readonly message: Text; readonly remedy: Hint }[] {
  const losses = [
    {
      lost: rules.filter(crossesSlots),
      fate: 'cannot exist in a cluster, because the two time series are in different slots',
      remedy: orWithFlag(
        'RENAME both series of each rule on the source, so that they share a hash tag. To copy them without these rules, add --allow-data-loss.',
        '--allow-data-loss',
      ),
    },
    {
      lost: rules.filter((rule) => isDumped && !crossesSlots(rule) && losesOpenBucket(rule)),
      fate: 'would lose a part of the bucket in progress, because the time series keeps its samples for less than one bucket, or has timestamps above 2^53',
      remedy: orWithFlag(
        'To keep it, raise the RETENTION of the series with TS.ALTER, and wait for the next bucket. To accept one incomplete compacted sample for each rule, add --allow-data-loss.',
        '--allow-data-loss',
      ),
    },
  ];
  return losses.flatMap(({ lost, fate, remedy }) =>
    lost.length === 0 ? [] : { message: aboutRules(lost, fate), remedy },
  );
}

/** Creates the compaction rules of a plan that their series lack, wherever these are now. */

import { ReplyError } from '../client/command.ts';
import type { StepContext } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { inChunks } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { note, warning } from '../events/events.ts';
import type { KeepRules } from '../plan/steps/keep-rules.ts';
import { type CompactionRule, crossesSlots, idOfRule } from '../protocol/modules/compaction.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { openClusterOf } from '../transfer/live/open.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import {
  createRules,
  type Family,
  familiesOf,
  type RuleOutcome,
  rulesWith,
} from '../transfer/series/create-rules.ts';
import { inDataSet, rulesFrom } from '../transfer/series/read-rules.ts';
import { aboutRules, missedSamples } from '../transfer/series/texts.ts';

const familiesAtOnce = 100;

/** Throws a TribError if a master refuses a rule, after it has created all others. */
export async function keepRules(step: KeepRules, context: StepContext): Promise<'done' | 'already'> {
  const { rulesInTransit: transit, emit, pace, signal } = context;
  const data = await openClusterOf(step.masters, context);
  data.throttle = (master, commands) => pace?.throttle.wait(master, signal, commands);
  const ownerOf = (key: string): string => data.router.of(keySlot(key))?.id ?? '';
  const all = new Map([...step.rules, ...(transit?.pending ?? [])].map((rule) => [idOfRule(rule), rule]));
  // A rule that its present master has got may have been deleted on purpose since.
  const open = [...all.values()].filter(
    (rule) => !crossesSlots(rule) && transit?.isSettledOn(rule, ownerOf(rule.source)) !== true,
  );
  const results: Awaited<ReturnType<typeof createMissing>> = [];
  try {
    for (const families of inChunks(familiesOf(open), familiesAtOnce)) {
      results.push(...(await retryOn([data], context, () => createMissing(data, families))));
      for (const { key, rules } of families) transit?.settle(rules, ownerOf(key));
    }
  } finally {
    data.close();
  }
  const having = (outcome: RuleOutcome): CompactionRule[] =>
    results.flatMap(({ family, reply }) => rulesWith(family, reply, outcome));
  const [created, gaps] = [having('created'), having('gap')];
  if (created.length > 0) emit(note(aboutRules(created, 'had to be created again')));
  if (gaps.length > 0) emit(warning(aboutRules(gaps, missedSamples)));
  const failed = results.flatMap(({ family, reply }) =>
    reply instanceof ReplyError ? { ...family, reply } : [],
  );
  if (failed[0] === undefined) return created.length + gaps.length > 0 ? 'done' : 'already';
  const refused = failed.flatMap(({ rules }) => rules);
  throw new TribError('failed', aboutRules(refused, `could not be created (${failed[0].reply.message})`), {
    hint: say`The time series have arrived, and the plan lists their rules. Remove the cause, then run ${advice`trib resume`}.`,
  });
}

/** Reads first, so that a restore whose rules are all there runs no script. */
async function createMissing(data: DataSet, families: readonly Family[]) {
  const present = new Set((await rulesFrom(inDataSet(data), families)).map(idOfRule));
  const lacking = families.filter(({ rules }) => rules.some((rule) => !present.has(idOfRule(rule))));
  const answers = await data.ask(lacking, (_, family) => [createRules(family, true)]);
  return lacking.map((family, index) => ({ family, reply: answers[index]?.replies[0] }));
}

/** Lists the rules that every plan must pass before its first change, and applies them. Pure. */

import { adviceKey, asState, distinctAdvice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { joinText } from '../core/text.ts';
import type { TribEvent } from '../events/events.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { functionsRule, usersRule } from './applications.ts';
import { bestCopyRule } from './best-copy.ts';
import { blessedKeysRule } from './blessed-keys.ts';
import { atomicRule } from './choose-engine.ts';
import { clientLibrariesRule } from './client-libraries.ts';
import { compactionsRule } from './compactions.ts';
import { connectionsRule } from './connections.ts';
import { copiesRule } from './copies.ts';
import { dataFilesRule } from './data-files.ts';
import { durabilityRule } from './durability.ts';
import type { Facts } from './facts.ts';
import { indexesRule } from './indexes.ts';
import { setupRule } from './joining-nodes.ts';
import { largeSlotsRule } from './large-slots.ts';
import { leftoverKeysRule } from './leftover-keys.ts';
import { loginsRule } from './logins.ts';
import { misplacedKeysRule } from './misplaced-keys.ts';
import { replicaModulesRule, unknownModulesRule } from './modules.ts';
import { pathsRule } from './paths.ts';
import { persistenceRule } from './persistence.ts';
import { promotionRule } from './promotion.ts';
import { readableRule } from './readable.ts';
import { replicaReadersRule } from './replica-readers.ts';
import { largeKeysRule } from './request-size.ts';
import { resilienceRule } from './resilience.ts';
import { rightsRule } from './rights.ts';
import { estimateMemory, roomRule } from './room.ts';
import type { Rule } from './rule.ts';
import { serverBugsRule } from './server-bugs.ts';
import { masterauthRule, replicasRule, writesRule } from './serving.ts';
import { rewriteRule, savedRule, settingRule } from './settings.ts';
import { shardChannelsRule } from './shard-channels.ts';
import { streamLengthsRule } from './stream-lengths.ts';
import { streamsRule } from './streams.ts';

/** @public For scripts/reason-reference.mjs. */
export const rules: readonly Rule[] = [
  rightsRule,
  pathsRule,
  readableRule,
  replicaModulesRule,
  unknownModulesRule,
  bestCopyRule,
  misplacedKeysRule,
  leftoverKeysRule,
  atomicRule,
  compactionsRule,
  streamsRule,
  streamLengthsRule,
  persistenceRule,
  blessedKeysRule,
  roomRule,
  writesRule,
  serverBugsRule,
  largeKeysRule,
  largeSlotsRule,
  functionsRule,
  indexesRule,
  usersRule,
  setupRule,
  dataFilesRule,
  replicasRule,
  durabilityRule,
  promotionRule,
  masterauthRule,
  settingRule,
  loginsRule,
  savedRule,
  rewriteRule,
  resilienceRule,
  copiesRule,
  connectionsRule,
  clientLibrariesRule,
  shardChannelsRule,
  replicaReadersRule,
];

/**
 * Yields the results, unless they add nothing to the `approved` ones. Throws a TribError with all refusals and their
 * remedies.
 */
export function* preflight(
  facts: Facts,
  approved?: readonly PreflightResult[],
): Generator<TribEvent, PreflightResult[]> {
  const results = judge(facts);
  const isNew = ({ rule, outcome }: PreflightResult): boolean =>
    approved?.some((other) => other.rule === rule && other.outcome === outcome) !== true;
  if (approved === undefined || results.some((result) => result.outcome !== 'passed' && isNew(result)))
    yield { type: 'preflight', results, memory: estimateMemory(facts) };
  refuseObjections(results);
  return results;
}

export function judge(facts: Facts): PreflightResult[] {
  return rules.flatMap((rule) => resultsOf(rule, facts));
}

/** Throws a TribError if a rule has refused. `effect`: the state of a run that has changed something. */
export function refuseObjections(results: readonly PreflightResult[], effect?: string): void {
  const refusals = results.filter(({ outcome }) => outcome === 'refused');
  const [first] = refusals;
  if (first === undefined) return;
  const rule = rules.find(({ name }) => name === first.rule);
  const remedies = distinctAdvice(refusals.map((refusal) => refusal.remedies ?? []));
  throw new TribError(rule?.code ?? 'unsafe', joinText(refusals.map(({ message }) => message)), {
    reason: first.reason ?? rule?.reason,
    unchanged: effect === undefined,
    hint: [effect === undefined ? [] : asState(effect), ...remedies].flat(),
  });
}

function resultsOf({ name, holds, judge }: Rule, facts: Facts): PreflightResult[] {
  const objections = judge(facts);
  if (objections?.length === 0 && holds !== undefined)
    return [{ rule: name, outcome: 'passed', message: holds }];
  // Several steps may concern the same node.
  const distinct = new Map(objections?.map((objection) => [adviceKey(objection.message), objection]));
  return [...distinct.values()].map((objection) => ({ rule: name, ...objection }));
}

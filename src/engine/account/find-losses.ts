/** Finds the keys that the targets of an ended plan lack, and collects the verdicts on them. Only reads. */

import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import { isCausedBy, TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { rendered } from '../../core/render.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { Guards } from '../../guards/guards.ts';
import { KeysEvicted } from '../../guards/stops.ts';
import type { TargetGuard } from '../../guards/target-guard.ts';
import type { LossReport } from '../../losses/evidence/records.ts';
import {
  type MissingKeysVerdict,
  suggestsEviction,
  wereSentElsewhere,
} from '../../losses/judge/missing-keys.ts';
import type { KeyBatch } from '../../losses/judge/unconfirmed.ts';
import { batchesAtRisk } from '../../losses/judge/unconfirmed.ts';
import type { Losses } from '../../losses/words/losses.ts';
import {
  byCounts,
  lossesIn,
  mayHaveEvicted,
  missingInFlight,
  missingUnnamed,
  remedyForLoss,
  sentElsewhere,
  unverified,
} from '../../losses/words/losses.ts';
import type { Journal } from '../../move/journal/journal.ts';
import { mayEvict } from '../../preflight/caches.ts';
import { type Facts, type Flow, isWritten } from '../../preflight/facts.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { areContinuous, callsBetween } from '../../survey/removals.ts';
import type { Tally } from '../tally.ts';
import { withUnknownEvictions } from './evictions.ts';
import { doubtAbout, doubtAfterStop, findMissing } from './in-flight.ts';
import { examineKeys } from './observe.ts';
import type { Counts, Recount } from './recount.ts';
import type { StayingKeys } from './staying-keys.ts';

/** What a plan has recorded while it ran. */
export interface Records {
  readonly tally: Tally;
  readonly guards: Guards;
  readonly staying: StayingKeys;
  /** Also of the moves of earlier runs that this one has continued. */
  readonly journal: Journal;
}

interface Ended extends Records {
  readonly lossReports: readonly LossReport[];
  readonly facts: Facts;
  readonly recount: Recount;
  readonly flows: readonly Flow[];
  readonly counts: Counts;
  readonly evicted: number;
}

/** Each target is judged alone: by the verdict of its move if it has failed, and otherwise by counts and samples. */
export async function findLosses(ended: Ended): Promise<Losses> {
  const { flows, guards, lossReports, recount, tally } = ended;
  const failures = await findFailures(ended);
  const damaged = SlotSet.fromRanges(lossReports.flatMap(({ slots }) => slots));
  const hasVerdict = ({ step, target }: Flow): boolean =>
    ('slots' in step && damaged.within(step.slots).size > 0) ||
    ((step.kind === 'move-slots' || step.kind === 'roll-back') &&
      failures.some(({ name }) => name === target.name));
  const judged = new Set(flows.filter(hasVerdict).map(({ target }) => target.name));
  if (judged.size + lossReports.length === 0) return findOtherLosses(ended, failures, guards.all);
  const others = flows.filter(({ target }) => !judged.has(target.name));
  const verdict = lossesIn(lossReports);
  if (others.length === 0) return verdict;
  const counts = {
    ...(await recount.count(others, tally)),
    sent: tally.sentIn(others.map(({ step }) => step)),
  };
  const rest = await findOtherLosses(
    { ...ended, flows: others, counts },
    failures.filter(({ name }) => !judged.has(name)),
    guards.all.filter(({ id }) => others.some(({ target }) => target.id === id)),
  );
  const doubt = joinText([verdict.doubt || [], rest.doubt || []].flat());
  return {
    ...verdict,
    ...((verdict.failures ?? rest.failures) && {
      failures: [...(verdict.failures ?? []), ...(rest.failures ?? [])],
    }),
    ...{ losses: [...verdict.losses, ...rest.losses], missing: [...verdict.missing, ...rest.missing] },
    ...(doubt !== '' && { doubt }),
  };
}

async function findOtherLosses(
  ended: Ended,
  failures: readonly Failure[],
  guards: readonly TargetGuard[],
): Promise<Losses> {
  const { flows, counts, tally, staying, recount } = ended;
  const ofFailures = await lossesOfFailures(failures, ended, guards);
  if (ofFailures.losses.length > 0 || counts.sent === 0 || !flows.some(isWritten)) return ofFailures;
  const isAbsent = guards.every(({ spotCheck }) => spotCheck.present.length <= spotCheck.missing.length);
  if (isAbsent && (await wentElsewhere(ended)))
    return {
      losses: [sentElsewhere(counts.sent)],
      missing: [],
      failures: byCounts('lost', 'count-differs', counts.sent),
    };

  const written = {
    flows: flows.filter(isWritten),
    counts,
    guards,
    staying,
    tookMs: tally.tookMs,
  };
  const { verdict, missing } = await examineKeys(written, recount);
  const dropped = guards.flatMap(({ loss }) => loss ?? []);
  if (dropped.length === 0 && verdict.is === 'complete') return ofFailures;
  if (dropped.length === 0 && verdict.is !== 'lost' && 'why' in verdict)
    return undecided(verdict, missing, ofFailures, ended);
  const messages = [
    ...dropped.map(({ text }) => text),
    ...(verdict.is === 'lost' ? [say`*** ${verdict.why}`] : []),
  ];
  const names = missing.length === 0 ? [] : ['The sample lacks these keys:', ...keyLines(missing)];
  const [eviction] = probableEvictions(ended);
  if (eviction !== undefined) messages.push(eviction.text);
  const hint = eviction?.remedies ?? dropped[0]?.remedies ?? remedyForLoss(flows.some(isMove));
  return {
    losses: [new TribError('failed', joinText([...messages, ...names]), { hint, cause: dropped[0] })],
    missing,
    failures: byCounts('lost', 'count-differs', Math.max(missing.length, counts.shortfall)),
  };
}

/** Reports the missing keys as in doubt, or only adds a note if trib was not allowed to check them. */
function undecided(
  { is, why }: Extract<MissingKeysVerdict, { readonly why: Text }>,
  missing: readonly string[],
  ofFailures: Losses,
  ended: Ended,
): Losses {
  const losses = suggestsEviction(missing.length) ? probableEvictions(ended) : [];
  if (is === 'unchecked' && losses.length === 0) return { ...ofFailures, prevented: rendered(why) };
  const examples = missing.length === 0 ? '' : ` Check, for example: ${missing.slice(0, 3).join(', ')}`;
  const unclear = byCounts('unknown', ended.counts.found === null ? 'not-counted' : 'count-differs', 0);
  return {
    losses,
    missing: [],
    doubt: ofFailures.doubt ?? say`${why}${examples}`,
    failures: ofFailures.failures ?? unclear,
  };
}

/** Keys have vanished from a copy. An eviction fails a run, so this does where it cannot be ruled out. */
function probableEvictions({ flows, facts }: Ended): TribError[] {
  const suspect = withUnknownEvictions(flows).filter(
    (flow) => !isMove(flow) && !mayEvict(facts, flow.target.id),
  );
  if (suspect.length === 0) return [];
  const names = joinText(Array.from(new Set(suspect.map(({ target }) => target.name)), mention), ', ');
  return [mayHaveEvicted(names)];
}

/** For imports, restores and repairs, which have no evidence by slot. */
async function lossesOfFailures(
  failures: readonly Failure[],
  ended: Ended,
  guards: readonly TargetGuard[],
): Promise<Losses> {
  const { facts, flows, counts, evicted, tally, recount } = ended;
  const batches = failures.flatMap((failure) => failure.batches);
  const missing =
    batches.length === 0 ? [] : await findMissing(batches, await recount.topology(), recount.pool);
  const failed = joinText(
    failures.map(({ name }) => mention(name)),
    ', ',
  );
  const unnamed = counts.shortfall - evicted - missing.length;
  const losses: TribError[] = [];
  const lost = (...lines: Text[]): number =>
    losses.push(new TribError('failed', joinText(lines), { hint: remedyForLoss(flows.some(isMove)) }));
  if (missing.length > 0) lost(...missingInFlight(missing, failed));
  if (unnamed > 0 && batches.some(({ keys }) => keys === undefined)) lost(missingUnnamed(unnamed, failed));
  else if (tally.isComplete && counts.found === null && failures.some(({ isGone }) => isGone))
    losses.push(unverified(failed, facts.plan));
  const keys = missing.length + Math.max(0, unnamed);
  if (losses.length > 0)
    return {
      losses,
      missing,
      failures: byCounts('unknown', keys > 0 ? 'target-failed' : 'not-counted', keys),
    };
  // A target that evicts shows no sign of a failure.
  const isSuspect = tally.failure !== undefined && !isCausedBy(tally.failure, [KeysEvicted]);
  const mayStillFail = failures.length === 0 && isSuspect && flows.some(isMove);
  const doubts = mayStillFail
    ? await Promise.all(guards.map((guard) => doubtAfterStop(guard, recount.pool.clock)))
    : [doubtAbout(batches, failed)];
  const doubt = doubts.find(Boolean);
  return {
    losses,
    missing,
    ...(doubt !== undefined && { doubt, failures: byCounts('unknown', 'not-replicated', 0) }),
  };
}

/** True if the source keeps no copy of what it has sent. */
function isMove({ step }: Flow): boolean {
  return step.kind !== 'restore-files' && !(step.kind === 'import-keys' && step.copy);
}

/** A target that has failed or restarted, with the keys that this may have cost. */
interface Failure {
  readonly name: string;
  readonly batches: readonly KeyBatch[];
  /** It does not answer, and no replica has replaced it. */
  readonly isGone: boolean;
}

async function findFailures({ flows, guards, recount }: Ended): Promise<Failure[]> {
  const failures = guards.all.map(async (guard): Promise<Failure[]> => {
    const name = formatAddress(guard.address);
    const now = await recount.infoAt(guard);
    const before = flows.find(({ target }) => target.name === name)?.target.info ?? now;
    const isSameProcess = isSameRun(before, now);
    if (now?.get('role') === 'master')
      return isSameProcess ? [] : [{ name, batches: [{ database: 0, keys: undefined }], isGone: false }];
    const topology = await recount.topology();
    const masters = await Promise.all(answeringMasters(topology).map((node) => recount.infoAt(node)));
    const batches = batchesAtRisk(
      guard,
      isSameProcess ? now : undefined,
      masters.filter((info) => info !== undefined),
    );
    const node = topology.nodes.find(({ address }) => formatAddress(address) === name);
    return [{ name, batches, isGone: now === undefined && node?.slotCount !== 0 }];
  });
  return (await Promise.all(failures)).flat();
}

/** True if the targets of an import have executed far fewer RESTORE commands than its source has sent. */
async function wentElsewhere({ counts: { sent, shortfall }, flows, recount }: Ended): Promise<boolean> {
  if (shortfall === 0 || !flows.every(({ way }) => way === 'import')) return false;
  let restored = 0;
  for (const { target } of flows) {
    const now = (await recount.infoAt(target)) ?? new Map();
    if (!areContinuous(target.info, now)) return false;
    restored += callsBetween(target.info, now).get('restore') ?? 0;
  }
  return wereSentElsewhere(sent, restored);
}

/** Finds the keys that the targets of an ended plan lack, and words each loss or doubt. Only reads. */

import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import type { Guards } from '../../context/guards/guards.ts';
import { KeysEvicted } from '../../context/guards/stops.ts';
import type { KeyBatch, TargetGuard } from '../../context/guards/target-guard.ts';
import { advice, joinText, orWithFlag, say, type Text } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { isCausedBy, TribError } from '../../core/errors.ts';
import type { Journal } from '../../move/journal/journal.ts';
import type { Damage } from '../../move/journal/records.ts';
import type { Account, FailureReport } from '../../plan/reports.ts';
import { mayEvict } from '../../preflight/caches.ts';
import { type Facts, type Flow, isWritten } from '../../preflight/facts.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { areContinuous, callsBetween } from '../../survey/removals.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import type { Tally } from '../tally.ts';
import { withUnknownEvictions } from './evictions.ts';
import { batchesAtRisk, doubtAbout, doubtAfterStop, findMissing } from './in-flight.ts';
import type { MissingKeysVerdict } from './judge-missing-keys.ts';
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

export function reportOf({ is, cause, slots, keys, checked }: Damage): FailureReport {
  return { is, cause, slots, keys, checked };
}

interface Ended extends Records {
  readonly damage: readonly Damage[];
  readonly facts: Facts;
  readonly recount: Recount;
  readonly flows: readonly Flow[];
  readonly counts: Counts;
  readonly evicted: number;
}

export type Losses = Pick<Account, 'missing' | 'doubt' | 'lost' | 'lostSlots' | 'failures'> & {
  readonly losses: readonly TribError[];
  /** A sentence on a check that the rights of the user or a hosted service have prevented. */
  readonly prevented?: string;
};

/** The verdict of the moves, as errors and fields of the account. */
export function lossesIn(damage: readonly Damage[]): Losses {
  const lost = damage.filter(({ is }) => is === 'lost');
  const doubt = joinText(damage.flatMap(({ is, message }) => (is === 'unknown' ? message : [])));
  const losses = damage.map(({ is, message, names, keys, hint }) => {
    const lines = is === 'lost' ? [say`*** ${message}`] : [message];
    const listed =
      names.length === 0
        ? []
        : [
            is === 'lost' ? 'The lost keys:' : 'The keys in question:',
            ...keyLines(names, Math.max(keys, names.length)),
          ];
    return new TribError('failed', joinText([...lines, ...listed]), { hint });
  });
  const lostSlots = SlotSet.fromRanges(lost.flatMap(({ slots }) => slots)).ranges();
  return {
    ...{
      losses,
      missing: damage.flatMap(({ keys, names }) => (keys > 0 ? names : [])),
      ...(doubt !== '' && { doubt }),
    },
    ...(damage.length > 0 && {
      failures: damage.map(reportOf),
    }),
    ...(lost.length > 0 && { lost: sumOf(lost, ({ keys }) => keys), lostSlots }),
  };
}

/** Each target is judged alone: by the verdict of its move if it has failed, and otherwise by counts and samples. */
export async function findLosses(ended: Ended): Promise<Losses> {
  const { flows, guards, damage, recount, tally } = ended;
  const failures = await findFailures(ended);
  const damaged = SlotSet.fromRanges(damage.flatMap(({ slots }) => slots));
  const hasVerdict = ({ step, target }: Flow): boolean =>
    ('slots' in step && damaged.within(step.slots).size > 0) ||
    ((step.kind === 'move-slots' || step.kind === 'roll-back') &&
      failures.some(({ name }) => name === target.name));
  const judged = new Set(flows.filter(hasVerdict).map(({ target }) => target.name));
  if (judged.size + damage.length === 0) return findOtherLosses(ended, failures, guards.all);
  const others = flows.filter(({ target }) => !judged.has(target.name));
  const verdict = lossesIn(damage);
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
    ...(verdict.is === 'lost' ? [`*** ${verdict.why}`] : []),
  ];
  const names = missing.length === 0 ? [] : ['The sample lacks these keys:', ...keyLines(missing)];
  const [eviction] = probableEvictions(ended);
  if (eviction !== undefined) messages.push(eviction.text);
  const hint = eviction?.remedies ?? dropped[0]?.remedies ?? remedyFor(flows);
  return {
    losses: [new TribError('failed', joinText([...messages, ...names]), { hint, cause: dropped[0] })],
    missing,
    failures: byCounts('lost', 'count-differs', Math.max(missing.length, counts.shortfall)),
  };
}

/** Reports the missing keys as in doubt, or only adds a note if trib was not allowed to check them. */
function undecided(
  { is, why }: Extract<MissingKeysVerdict, { readonly why: string }>,
  missing: readonly string[],
  ofFailures: Losses,
  ended: Ended,
): Losses {
  const losses = missing.length <= maxTakenByClients ? [] : probableEvictions(ended);
  if (is === 'unchecked' && losses.length === 0) return { ...ofFailures, prevented: why };
  const examples = missing.length === 0 ? '' : ` Check, for example: ${missing.slice(0, 3).join(', ')}`;
  const unclear = byCounts('unknown', ended.counts.found === null ? 'not-counted' : 'count-differs', 0);
  return {
    losses,
    missing: [],
    doubt: ofFailures.doubt ?? `${why}${examples}`,
    failures: ofFailures.failures ?? unclear,
  };
}

/** A few missing keys stay a doubt, because a blocked consumer takes a job as soon as it arrives. */
const maxTakenByClients = 10;

/** Keys have vanished from a copy. An eviction fails a run, so this does where it cannot be ruled out. */
function probableEvictions({ flows, facts }: Ended): TribError[] {
  const suspect = withUnknownEvictions(flows).filter(
    (flow) => !isMove(flow) && !mayEvict(facts, flow.target.id),
  );
  if (suspect.length === 0) return [];
  const names = [...new Set(suspect.map(({ target }) => target.name))].join(', ');
  const message = `Copied keys are missing, and ${names} may have evicted them: its INFO does not report evictions.`;
  const hint = orWithFlag(
    'Give the target more memory, and run the command again. For a cache, add --allow-eviction.',
    '--allow-eviction',
  );
  return [new TribError('failed', message, { hint })];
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
  const failed = failures.map(({ name }) => name).join(', ');
  const unnamed = counts.shortfall - evicted - missing.length;
  const losses: TribError[] = [];
  const lost = (...lines: string[]): number =>
    losses.push(new TribError('failed', joinText(lines), { hint: remedyFor(flows) }));
  const unless = 'They are lost, unless clients have deleted them or they have expired';
  if (missing.length > 0)
    lost(
      `*** ${missing.length} keys that were in flight when ${failed} failed are missing. ${unless}:`,
      ...keyLines(missing),
    );
  if (unnamed > 0 && batches.some(({ keys }) => keys === undefined))
    lost(
      `*** ${failed} failed or restarted, and ${unnamed} keys that it had received are missing. ${unless}.`,
    );
  else if (tally.isComplete && counts.found === null && failures.some(({ isGone }) => isGone))
    losses.push(unverified(failed, facts));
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

/** Without a journal, the slots are not known. */
export function byCounts(
  is: FailureReport['is'],
  cause: FailureReport['cause'],
  keys: number,
): FailureReport[] {
  return [{ is, cause, slots: [], keys, checked: cause === 'not-counted' ? [] : ['counts'] }];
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
  return restored * 2 < sent;
}

function sentElsewhere(sent: number): TribError {
  return new TribError(
    'failed',
    `*** The source has sent ${counted(sent, 'key')}, but the cluster did not receive them.`,
    {
      hint: 'From the source, the addresses that the masters announce lead to other servers. Look for the keys there.',
    },
  );
}

function remedyFor(flows: readonly Flow[]): Text {
  return flows.some(isMove)
    ? say`Copy the RDB file of the source now: it may have the keys until its next save. So may a backup, or the files of a node that is still down.\nThis restores all keys of such a FILE. It overwrites nothing, but can bring deleted keys back: ${advice`trib restore FILE HOST:PORT`}`
    : 'Run the command again to copy them.';
}

function unverified(failed: string, { plan }: Facts): TribError {
  return new TribError(
    'failed',
    `${failed} no longer answers, so the keys that it received cannot be counted.`,
    {
      hint: say`See ${advice`trib check ${seedsOf(plan)}`}`,
    },
  );
}

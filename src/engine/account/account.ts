/**
 * Accounts for the keys of a plan after it has ended: counts them, and reports those that evictions, failed targets or
 * anything else have cost. What cannot be decided is a doubt, not a success.
 */

import type { Context } from '../../context/context.ts';
import { adviceKey, distinctAdvice, orWithFlag } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { isCausedBy, TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import { warning } from '../../events/events.ts';
import { laterWritesLost, verdictOn } from '../../losses/words/account.ts';
import { byCounts, type Losses, lossesIn, reportOf } from '../../losses/words/losses.ts';
import type { FailureReport } from '../../plan/reports.ts';
import { type Facts, type Flow, isWritten } from '../../preflight/facts.ts';
import { FailoverUndone } from '../failovers/undone-failovers.ts';
import type { Tally } from '../tally.ts';
import {
  countSourceEvictions,
  doubtAboutEvicted,
  findEvictions,
  warnOfRefusedWrites,
  withUnknownEvictions,
} from './evictions.ts';
import { findLosses, type Records } from './find-losses.ts';
import {
  doubtsAboutUnsaved,
  findUnchecked,
  forgetTargets,
  rememberTargets,
  warnOfRestartedSources,
} from './late-restarts.ts';
import { Recount } from './recount.ts';
import { findUnjournaled } from './unjournaled.ts';
import type { Harm } from './with-losses.ts';

/** Yields the account if the plan carries keys. Returns the losses that the operator has not accepted. */
export async function* accountForKeys(
  facts: Facts,
  records: Records,
  { pool, learned }: Pick<Context, 'pool' | 'learned'>,
): AsyncGenerator<TribEvent, Harm> {
  const { tally, journal } = records;
  const { reported } = journal;
  forgetTargets(learned);
  for (const message of distinctAdvice(reported.map((one) => one.message)))
    yield warning(say`An earlier run has reported this, and this one has not checked it again: ${message}`);
  const earlier = reported.length > 0 && {
    earlierFailures: [...new Map(reported.map((one) => [adviceKey(one.message), reportOf(one)])).values()],
  };
  // A master that was not replaced has sent nothing.
  const flows = facts.flows.filter(
    (flow) => isWritten(flow) || (flow.way === 'take-over' && tally.isComplete),
  );
  if (flows.length === 0) {
    const { losses, ...found } = lossesIn(journal.lossReports);
    if (journal.lossReports.length > 0 || earlier)
      yield { type: 'accounted', sent: 0, found: null, evicted: 0, leftOnSource: null, ...found, ...earlier };
    return { errors: losses, reason: reasonOf(losses, found.failures) };
  }
  const take = (): Promise<Taken> => {
    const recount = new Recount(facts, pool.withoutRetries(), learned);
    return takeAccount(facts, flows, records, recount).finally(() => recount.pool.close());
  };
  const first = await take();
  const { warnings, account, harm } = first.isOutdated ? await take() : first;
  yield* warnings;
  yield { ...account, ...earlier };
  return harm;
}

type Accounted = Extract<TribEvent, { readonly type: 'accounted' }>;

interface Taken {
  readonly warnings: readonly TribEvent[];
  readonly account: Accounted;
  readonly harm: Harm;
  /** A target has failed since its keys were counted. */
  readonly isOutdated: boolean;
}

async function takeAccount(
  facts: Facts,
  flows: readonly Flow[],
  records: Records,
  recount: Recount,
): Promise<Taken> {
  const { tally, guards, journal } = records;
  await Promise.all(guards.all.map(({ spotCheck }) => spotCheck.settle()));
  const counts = await recount.count(flows, tally);
  await rememberTargets(flows, recount);
  const warnings = [
    ...(tally.isComplete ? await warnOfRestartedSources(flows, recount) : []),
    ...(await warnOfRefusedWrites(flows, recount)),
  ];
  const evictions = await findEvictions(flows, facts, guards, recount);
  const evicted = sumOf(evictions, ({ keys }) => keys);
  const lossReports = [
    ...journal.lossReports,
    ...(tally.isComplete ? await doubtsAboutUnsaved(journal, recount) : []),
  ];
  // A sync copies again what a target has lost, and compares both sides itself.
  const { losses, prevented, ...found }: Losses =
    facts.plan.operation === 'sync'
      ? { losses: [], missing: [] }
      : withEvictionDoubt(
          await findLosses({ ...records, lossReports, facts, flows, counts, evicted, recount }),
          doubtAboutEvicted(facts, guards.all),
        );
  const { shortfall: _, ...numbers } = counts;
  const isSound =
    tally.failure === undefined &&
    losses.length + evicted + journal.reported.length === 0 &&
    !('doubt' in found);
  const unchecked = tally.isComplete ? [] : await findUnchecked(flows, journal, recount, tally.failure);
  const onSource = await countSourceEvictions(flows, recount);
  journal.addUnjournaled(findUnjournaled(facts, journal, tally));
  const unjournaledSlots = journal.unjournaled.ranges();
  const failures = [...(found.failures ?? []), ...doubtsOfStop(tally.failure)];
  const account: Accounted = {
    type: 'accounted',
    ...numbers,
    evicted,
    ...(withUnknownEvictions(flows).length > 0 && { evictionsUnknown: true }),
    ...found,
    ...(failures.length > 0 && { failures }),
    ...(unjournaledSlots.length > 0 && { unjournaledSlots }),
    ...(onSource.any > 0 && { evictedOnSource: onSource.any }),
    ...(unchecked.length > 0 && { unchecked }),
    ...(isSound && {
      verdict:
        tally.putBack > 0 ? laterWritesLost(tally.putBack) : verdictOn(counts, onSource, facts, prevented),
    }),
    ...(isSound &&
      tally.putBack + onSource.any === 0 &&
      prevented === undefined &&
      !counts.leftOnSource && { isPlain: true }),
  };
  const unaccepted = evictions.flatMap(({ loss }) => loss ?? []);
  const errors = [...unaccepted, ...losses, ...unacceptedDoubts({ ...found, losses }, facts, tally)];
  const reason = unaccepted.length > 0 ? 'keys-lost' : reasonOf(errors, failures);
  return { warnings, account, harm: { errors, reason }, isOutdated: recount.isOutdated };
}

/**
 * Returns an error if keys are in doubt, unless the operator has accepted that. A run that has stopped early fails
 * anyway, so it keeps its own exit code unless --fail-on-doubt was given explicitly.
 */
function unacceptedDoubts({ doubt, losses, failures }: Losses, { plan }: Facts, tally: Tally): TribError[] {
  if (doubt === undefined || losses.length > 0 || !(plan.options.failOnDoubt ?? tally.isComplete)) return [];
  const hint = failures?.every(({ cause }) => cause === 'evicted')
    ? orWithFlag(
        'If the keys must stay, raise maxmemory and run the command again. For a cache, add --allow-eviction.',
        '--allow-eviction',
      )
    : 'Check whether your application has deleted these keys. If it has not, a backup may have them.';
  return [new TribError('failed', doubt, { hint })];
}

function withEvictionDoubt(found: Losses, doubt: Text | undefined): Losses {
  if (doubt === undefined) return found;
  return {
    ...found,
    doubt: joinText([found.doubt ?? [], doubt].flat()),
    failures: [...(found.failures ?? []), ...byCounts('unknown', 'evicted', 0)],
  };
}

function reasonOf(errors: readonly TribError[], all: readonly FailureReport[] = []): Harm['reason'] {
  // Evictions count only if the account has an error, so that a restore into a cache that ends with
  // conflicting keys keeps that reason.
  const failures = all.filter(({ cause }) => cause !== 'evicted' || errors.length > 0);
  if (failures.length === 0) return undefined;
  return failures.some(({ is }) => is === 'lost') ? 'keys-lost' : 'keys-in-doubt';
}

function doubtsOfStop(failure: unknown): FailureReport[] {
  return isCausedBy(failure, [FailoverUndone])
    ? [{ is: 'unknown', cause: 'undone-election', slots: [], keys: 0, checked: ['roles'] }]
    : [];
}

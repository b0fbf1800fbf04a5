/** Promotes a replica that Sentinels watch, and waits until all of them know the new master. */

import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { SentinelFailover } from '../../plan/steps/sentinel-failover.ts';
import { type Address, formatAddress, sameAddress } from '../../protocol/text/addresses.ts';
import { Conflict } from '../../runtime/conflict.ts';
import type { StepContext } from '../../runtime/context.ts';
import { contendersAmong } from '../../sentinel/copies.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { nameOf, namesOf, type Server, watchersOf } from '../../sentinel/group.ts';
import { candidatesFor } from '../../sentinel/promotion.ts';
import { missingServers } from '../../sentinel/readiness.ts';
import { isPassingFailure, peerOfSentinel, surveyGroup } from '../../survey/sentinels.ts';
import { prefer } from './priority.ts';
import { promote } from './promotion.ts';
import { ServerSettings } from './settings.ts';

/** Returns the step if the operator interrupts before anything is promoted. Throws a TribError. */
export async function sentinelFailover(
  step: SentinelFailover,
  context: StepContext,
): Promise<'done' | SentinelFailover> {
  const { name, force } = step;
  const { pool, emit } = context;
  const group = await surveyGroup(pool, step.sentinels);
  const watched = findMasterNamed(group, name);
  const [first] = watchersOf(group, name);
  const chosen = step.isChosen ? watched.replicas.find(({ id }) => id === step.contenders[0]?.id) : undefined;
  if (first === undefined || !sameAddress(watched.master.address, step.master) || (step.isChosen && !chosen))
    throw new Conflict(`The servers of ${name} have changed since the plan was made.`, {
      hint: 'Nothing was changed. Run the command again.',
    });
  const candidates = candidatesFor(group, watched, chosen, force);
  const sentinel = peerOfSentinel(first.sentinel);
  emit({ type: 'failover-started', master: name });
  const settings = new ServerSettings(context);
  let isRestored = false;
  try {
    if (chosen !== undefined && !(await prefer(chosen, { name, candidates, sentinel }, settings, context))) {
      emit({ type: 'note', severity: 'note', message: 'Nothing was promoted.' });
      return step;
    }
    const contenders = contendersAmong(candidates, chosen);
    const successor = await promote(watched, { contenders, candidates, sentinel, force }, context);
    // A replica that had no link before will hardly get one now.
    const broken = watched.replicas.filter(
      ({ view }) => view?.linkUp === false && watched.master.view !== undefined,
    );
    await untilAgreed(step, { successor, broken }, context);
    if (chosen !== undefined && !sameAddress(chosen.address, successor))
      throw new TribError(
        'failed',
        `The Sentinels promoted ${formatAddress(successor)} instead of ${nameOf(chosen)}.`,
      );
    emit({
      type: 'note',
      severity: 'note',
      message: `${formatAddress(successor)} is the master of ${name} now.`,
    });
  } finally {
    isRestored = await settings.restore();
  }
  if (isRestored) return 'done';
  throw new TribError('failed', 'The failover is done, but a replica-priority is not as it was; see above.');
}

interface Outcome {
  readonly successor: Address;
  /** Replicas that are not waited for. */
  readonly broken: readonly Server[];
}

/** Waits until all Sentinels know the new master, and all replicas follow it. An interruption does not end this. */
async function untilAgreed(step: SentinelFailover, outcome: Outcome, context: StepContext): Promise<void> {
  const { clock, emit, joinTimeoutMs } = context;
  const deadlineMs = clock.monotonicMs() + joinTimeoutMs;
  for (;;) {
    const example = await whyUnsettled(step, outcome, context);
    if (example === undefined) return;
    if (clock.monotonicMs() > deadlineMs)
      throw new TribError('timeout', `${formatAddress(outcome.successor)} was promoted, but ${example}.`);
    emit({ type: 'waiting', missing: 1, example });
    await delay(clock, 100);
  }
}

async function whyUnsettled(
  { name, sentinels }: SentinelFailover,
  { successor, broken }: Outcome,
  { pool }: StepContext,
): Promise<string | undefined> {
  try {
    const group = await surveyGroup(pool, sentinels);
    const unaware = watchersOf(group, name).filter(({ view }) => !sameAddress(view.address, successor));
    if (unaware.length > 0)
      return `${namesOf(unaware.map(({ sentinel }) => sentinel))} does not know the new master yet`;
    const watched = group.masters.find((master) => master.name === name);
    if (watched === undefined) return undefined;
    const replicas = watched.replicas.filter(
      ({ address }) => !broken.some((other) => sameAddress(other.address, address)),
    );
    return missingServers(group, { ...watched, replicas })[0];
  } catch (error) {
    if (isPassingFailure(error)) return error.message.replace(/\.$/, '');
    throw error;
  }
}

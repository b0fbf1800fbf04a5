/** Promotes a replica that Sentinels watch, and waits until all of them know the new master. */

import { reasonToWait } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { DataWait, joinLimit } from '../../data-wait/wait.ts';
import type { Worker } from '../../data-wait/workers.ts';
import { note, warning } from '../../events/events.ts';
import { Conflict } from '../../jobs/conflict.ts';
import type { SentinelFailover } from '../../plan/steps/sentinel-failover.ts';
import { type Address, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { announceRewrites } from '../../routines/rewrite-config.ts';
import { contendersAmong, keysOf } from '../../sentinel/copies.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { type Group, namesOf, type Server, serversOf, watchersOf } from '../../sentinel/group.ts';
import { candidatesFor, refuseHandover } from '../../sentinel/promotion.ts';
import { missingServers } from '../../sentinel/readiness.ts';
import { leaderOf } from '../../sentinel/switch.ts';
import { peerOfSentinel, surveyGroup } from '../../survey/sentinels.ts';
import { KeptData } from './kept-data.ts';
import { prefer, restorePriorities } from './priority.ts';
import { promote } from './promotion.ts';

/** Returns the step if the operator interrupts before anything is promoted. Throws a TribError. */
export async function sentinelFailover(
  step: SentinelFailover,
  context: StepContext,
): Promise<'done' | SentinelFailover> {
  const { name, force } = step;
  const { pool, emit } = context;
  const group = await surveyGroup(pool, step.sentinels);
  const watched = findMasterNamed(group, name);
  const watchers = watchersOf(group, name);
  const [first, ...others] = watchers;
  const chosen = step.isChosen ? watched.replicas.find(({ id }) => id === step.contenders[0]?.id) : undefined;
  if (first === undefined || !sameAddress(watched.master.address, step.master) || (step.isChosen && !chosen))
    throw new Conflict(`The servers of ${name} have changed since the plan was made.`, {
      unchanged: true,
      hint: 'Run the command again.',
    });
  const candidates = candidatesFor(group, watched, chosen, force);
  const contenders = contendersAmong(candidates, chosen);
  if (!force) refuseHandover(group, watched, contenders);
  const sentinel = peerOfSentinel(first.sentinel);
  // The Sentinels rewrite the file of every server whose master changes.
  const answering = serversOf(watched).filter(({ view }) => view !== undefined);
  await announceRewrites(
    answering.map((server) => pool.at(server)),
    context,
  );
  emit({ type: 'failover-started', master: name });
  const reordered: Server[] = [];
  const kept = new KeptData(watched, step.kept ?? [], context);
  let isRestored = false;
  let isPromoted = false;
  try {
    await kept.protect();
    const unannounced = candidates.filter(({ address }) =>
      first.view.replicas.some((one) => one.isUnannounced && sameAddress(one.address, address)),
    );
    if (
      chosen !== undefined &&
      !(await prefer(chosen, { name, candidates, sentinel, unannounced }, reordered, context))
    ) {
      emit(note('Nothing was promoted.'));
      return step;
    }
    await kept.refuseOverwritten();
    const sentinels = { leader: sentinel, others: others.map((other) => peerOfSentinel(other.sentinel)) };
    const underPause = () => promote(watched, { contenders, candidates, sentinels, force }, context);
    const successor = await (pool.options.waiting?.withDeadline(underPause) ?? underPause());
    isPromoted = true;
    // A replica that had no link before will hardly get one now.
    const broken = watched.replicas.filter(
      ({ address, view }) =>
        view?.linkUp === false && watched.master.view !== undefined && !sameAddress(address, successor),
    );
    const seeds = watchers.map((watcher) => watcher.sentinel.address);
    const master = await untilAgreed({ name, seeds, successor, broken }, context);
    kept.refuseReplaced(master);
    if (chosen !== undefined && !sameAddress(chosen.address, successor))
      throw new TribError(
        'failed',
        say`The Sentinels promoted ${mention(successor)} instead of ${mention(chosen)}.`,
      );
    emit(
      note(
        say`${mention(successor)} is the master of ${name} now.${force ? ` It has ${counted(keysOf(master), 'key')}.` : ''}`,
      ),
    );
  } finally {
    if (!isPromoted) kept.warnOfDetached();
    isRestored = await restorePriorities(reordered, context);
  }
  if (isRestored) return 'done';
  throw new TribError('failed', 'The failover is done, but a replica-priority is not as it was; see above.');
}

interface FailoverResult {
  readonly name: string;
  /** All Sentinels, because the one that led the failover may have stalled since. */
  readonly seeds: readonly Address[];
  readonly successor: Address;
  /** Replicas that are not waited for. */
  readonly broken: readonly Server[];
}

/**
 * Waits until all Sentinels know the new master, and all replicas follow it. Returns the new master. An interruption
 * does not end this.
 */
async function untilAgreed(outcome: FailoverResult, context: StepContext): Promise<Server> {
  let workers: Worker[] = [];
  let master!: Server | Text;
  const wait = new DataWait(
    { ...context, signal: new AbortController().signal },
    joinLimit(context),
    () => workers,
  );
  const ask = async (): Promise<Server | Text> => {
    const group = await surveyGroup(context.pool, outcome.seeds);
    const watched = findMasterNamed(group, outcome.name);
    workers = watched.replicas
      .filter(({ view }) => view?.linkUp === false)
      .map((node) => ({ node, master: watched.master }));
    return settledMaster(group, outcome, context);
  };
  const whyNot = async (): Promise<Text | undefined> => {
    master = await ask().catch(reasonToWait);
    return isServer(master) ? undefined : wait.show(master);
  };
  await wait.poll(whyNot, () => 100);
  if (isServer(master)) return master;
  throw new TribError('timeout', say`${mention(outcome.successor)} was promoted, but ${master}.`);
}

function isServer(found: Server | Text): found is Server {
  return typeof found === 'object' && 'address' in found;
}

/** Returns the new master, or what is still missing. */
function settledMaster(
  group: Group,
  { name, successor, broken }: FailoverResult,
  { emit }: StepContext,
): Server | Text {
  const unaware = watchersOf(group, name).filter(({ view }) => !sameAddress(view.address, successor));
  if (unaware.length > 0)
    return say`${namesOf(unaware.map(({ sentinel }) => sentinel))} does not know the new master yet`;
  const watched = findMasterNamed(group, name);
  const isBroken = ({ address, view }: Server): boolean =>
    view?.linkUp !== true && broken.some((other) => sameAddress(other.address, address));
  const [missing] = missingServers({
    ...watched,
    replicas: watched.replicas.filter((one) => !isBroken(one)),
  });
  if (missing !== undefined) return missing;
  const leader = leaderOf(group, name);
  if (leader === undefined) return watched.master;
  const awaited = watched.replicas.filter(isBroken);
  if (awaited.length === 0) return `a failover of ${name} is in progress`;
  const message = say`${namesOf(awaited)} is not connected to the new master. ${mention(leader.sentinel)} waits up to ${leader.view.failoverTimeoutMs / 1000} s for that, and no other failover can be ordered meanwhile.`;
  emit(warning(message));
  return watched.master;
}

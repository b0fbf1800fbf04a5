/** Promotes a replica that Sentinels watch, and waits until all of them know the new master. */
import type { Peer } from '../../client/peer.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, formatAddress, parseAddress, sameAddress } from '../../protocol/text/addresses.ts';
import { defaultJoinTimeoutMs } from '../../runtime/context.ts';
import type { Finished, TribEvent } from '../../runtime/events.ts';
import type { OperationOptions, Tools } from '../../runtime/options.ts';
import { findMasterNamed, findReplica } from '../../sentinel/find.ts';
import {
  type Group,
  latestView,
  nameOf,
  namesOf,
  type Server,
  type WatchedMaster,
  watchersOf,
} from '../../sentinel/group.ts';
import { missingServers } from '../../sentinel/readiness.ts';
import { candidatesIn, whyNotPromoted } from '../../sentinel/servers.ts';
import { atAddress } from '../../survey/named-node.ts';
import { isPassingFailure, peerOfSentinel, surveyGroup } from '../../survey/sentinels.ts';
import { prefer, untilPreferred } from './run-priority.ts';
import { promote } from './run-promotion.ts';
import { ServerSettings } from './run-settings.ts';

export interface GroupFailover {
  /** Address of the replica to promote. Undefined: the Sentinels choose. */
  readonly replica?: string | undefined;
  /** Name of the master. Undefined: the only one. */
  readonly master?: string | undefined;
  /** Promote without the master. Writes that the replica has not received are lost. */
  readonly force: boolean;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, "timeout" and others later. */
export async function* failoverGroup(
  { replica: word, master: name, force }: GroupFailover,
  seeds: readonly Address[],
  tools: Tools,
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  const startMs = tools.clock.monotonicMs();
  const group = await surveyGroup(tools.pool, seeds);
  yield { type: 'group-surveyed', group };
  const watched = findMasterNamed(group, name);
  const chosen = word === undefined ? undefined : await replicaNamed(tools, watched, word);
  const [first] = watchersOf(group, watched.name);
  if (first === undefined) throw new TribError('failed', `No Sentinel watches ${watched.name}.`);
  const candidates = candidatesFor(group, watched, chosen, force);
  const finished = (outcome: Finished['outcome']): Finished => ({
    ...{ type: 'finished', operation: 'failover', outcome, ok: outcome !== 'interrupted', slots: 0, keys: 0 },
    tookMs: Math.round(tools.clock.monotonicMs() - startMs),
  });
  if (options.dryRun === true) {
    const choices = chosen === undefined ? candidates : [chosen];
    const which = `${choices.length > 1 ? 'one of ' : ''}${namesOf(choices)}`;
    const message = `The Sentinels would promote ${which} in place of ${nameOf(watched.master)}.`;
    yield { type: 'note', severity: 'note', message };
    yield finished('planned');
    return;
  }
  yield { type: 'failover-started', master: watched.name };
  const settings = new ServerSettings(tools.pool);
  let isDone = false;
  try {
    const order = { watched, chosen, candidates, sentinel: peerOfSentinel(first.sentinel), force };
    const successor = yield* change(order, settings, tools, options);
    if (successor !== undefined) {
      yield* untilAgreed(watched.name, successor, seeds, tools, options);
      const message = `${formatAddress(successor)} is the master of ${watched.name} now.`;
      yield { type: 'note', severity: 'note', message };
      isDone = true;
    }
  } finally {
    for (const event of await settings.restore()) yield event;
  }
  yield finished(isDone ? 'done' : 'interrupted');
}

async function replicaNamed({ pool }: Tools, watched: WatchedMaster, word: string): Promise<Server> {
  const [server, ...others] = await atAddress(
    pool,
    [watched.master, ...watched.replicas],
    parseAddress(word),
  );
  return findReplica(watched, server === undefined || others.length > 0 ? word : nameOf(server));
}

interface Order {
  readonly watched: WatchedMaster;
  /** The replica that the operator named. */
  readonly chosen: Server | undefined;
  /** All replicas that the Sentinels might promote. */
  readonly candidates: readonly Server[];
  readonly sentinel: Peer;
  readonly force: boolean;
}

/** Returns the new master, or undefined if the operator interrupts before anything is promoted. */
async function* change(
  { watched, chosen, candidates, sentinel, force }: Order,
  settings: ServerSettings,
  tools: Tools,
  options: OperationOptions,
): AsyncGenerator<TribEvent, Address | undefined> {
  if (chosen !== undefined && (await prefer(chosen, candidates, settings))) {
    const example = `the Sentinels read the new priority of ${nameOf(chosen)} within ten seconds`;
    yield { type: 'waiting', missing: 1, example };
    if (!(await untilPreferred(chosen, watched, sentinel, tools, options))) {
      yield { type: 'note', severity: 'note', message: 'Nothing was promoted.' };
      return undefined;
    }
  }
  const best = Math.min(...candidates.map(({ view }) => view?.priority ?? 0));
  const contenders =
    chosen === undefined ? candidates.filter(({ view }) => view?.priority === best) : [chosen];
  const { successor, hadAllWrites } = await promote(
    watched,
    { contenders, candidates, sentinel, force },
    tools,
  );
  if (!hadAllWrites && !force) {
    const message = `Writes to ${nameOf(watched.master)} during the failover may be lost: they were not paused, which takes Redis 6.2, or not for long enough.`;
    yield { type: 'note', severity: 'warning', message };
  }
  if (chosen !== undefined && !sameAddress(chosen.address, successor)) {
    const message = `The Sentinels promoted ${formatAddress(successor)} instead of ${nameOf(chosen)}.`;
    yield { type: 'note', severity: 'warning', message };
  }
  return successor;
}

/** Replicas that may be promoted. Throws a TribError ("unsafe"). */
function candidatesFor(
  group: Group,
  watched: WatchedMaster,
  chosen: Server | undefined,
  force: boolean,
): Server[] {
  const { name, master } = watched;
  const view = latestView(watchersOf(group, name));
  if (view?.flags.includes('failover_in_progress') === true)
    throw new TribError('unsafe', `A failover of ${name} is in progress.`, {
      hint: `Wait for it: trib wait ${formatAddress(group.seed)}`,
    });
  if (master.view === undefined && !force)
    throw new TribError('unsafe', `Master ${nameOf(master)} does not answer, so it cannot hand over.`, {
      hint: 'The Sentinels replace it themselves if a majority agrees. To promote a replica now, add --force. Writes that it has not received are lost.',
    });
  const candidates = candidatesIn(group, watched);
  const reasons = (chosen === undefined ? watched.replicas : [chosen]).flatMap((replica) =>
    candidates.includes(replica) ? [] : [`${nameOf(replica)}: ${whyNotPromoted(replica, view, watched)}`],
  );
  if (chosen !== undefined && reasons.length > 0)
    throw new TribError('unsafe', `The Sentinels would not promote ${reasons.join('')}.`);
  if (candidates.length > 0) return candidates;
  throw new TribError('unsafe', `No replica of ${name} can be promoted. ${reasons.join('; ')}`.trim());
}

/** Waits until all Sentinels know the new master, and all replicas follow it. */
async function* untilAgreed(
  name: string,
  successor: Address,
  seeds: readonly Address[],
  { pool, clock }: Tools,
  { joinTimeoutMs = defaultJoinTimeoutMs }: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  const deadlineMs = clock.monotonicMs() + joinTimeoutMs;
  for (;;) {
    const example = await whyUnsettled(name, successor, seeds, { pool });
    if (example === undefined) return;
    if (clock.monotonicMs() > deadlineMs)
      throw new TribError('timeout', `${formatAddress(successor)} was promoted, but ${example}.`);
    yield { type: 'waiting', missing: 1, example };
    await delay(clock, 100);
  }
}

async function whyUnsettled(
  name: string,
  successor: Address,
  seeds: readonly Address[],
  { pool }: Pick<Tools, 'pool'>,
): Promise<string | undefined> {
  try {
    const group = await surveyGroup(pool, seeds);
    const unaware = watchersOf(group, name).filter(({ view }) => !sameAddress(view.address, successor));
    if (unaware.length > 0)
      return `${namesOf(unaware.map(({ sentinel }) => sentinel))} does not know the new master yet`;
    const watched = group.masters.find((master) => master.name === name);
    return watched === undefined ? undefined : missingServers(group, watched)[0];
  } catch (error) {
    if (isPassingFailure(error)) return error.message.replace(/\.$/, '');
    throw error;
  }
}

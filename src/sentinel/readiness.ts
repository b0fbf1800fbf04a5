/** Reports what a group still lacks to be available, converged or fully replicated. Pure. */

import { withoutFullStop } from '../core/sentence.ts';
import { say, type Text } from '../core/text.ts';
import { mention, sameAddress } from '../protocol/text/addresses.ts';
import {
  type Group,
  nameOf,
  namesOf,
  type Server,
  sentinelsOf,
  serversOf,
  type WatchedMaster,
  watchersOf,
} from './group.ts';
import { findSentinelProblems, majorityOf, votersOf } from './sentinels.ts';
import { follows } from './servers.ts';
import { leaderOf } from './switch.ts';

/** Replication offset that the replicas of each master must reach, by name of the master. */
export type GroupGoals = ReadonlyMap<string, number>;

/** The current replication offset of each master. */
export function groupGoalsOf({ masters }: Group): Map<string, number> {
  return new Map(
    masters.flatMap(({ name, master }) => {
      const offset = master.view?.role === 'master' ? master.view.offset : undefined;
      return offset === undefined ? [] : [[name, offset] as const];
    }),
  );
}

/**
 * "ok": every master serves, a majority of its Sentinels answers and agrees about it, and replicas that
 * answer are in sync. "converged": every node answers, and the Sentinels know each other and all replicas.
 * "replicas": every replica answers and has what its master had when the wait began. "listed": the Sentinels
 * list all replicas.
 */
export type GroupCondition = 'ok' | 'converged' | 'replicas' | 'listed';

/** Unmet conditions, a sentence each without a full stop; empty if the condition holds. */
export function missingInGroup(condition: GroupCondition, group: Group, goals: GroupGoals): Text[] {
  if (group.masters.length === 0) return [say`${mention(nameOf({ address: group.seed }))} watches no master`];
  switch (condition) {
    case 'ok':
      return group.masters.flatMap((watched) => [
        ...missingVotes(group, watched),
        ...disagreeing(group),
        ...(leaderOf(group, watched.name) === undefined
          ? []
          : [`a failover of ${watched.name} is in progress`]),
        ...missingServers(watched),
      ]);
    case 'converged':
      return [...silences(group), ...disagreeing(group), ...unlisted(group), ...strays(group)];
    case 'replicas':
      return group.masters.flatMap((watched) =>
        watched.replicas.flatMap((replica) => behind(replica, watched, goals.get(watched.name))),
      );
    case 'listed':
      return unlisted(group);
  }
}

/** A master that does not serve, and replicas that answer but are not in sync. */
export function missingServers(watched: WatchedMaster): Text[] {
  const { name, master } = watched;
  const own = say`master ${name} (${mention(master)})`;
  return [
    ...(master.view === undefined ? [say`${own} does not answer`] : []),
    ...(master.view?.loading === true ? [say`${own} is loading its data`] : []),
    ...(master.view?.role === 'replica' ? [say`${own} is still a replica`] : []),
    ...watched.replicas
      .filter(({ view }) => view !== undefined)
      .flatMap((replica) => behind(replica, watched, undefined)),
  ];
}

function missingVotes(group: Group, { name }: WatchedMaster): Text[] {
  const watchers = watchersOf(group, name);
  const voters = votersOf(watchers);
  return watchers.length < majorityOf(voters)
    ? [`only ${watchers.length} of ${voters} Sentinels of ${name} answer`]
    : [];
}

/** Sentinels that disagree or do not know each other. */
function disagreeing(group: Group): Text[] {
  return findSentinelProblems(group)
    .filter(({ kind }) => kind === 'disagreement' || kind === 'unknown-sentinel')
    .map(({ message }) => withoutFullStop(message));
}

function silences({ sentinels, masters }: Group): Text[] {
  return [...sentinels, ...masters.flatMap(serversOf)]
    .filter(({ view }) => view === undefined)
    .map((node) => say`${mention(node)} does not answer`);
}

/** Replicas that a Sentinel does not list yet. */
function unlisted(group: Group): Text[] {
  return group.masters.flatMap(({ name, replicas }) =>
    replicas.flatMap((replica) => {
      const unaware = watchersOf(group, name).filter(
        ({ view }) => !view.replicas.some(({ address }) => sameAddress(address, replica.address)),
      );
      const names = namesOf(sentinelsOf(unaware));
      return unaware.length === 0 ? [] : [say`replica ${mention(replica)} is not known to ${names}`];
    }),
  );
}

/** Servers that the Sentinels list as replicas, and that are not. */
function strays(group: Group): Text[] {
  return group.masters.flatMap((watched) =>
    watched.replicas
      .filter((replica) => replica.view !== undefined && !follows(replica, watched))
      .map((replica) => say`${mention(replica)} does not follow ${mention(watched.master)} yet`),
  );
}

function behind(replica: Server, watched: WatchedMaster, goal: number | undefined): Text[] {
  const reason = whyBehind(replica, watched, goal);
  return reason === undefined ? [] : [say`replica ${mention(replica)} is not up to date: ${reason}`];
}

function whyBehind(replica: Server, watched: WatchedMaster, goal: number | undefined): Text | undefined {
  const { view } = replica;
  if (view === undefined) return 'it does not answer';
  if (!follows(replica, watched)) return say`it does not follow ${mention(watched.master)} yet`;
  if (view.syncing) return 'it is loading the data of its master';
  if (view.linkUp !== true) return 'it is not connected to its master yet';
  const { offset = 0 } = view;
  return goal === undefined || offset >= goal ? undefined : `it is ${goal - offset} bytes behind`;
}

/** Decides which replicas a failover on request may promote. Pure. */

import { advice, asAlternative, orWithFlag, withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say, sentences, type Text } from '../core/text.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { describeLack, divergedReplicas } from './copies.ts';
import { type Group, nameOf, namesOf, type Server, type WatchedMaster } from './group.ts';
import { candidatesIn, describeUnfit, divergence } from './servers.ts';
import { leaderOf } from './switch.ts';

/** Replicas that may be promoted. Throws a TribError ("unsafe"). */
export function candidatesFor(
  group: Group,
  watched: WatchedMaster,
  chosen: Server | undefined,
  force: boolean,
): Server[] {
  const { name, master } = watched;
  const leader = leaderOf(group, name);
  if (leader !== undefined)
    throw new TribError('unsafe', `A failover of ${name} is in progress.`, {
      reason: 'cluster-unsettled',
      hint: say`${mention(leader.sentinel)} ends it when all replicas follow the new master, or after its failover-timeout of ${leader.view.failoverTimeoutMs / 1000} s. See ${advice`trib check ${formatAddress(group.seed)}`}`,
    });
  if (master.view === undefined && !force)
    throw new TribError('unsafe', say`Master ${mention(master)} does not answer, so it cannot hand over.`, {
      reason: 'masters-unreachable',
      node: nameOf(master),
      hint: orWithFlag(
        'The Sentinels replace it themselves if a majority agrees. To promote a replica now, add --force. Writes that it has not received are lost.',
        '--force',
      ),
    });
  const candidates = candidatesIn(group, watched);
  if (chosen !== undefined && !candidates.includes(chosen))
    throw new TribError(
      'unsafe',
      say`The Sentinels would not promote ${describeUnfit(group, watched, [chosen])}.`,
    );
  if (candidates.length > 0) return candidates;
  const reasons = describeUnfit(group, watched, watched.replicas);
  throw new TribError('unsafe', sentences(`No replica of ${name} can be promoted.`, reasons));
}

/**
 * Checks a promotion in which the master takes part. Throws a TribError ("unsafe") if the master may have lost data and
 * would pass that loss on, if a contender cannot get the last writes, or if the master cannot pause writes.
 */
export function refuseHandover(group: Group, watched: WatchedMaster, contenders: readonly Server[]): void {
  const diverged = divergedReplicas(watched).find(
    ({ replica, isFuller }) => isFuller || contenders.includes(replica),
  );
  if (diverged !== undefined) {
    const { message, cure } = divergence(group, watched, diverged);
    throw new TribError('unsafe', message, { reason: 'data-at-risk', unchanged: true, hint: cure });
  }
  refuseUnpausable(watched.master);
  const unlinked = contenders.filter(({ view }) => view?.linkUp !== true);
  if (unlinked.length === 0) return;
  const seed = formatAddress(group.seed);
  const healthy = candidatesIn(group, watched).find(({ view }) => view?.linkUp === true);
  const instead =
    healthy === undefined
      ? []
      : [
          asAlternative(
            say`To promote a replica that is connected: ${advice`trib failover ${seed} ${nameOf(healthy)} --master ${watched.name}`}`,
          ),
        ];
  throw new TribError(
    'unsafe',
    say`${namesOf(unlinked)} would be promoted, but is not connected to its master, so it cannot get the last writes.`,
    {
      reason: 'replica-not-ready',
      unchanged: true,
      hint: [say`See ${advice`trib check ${seed}`} for the reason.`, ...instead],
    },
  );
}

/**
 * Throws a TribError ("unsafe") if the master cannot pause only its writes. There is no substitute on such a server: a
 * pause of all commands would stop the Sentinels too, and scripts ignore min-replicas-to-write.
 */
function refuseUnpausable(master: Server): void {
  if (master.view === undefined || hasTrait(versionFrom(master.view), 'pauses-writes')) return;
  throw new TribError(
    'unsafe',
    say`${mention(master)} cannot pause its writes, which needs Redis 6.2, so those during the failover would be lost.`,
    {
      reason: 'data-at-risk',
      unchanged: true,
      hint: withFlag('Stop the applications that write to it, then add --force.', '--force'),
    },
  );
}

/**
 * For a promotion without the master: a warning if the contenders are known to lack writes, or have only loaded a file.
 * Throws a TribError ("unsafe") unless that `isAllowed`.
 */
export function judgeAge(
  group: Group,
  watched: WatchedMaster,
  contenders: readonly Server[],
  isAllowed: boolean,
): Text | undefined {
  const message = describeLack(group, watched, contenders);
  if (message === undefined) return describeUnseen(watched);
  if (isAllowed) return message;
  const other =
    watched.master.view === undefined
      ? say`Start ${mention(watched.master)} with its data, or promote`
      : 'Promote';
  throw new TribError('unsafe', message, {
    reason: 'data-at-risk',
    unchanged: true,
    hint: orWithFlag(
      say`${other} a replica that has these writes; see ${advice`trib check`}. To discard them, add --allow-data-loss.`,
      '--allow-data-loss',
    ),
  });
}

function describeUnseen({ master, replicas }: WatchedMaster): Text | undefined {
  const silent = replicas.filter(({ view }) => view === undefined);
  if (master.view !== undefined || silent.length === 0) return undefined;
  return say`${namesOf([master, ...silent])} do not answer, and may have newer writes. Copy their files before you start them.`;
}

/** The priorities that make Sentinels prefer a replica: they promote the one with the lowest above 0. */
export function prioritiesFor(chosen: Server, candidates: readonly Server[]): Map<Server, number> {
  const others = candidates.filter((one) => one !== chosen);
  if (others.every((other) => priorityOf(other) > priorityOf(chosen))) return new Map();
  const priorities = new Map(others.filter((other) => priorityOf(other) <= 1).map((other) => [other, 2]));
  return priorityOf(chosen) === 1 ? priorities : priorities.set(chosen, 1);
}

export function priorityOf({ view }: Server): number {
  return view?.priority ?? 100;
}

/** Decides which replicas a failover on request may promote. Pure. */

import { TribError } from '../core/errors.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { describeLack } from './copies.ts';
import {
  type Group,
  latestView,
  nameOf,
  namesOf,
  type Server,
  type WatchedMaster,
  watchersOf,
} from './group.ts';
import { candidatesIn, whyNotPromoted } from './servers.ts';

/** Replicas that may be promoted. Throws a TribError ("unsafe"). */
export function candidatesFor(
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

/**
 * For a promotion without the master: a warning if the contenders are known to lack writes, or have only loaded a file.
 * Throws a TribError ("unsafe") unless that `isAllowed`.
 */
export function judgeAge(
  group: Group,
  watched: WatchedMaster,
  contenders: readonly Server[],
  isAllowed: boolean,
): string | undefined {
  const message = describeLack(group, watched, contenders);
  if (message === undefined) return describeUnseen(watched);
  if (isAllowed) return message;
  const other =
    watched.master.view === undefined
      ? `Start ${nameOf(watched.master)} with its data, or promote`
      : 'Promote';
  throw new TribError('unsafe', message, {
    hint: `Nothing was changed. ${other} a replica that has these writes; see trib check. To discard them, add --allow-data-loss.`,
  });
}

function describeUnseen({ master, replicas }: WatchedMaster): string | undefined {
  const silent = replicas.filter(({ view }) => view === undefined);
  if (master.view !== undefined || silent.length === 0) return undefined;
  return `${namesOf([master, ...silent])} do not answer, and may have newer writes. Copy their files before you start them.`;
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

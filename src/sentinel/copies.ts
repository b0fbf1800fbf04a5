/** Compares the copies of a watched master's data. Sentinels choose by priority first, so they may promote an old one. Pure. */

import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import {
  type Group,
  nameOf,
  namesOf,
  type Server,
  serversOf,
  type WatchedMaster,
  watchersOf,
} from './group.ts';

/** Sentinels send a PING every second, and servers report whole seconds. */
const toleranceSeconds = 3;

/** True for a replica that has only what it loaded from its disk. */
export function isOfUnknownAge({ view }: Server): boolean {
  return view?.linkUp === false && view.linkDownSeconds === -1;
}

/** The candidates among which the Sentinels will decide: those with the best priority, and then the most data. */
export function contendersAmong(candidates: readonly Server[], chosen?: Server): Server[] {
  if (chosen !== undefined) return [chosen];
  const best = Math.min(...candidates.map(({ view }) => view?.priority ?? 0));
  const preferred = candidates.filter(({ view }) => view?.priority === best);
  const linked = preferred.filter(({ view }) => view?.linkUp === true);
  return linked.length > 0 ? linked : preferred;
}

/** What the promotion of a contender discards without the master's help; undefined if only the writes of a moment. */
export function describeLack(
  group: Group,
  watched: WatchedMaster,
  contenders: readonly Server[],
): Text | undefined {
  const [names, master] = [namesOf(contenders), nameOf(watched.master)];
  const old = contenders.filter(isOfUnknownAge);
  if (old.length > 0)
    return say`${namesOf(old)} has not been connected to ${mention(master)} since it started. Its promotion discards every write that is not in the file that it has loaded.`;
  if (contenders.length === 0) return undefined;
  const keys = Math.max(...contenders.map(keysOf));
  const [other] = unlinkedWithKeys(watched.replicas, contenders);
  if (other !== undefined && isMuchMore(keysOf(other), keys))
    return say`${names} has ${counted(keys, 'key')}. Its promotion discards the ${keysOf(other)} of ${mention(other)}, which has other data.`;
  if (contenders.some(({ view }) => view?.linkUp === true)) return undefined;
  const own = Math.max(...contenders.map(offsetOf));
  const best = bestCopy(watched, contenders);
  if (best !== undefined && offsetOf(best) > own)
    return say`${names} is not connected to its master. Its promotion discards the last ${offsetOf(best) - own} bytes of writes, which ${mention(best)} has.`;
  if (watched.master.view !== undefined) return undefined;
  const silentMs = Math.min(...watchersOf(group, watched.name).map(({ view }) => view.silentMs));
  const downSeconds = Math.min(...contenders.map(({ view }) => view?.linkDownSeconds ?? 0));
  const missedSeconds = Math.floor(downSeconds - silentMs / 1000);
  if (missedSeconds <= toleranceSeconds) return undefined;
  return say`${names} lost its link ${missedSeconds} s before ${mention(master)} failed. Its promotion discards the writes of that time.`;
}

/** The server that is furthest in the history of these replicas. */
export function bestCopy(watched: WatchedMaster, replicas: readonly Server[]): Server | undefined {
  const histories = replicas.map(({ view }) => view?.replicationId);
  return serversOf(watched)
    .filter(({ view }) => view !== undefined && histories.includes(view.replicationId))
    .sort((a, b) => offsetOf(b) - offsetOf(a))[0];
}

/** A replica whose data the next synchronization replaces by that of another history. */
export interface Diverged {
  readonly replica: Server;
  /** True if the master has clearly lost keys; otherwise the numbers do not tell which copy is better. */
  readonly isFuller: boolean;
}

/** Those with the most keys first. */
export function divergedReplicas({ master, replicas }: WatchedMaster): Diverged[] {
  if (master.view === undefined) return [];
  const { keyCount, former, uptimeSeconds = Number.POSITIVE_INFINITY } = master.view;
  return unlinkedWithKeys(replicas, [master]).flatMap((replica) => {
    const isFormer = former !== undefined && former.replicationId === replica.view?.replicationId;
    const hasRestarted = uptimeSeconds <= (replica.view?.linkDownSeconds ?? 0) + 1;
    const hasMore = isMuchMore(keysOf(replica), keyCount);
    // Servers remember only one former history, but offsets go on through any number of failovers.
    const isEarlier = offsetOf(replica) < (former?.endOffset ?? 0);
    if (isEarlier && (isFormer || !(hasRestarted || hasMore))) return [];
    return [{ replica, isFuller: (isFormer || hasRestarted) && hasMore }];
  });
}

/** Replicas with keys that their master, which answers, would overwrite by other data. */
export function endangeredReplicas(watched: WatchedMaster): Server[] {
  const { view } = watched.master;
  if (view === undefined) return [];
  const loaded = watched.replicas.filter(
    (one) => isOfUnknownAge(one) && keysOf(one) > 0 && one.view?.replicationId !== view.replicationId,
  );
  return [...divergedReplicas(watched).map(({ replica }) => replica), ...loaded];
}

/** Replicas that have lost their link and are in no history of the `others`, with the most keys first. */
function unlinkedWithKeys(replicas: readonly Server[], others: readonly Server[]): Server[] {
  const histories = others.map(({ view }) => view?.replicationId);
  return replicas
    .filter(
      ({ view }) => view?.linkUp === false && view.keyCount > 0 && !histories.includes(view.replicationId),
    )
    .filter((replica) => !isOfUnknownAge(replica))
    .sort((a, b) => keysOf(b) - keysOf(a));
}

/** Clients may have deleted some keys since. */
function isMuchMore(keys: number, others: number): boolean {
  return keys * 0.9 > others;
}

export function keysOf({ view }: Server): number {
  return view?.keyCount ?? 0;
}

function offsetOf({ view }: Server): number {
  return view?.offset ?? 0;
}

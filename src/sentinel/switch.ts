/**
 * Reads the lists of a Sentinel that leads a failover. It gives clients the new master as soon as that is promoted, but
 * lists the old one until all replicas follow, which with a broken replica takes the whole failover-timeout. Pure.
 * Source: Redis 7.0 sentinel.c sentinelGetCurrentMasterAddress.
 */
import { type Group, type MasterView, type Watcher, watchersOf } from './group.ts';

const inProgress = 'failover_in_progress';

/** The view with the master that clients get. `state`: the field failover-state. */
export function asAnnounced(view: MasterView, state: string | undefined): MasterView {
  const promoted = view.replicas.find(({ flags }) => flags.includes('promoted'));
  if (promoted === undefined || (state !== 'reconf_slaves' && state !== 'update_config')) return view;
  const health = (flags: readonly string[]): string[] =>
    flags.filter((flag) => flag === 's_down' || flag === 'disconnected');
  const { address, seen, silentMs } = view;
  const former = { address, seen, silentMs, flags: ['slave', ...health(view.flags)] };
  return {
    ...view,
    address: promoted.address,
    seen: promoted.seen,
    silentMs: promoted.silentMs,
    flags: ['master', inProgress, ...health(promoted.flags)],
    replicas: view.replicas.map((replica) => (replica === promoted ? former : replica)),
  };
}

/** A Sentinel that has a failover in progress. The others do not know of it, and would start a second one. */
export function leaderOf(group: Group, name: string): Watcher | undefined {
  return watchersOf(group, name).find(({ view }) => view.flags.includes(inProgress));
}

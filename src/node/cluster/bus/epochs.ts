/**
 * Assigns config epochs without a vote: after importing slots, and to resolve collisions.
 * Source: Redis 7.0 cluster.c clusterBumpConfigEpochWithoutConsensus, clusterHandleConfigEpochCollision.
 */
import type { BusCore } from './bus-core.ts';
import type { ClusterNode } from './cluster-node.ts';

/** Takes the next epoch unless this node already has the greatest. True if it changed. */
export function bumpConfigEpoch(core: BusCore): boolean {
  const { state } = core;
  if (state.myself.configEpoch !== 0 && state.myself.configEpoch === state.greatestEpoch) return false;
  takeNextEpoch(core);
  core.log('warning', `New configEpoch set to ${state.myself.configEpoch}`);
  return true;
}

/**
 * If two masters have the same epoch, the one with the smaller id takes a new one. Among several, only the greatest
 * id keeps its epoch, so that all end up with different ones.
 */
export function resolveEpochCollision(core: BusCore, other: ClusterNode): void {
  const { myself } = core.state;
  if (other.configEpoch !== myself.configEpoch || !other.isMaster || !myself.isMaster) return;
  if (other.id <= myself.id) return;
  takeNextEpoch(core);
  core.log(
    'verbose',
    `WARNING: configEpoch collision with node ${other.id}. configEpoch set to ${myself.configEpoch}`,
  );
}

function takeNextEpoch(core: BusCore): void {
  core.state.currentEpoch++;
  core.state.myself.configEpoch = core.state.currentEpoch;
  core.saveSoon('synced');
  // The target of a migration must know the epoch of its source to claim the slots with a greater one.
  if (core.settings.announcesEpochs) core.announceSoon();
}

/** Stops a local cluster and removes its files, unless its data is kept. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../core/clock.ts';
import { removeIfEmpty, withLock } from './lock.ts';
import { isRunning, stopProcesses } from './process.ts';
import { type LocalCluster, readState, stateFiles } from './state.ts';
import { TLS_DIR } from './tls.ts';

export interface Down {
  /** Number of processes that were running. */
  readonly stopped: number;
  readonly nodes: number;
  /** The data was kept; `trib up` continues with it. */
  readonly kept: boolean;
}

/** `purge` also removes kept data. Undefined if the folder has no cluster. */
export async function down(dir: string, purge = false): Promise<Down | undefined> {
  // Whichever of several runs is the last removes the folder.
  const ownsDir = readState(dir)?.ownsDir === true;
  const result = await withLock(dir, async () => {
    const cluster = readState(dir);
    if (cluster === undefined) return undefined;
    const stopped = cluster.nodes.filter(isRunning).length;
    const kept = cluster.kept !== undefined && !purge;
    if (kept) await stopProcesses(cluster.nodes, systemClock);
    else await removeCluster(dir, cluster);
    return { stopped, nodes: cluster.nodes.length, kept };
  });
  if (ownsDir) removeIfEmpty(dir);
  return result;
}

/** Stops the processes, then removes the folders of the nodes and the state. */
export async function removeCluster(dir: string, cluster: LocalCluster): Promise<void> {
  await stopProcesses(cluster.nodes, systemClock);
  for (const name of [...cluster.nodes.map((node) => node.dir), ...(cluster.starting ?? [])])
    rmSync(join(dir, name), { recursive: true, force: true });
  if (cluster.tls === 'made') rmSync(join(dir, TLS_DIR), { recursive: true, force: true });
  for (const file of stateFiles) rmSync(join(dir, file), { force: true });
}

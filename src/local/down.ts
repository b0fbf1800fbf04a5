/** Stops a local cluster and removes its files, unless its data is kept. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { removeFolder } from '../core/platform/files.ts';
import { removeIfEmpty, withLock } from './lock.ts';
import { provenByPort, stopProcesses } from './process.ts';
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
    const kept = cluster.kept !== undefined && !purge;
    const stopped = await (kept ? stopCluster(cluster) : removeCluster(dir, cluster));
    return { stopped, nodes: cluster.nodes.length, kept };
  });
  if (ownsDir) removeIfEmpty(dir);
  return result;
}

/** Returns how many nodes were running. Throws a TribError if a process may be a node, but cannot prove it. */
async function stopCluster({ nodes }: LocalCluster): Promise<number> {
  const found = await Promise.all(nodes.map((node) => provenByPort(node, systemClock)));
  const running = found.filter((node) => node !== undefined);
  await stopProcesses(running, systemClock);
  return running.length;
}

/** Like `stopCluster`, then removes the folders of the nodes and the state. */
export async function removeCluster(dir: string, cluster: LocalCluster): Promise<number> {
  const stopped = await stopCluster(cluster);
  const folders = [...cluster.nodes.map((node) => node.dir), ...(cluster.starting ?? [])];
  for (const name of cluster.tls === 'made' ? [...folders, TLS_DIR] : folders) {
    try {
      removeFolder(join(dir, name));
    } catch (cause) {
      throw new TribError(
        'failed',
        `The nodes have stopped, but ${join(dir, name)} cannot be deleted: ${reasonOf(cause)}.`,
        {
          hint: 'Close what uses that folder, such as a shell or a node whose start was interrupted, and run the command again.',
          cause,
        },
      );
    }
  }
  for (const file of stateFiles) rmSync(join(dir, file), { force: true });
  return stopped;
}

/**
 * Calculates the memory figures of INFO and MEMORY: the node's own data and overhead, and the process's heap, which
 * all nodes in the process share.
 * Source: Redis object.c getMemoryOverheadData.
 */

import { getHeapStatistics } from 'node:v8';
import type { Database } from '../keyspace/database.ts';
import { ENTRY_BYTES, TIME_TO_LIVE_BYTES } from '../keyspace/memory.ts';
import type { ServerNode } from './node.ts';

/** Memory of a database apart from keys and values. */
interface DatabaseOverhead {
  readonly index: number;
  readonly entryBytes: number;
  readonly timeToLiveBytes: number;
}

export interface MemoryFigures {
  readonly usedBytes: number;
  readonly peakBytes: number;
  readonly backlogBytes: number;
  /** The part of the replication buffer kept for slow replicas, beyond the backlog. */
  readonly replicaBytes: number;
  /** Output buffers of the cluster bus. Not part of `usedBytes`: they are small and short-lived. */
  readonly linkBytes: number;
  readonly databases: readonly DatabaseOverhead[];
  readonly overheadBytes: number;
  readonly datasetBytes: number;
  /** Share of the memory that exceeds an empty node's. */
  readonly datasetPercent: number;
  readonly keys: number;
  readonly bytesPerKey: number;
  /** V8's heap, including external memory: in use, and reserved. */
  readonly heapUsedBytes: number;
  readonly heapBytes: number;
  readonly rssBytes: number;
}

function overheadOf({ index, size, expiringCount }: Database): DatabaseOverhead {
  return { index, entryBytes: size * ENTRY_BYTES, timeToLiveBytes: expiringCount * TIME_TO_LIVE_BYTES };
}

export function memoryFigures(parts: ServerNode): MemoryFigures {
  const { memory, replication, stats } = parts;
  const { usedBytes, startupBytes } = memory;
  stats.peakMemoryBytes = Math.max(stats.peakMemoryBytes, usedBytes);
  const replicaBytes = replication.replicas.length > 0 ? memory.replicaBytes : 0;
  const databases = parts.databases.filter(({ size }) => size > 0).map(overheadOf);
  const keys = parts.databases.reduce((sum, { size }) => sum + size, 0);
  let overheadBytes = usedBytes - memory.keyBytes;
  for (const { entryBytes, timeToLiveBytes } of databases) overheadBytes += entryBytes + timeToLiveBytes;
  const datasetBytes = usedBytes - overheadBytes;
  const netBytes = Math.max(1, usedBytes - startupBytes);
  const { used_heap_size, total_heap_size, external_memory } = getHeapStatistics();
  return {
    usedBytes,
    peakBytes: stats.peakMemoryBytes,
    backlogBytes: replication.bufferedBytes - replicaBytes,
    replicaBytes,
    linkBytes: parts.cluster?.waitingBytes ?? 0,
    databases,
    overheadBytes,
    datasetBytes,
    datasetPercent: (datasetBytes * 100) / netBytes,
    keys,
    bytesPerKey: keys === 0 ? 0 : Math.trunc(netBytes / keys),
    heapUsedBytes: used_heap_size + external_memory,
    heapBytes: total_heap_size + external_memory,
    rssBytes: process.memoryUsage.rss(),
  };
}

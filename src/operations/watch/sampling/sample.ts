/** Defines the replies of all nodes at one time, as collected by the watch. Types only. */
import type { Finding } from '../../../cluster/findings/finding.ts';
import type { MeasuredMigration, Topology } from '../../../cluster/model/topology.ts';
import type { RunningJob } from '../../../plan/job-reports.ts';
import type { SlotSet } from '../../../protocol/slots/slot-set.ts';
import type { Address } from '../../../protocol/text/addresses.ts';
import type { GroupFinding } from '../../../sentinel/finding.ts';
import type { Group } from '../../../sentinel/group.ts';

/** Values queried in every round. */
export interface Pulse {
  /** Time of the reply on the monotonic clock. */
  readonly atMs: number;
  readonly role: 'master' | 'replica';
  /** For a replica: its master as it reports it. */
  readonly master: Address | undefined;
  readonly link: ReplicaLink | undefined;
  /** Bytes of the replication stream that a master has written or a replica has received. */
  readonly offset: number | undefined;
  /** Commands since the server started. */
  readonly commands: number | undefined;
  /** The server's own average over the last 1.5 s, or a measurement after a check. */
  readonly opsPerSecond: number | undefined;
  /** True if it sent keys with MIGRATE in the last seconds. */
  readonly migrates: boolean;
}

export type ReplicaLink = 'up' | 'syncing' | 'down';

/** Values queried less often. */
export interface DataSize {
  /** Keys in all databases. */
  readonly keys: number;
  readonly memoryBytes: number | undefined;
  /** maxmemory; 0 without a limit. */
  readonly maxMemoryBytes: number | undefined;
}

export interface NoPulse {
  readonly atMs: number;
  /** A sentence for the operator. */
  readonly reason: string;
}

/** A slot that is being moved with MIGRATE, or was left partly moved. */
export interface OpenSlotKeys {
  readonly slot: number;
  readonly sourceId: string;
  readonly targetId: string;
  /** Number of keys left on the source. */
  readonly keys: number;
}

export interface HotSlot {
  readonly slot: number;
  /** Microseconds of CPU time per second. */
  readonly cpu: number;
  /** Bytes received and sent per second. */
  readonly network: number;
}

export interface Sample {
  readonly atMs: number;
  /** The same time as Unix time. */
  readonly unixMs: number;
  /** The same object until something in it changes. */
  readonly topology: Topology;
  /** Present for a group of Sentinels. */
  readonly group?: Group | undefined;
  readonly findings: readonly (Finding | GroupFinding)[];
  /** The latest reply of each node by ID; missing until the first one arrives. */
  readonly pulses: ReadonlyMap<string, Pulse | NoPulse>;
  readonly sizes: ReadonlyMap<string, DataSize>;
  readonly openSlots: readonly OpenSlotKeys[];
  /** Open slots that a check has just found not to be moving. */
  readonly idleSlots?: SlotSet | undefined;
  /** trib processes that change the cluster, oldest first. */
  readonly jobs: readonly RunningJob[];
  /** Atomic slot migrations. */
  readonly migrations: readonly MeasuredMigration[];
  /** Hottest first; undefined if no master counts the load of its slots. */
  readonly hotSlots: readonly HotSlot[] | undefined;
}

export function isPulse(answer: Pulse | NoPulse | undefined): answer is Pulse {
  return answer !== undefined && 'role' in answer;
}

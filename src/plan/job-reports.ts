/** Defines what trib reports about the jobs that are running in a cluster. */

import type { SlotRange } from '../protocol/slots/slot-set.ts';
import type { Address } from '../protocol/text/addresses.ts';
import type { PlanOperation } from './plan.ts';

export interface RunningJob {
  readonly id: string;
  readonly operation: PlanOperation;
  /** ISO 8601. */
  readonly startedAt: string;
  /** Name of its host. */
  readonly host: string;
  readonly pid: number;
  readonly slots: { readonly done: number; readonly total: number };
  /** `total`: null until the keys of all slots are counted. */
  readonly keys: { readonly done: number; readonly total: number | null };
  /** Measured over the last seconds. */
  readonly keysPerSecond: number;
  readonly limits: {
    readonly paused: boolean;
    readonly keysPerSecond: number | null;
    readonly maxPauseMs: number | null;
    /** null: the answer of the job has no such figure. */
    readonly maxLoadPercent: number | null;
  };
  /** The masters on which it leaves time to other clients at present. */
  readonly givesWayOn: readonly Address[];
}

export interface MovingSlots {
  readonly source: Address;
  readonly target: Address;
  /** The slots that are open. The list is empty while a job is between two slots. */
  readonly slots: readonly SlotRange[];
  /** null: another tool moves them. */
  readonly job: RunningJob | null;
}

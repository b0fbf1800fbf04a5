/**
 * The atomic slot migrations of this node, running and ended: starts and cancels them, follows the owners of their
 * slots, pauses writes, and deletes the keys of imports that fail.
 * Source: Valkey 9 cluster_migrateslots.c clusterSlotMigrationCron, finishSlotMigrationJob.
 */
import type { Timer } from '../../../core/clock.ts';
import { type SlotRange, SlotSet } from '../../../protocol/slots/slot-set.ts';
import type { Client } from '../../clients/client.ts';
import { ClientLimits } from '../../clients/connections/limits.ts';
import { REPLICA_TARGET } from '../../commands/dispatch/write-stream.ts';
import type { BusCore } from '../bus/bus-core.ts';
import type { ClusterNode } from '../bus/cluster-node.ts';
import { claimSlots } from '../bus/operator.ts';
import { deleteKeysInSlots } from '../delete-keys.ts';
import type { ClusteredNode } from '../node.ts';
import { Job, type JobStart, type JobState } from './job.ts';
import { establishCommand, SlotExport } from './slot-export.ts';
import { SlotImport } from './slot-import.ts';

const CHECK_MS = 100;
const CHECKS_PER_TICK = 10;
/** How long the target may take to claim the slots. Source: CLUSTER_MF_PAUSE_MULT times the failover timeout. */
const PAUSE_MS = 10_000;

export class SlotMigrations {
  readonly #parts: ClusteredNode;
  readonly #core: BusCore;
  readonly #limits: ClientLimits;
  /** The newest first. */
  #jobs: Job[] = [];
  readonly #ends = new Map<Job, SlotExport | SlotImport>();
  /** DEBUG SLOTMIGRATION PREVENT-PAUSE: migrations send everything, but do not end. */
  preventsPause = false;
  #timer: Timer | undefined;
  #checks = 0;
  #ownersVersion = -1;

  constructor(parts: ClusteredNode, core: BusCore) {
    this.#parts = parts;
    this.#core = core;
    this.#limits = new ClientLimits(parts.config);
  }

  get jobs(): readonly Job[] {
    return this.#jobs;
  }

  get exporting(): readonly Job[] {
    return this.#jobs.filter(({ operation, hasEnded }) => operation === 'EXPORT' && !hasEnded);
  }

  get importing(): readonly Job[] {
    return this.#jobs.filter(({ operation, hasEnded }) => operation === 'IMPORT' && !hasEnded);
  }

  /** CLUSTER MIGRATESLOTS. */
  startExport(ranges: readonly SlotRange[], target: ClusterNode): void {
    const job = this.#add({
      name: this.#core.random.hex(40),
      operation: 'EXPORT',
      ranges,
      sourceId: this.#core.state.myself.id,
      targetId: target.id,
      state: 'connecting',
    });
    const port =
      this.#core.settings.followsPlainPort && target.plainPort !== 0 ? target.plainPort : target.port;
    const events = {
      mayPause: () => !this.preventsPause,
      pause: () => this.#parts.dispatch.pause('migration', 'write', this.#core.nowMs + PAUSE_MS),
      isPaused: () => this.#parts.dispatch.pausedFor('migration'),
      ended: (ended: Job, state: JobState, message: string) => this.#end(ended, state, message),
    };
    const address = { host: target.ip, port };
    this.#ends.set(job, new SlotExport(this.#parts, job, address, events, this.#limits));
  }

  /** CLUSTER SYNCSLOTS ESTABLISH from the source. */
  startImport(name: string, ranges: readonly SlotRange[], source: ClusterNode, client: Client): void {
    const targetId = this.#core.state.myself.id;
    const start = { name, ranges, sourceId: source.id, targetId } as const;
    const job = this.#add({ ...start, operation: 'IMPORT', state: 'waiting-for-ack' });
    this.#saveImports();
    this.#parts.propagation.feed(0, establishCommand(job), REPLICA_TARGET);
    const events = {
      // A replica that took the slots would lose their keys to its new master, and the source would delete its own.
      mayGoOn: (running: Job) => {
        this.#checkImport(running);
        return !running.hasEnded && running.state !== 'occurring-on-primary';
      },
      takeSlots: (taken: Job) => {
        claimSlots(this.#core, taken.slots);
        this.#end(taken, 'success', '');
      },
      ended: (ended: Job, state: JobState, message: string) => this.#end(ended, state, message),
    };
    this.#ends.set(job, new SlotImport(this.#parts, job, client, events));
  }

  /** The master of this replica imports slots. */
  track(name: string, ranges: readonly SlotRange[]): void {
    const ids = { sourceId: '', targetId: '' };
    this.#add({ name, operation: 'IMPORT', ranges, ...ids, state: 'occurring-on-primary' });
    this.#saveImports();
  }

  /** The import of the master has ended. */
  finishTracked(name: string, state: 'success' | 'failed', message: string): boolean {
    const job = this.#jobs.find((known) => known.name === name);
    if (job === undefined) return false;
    this.#setEnded(job, state, message);
    return true;
  }

  /** False if there is nothing to cancel. */
  cancelExports(): boolean {
    const jobs = this.exporting;
    for (const job of jobs) this.#end(job, 'cancelled', '');
    return jobs.length > 0;
  }

  /** Call when the owners of slots or the role of this node may have changed. */
  check(): void {
    const { state } = this.#core;
    if (this.#timer === undefined || this.#ownersVersion === state.ownersVersion) return;
    this.#ownersVersion = state.ownersVersion;
    for (const job of this.exporting) this.#checkExport(job);
    for (const job of this.importing) this.#checkImport(job);
  }

  /** Deletes what an import left behind that was running when this node stopped. */
  cleanAfterStart(): void {
    const { state } = this.#core;
    const left = state.atomicImports;
    if (left.size === 0) return;
    if (state.myself.isReplica) {
      this.track(this.#core.random.hex(40), left.ranges());
      return;
    }
    this.#core.log('notice', `Deleting the keys of an unfinished import of slots ${left}.`);
    this.#deleteForeignKeys(left);
    this.#saveImports();
  }

  close(): void {
    this.#timer?.cancel();
    for (const end of this.#ends.values()) end.close();
    this.#ends.clear();
  }

  #add(start: JobStart): Job {
    const job = new Job(start, this.#core.nowMs);
    this.#jobs.unshift(job);
    this.#core.log('notice', `New slot ${start.operation.toLowerCase()} job created: ${job.description}.`);
    this.#ownersVersion = -1;
    this.#timer ??= this.#parts.clock.every(CHECK_MS, () => this.#tick());
    return job;
  }

  #tick(): void {
    this.#ownersVersion = -1;
    this.check();
    for (const job of this.exporting) this.#checkPause(job);
    for (const end of this.#ends.values()) if (end instanceof SlotExport) end.pauseIfPossible();
    if (++this.#checks % CHECKS_PER_TICK !== 0) return;
    const oldestMs = this.#core.nowMs - this.#parts.config.number('repl-timeout') * 1000;
    for (const [job, end] of this.#ends) {
      if (job.acknowledgedMs < oldestMs && job.state !== 'failover-granted')
        this.#end(job, 'failed', 'Timed out after too long with no interaction');
      else end.tick();
    }
    const limit = this.#parts.config.number('cluster-slot-migration-log-max-len');
    for (let at = this.#jobs.length - 1; at >= 0 && this.#jobs.length > limit; at--)
      if (this.#jobs[at]?.hasEnded) this.#jobs.splice(at, 1);
    if (this.#jobs.some(({ hasEnded }) => !hasEnded)) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #checkPause(job: Job): void {
    if (this.#parts.dispatch.pausedFor('migration')) return;
    if (job.state === 'failover-paused') this.#end(job, 'failed', 'Timed out before streaming completed');
    if (job.state === 'failover-granted')
      this.#end(
        job,
        'failed',
        'Unpaused before migration completed (migration may have succeeded with lost writes)',
      );
  }

  #checkExport(job: Job): void {
    const owner = this.#ownerOf(job);
    if (owner === this.#core.state.myself) return;
    if (owner?.id === job.targetId) this.#end(job, 'success', '');
    else this.#end(job, 'failed', 'Slots are no longer owned by myself');
  }

  #checkImport(job: Job): void {
    const { myself } = this.#core.state;
    if (job.state === 'occurring-on-primary') {
      if (myself.isMaster) this.#end(job, 'failed', 'A failover occurred during slot import');
    } else if (myself.isReplica) {
      // The new master knows of the import, and deletes its keys.
      this.#ends.get(job)?.close();
      this.#ends.delete(job);
      job.state = 'occurring-on-primary';
    } else if (this.#ownerOf(job)?.id !== job.sourceId) {
      this.#end(job, 'failed', 'Slots are no longer owned by source node');
    }
  }

  /** The owner of all slots; undefined if they have several. */
  #ownerOf({ slots }: Job): ClusterNode | undefined {
    const { state } = this.#core;
    let common: ClusterNode | undefined;
    for (const slot of slots) {
      const owner = state.owner(slot);
      common ??= owner;
      if (owner === undefined || owner !== common) return undefined;
    }
    return common;
  }

  #end(job: Job, state: JobState, message: string): void {
    if (job.hasEnded) return;
    this.#setEnded(job, state, message);
    this.#ends.get(job)?.close();
    this.#ends.delete(job);
    if (job.operation === 'EXPORT') {
      const stillPaused = this.exporting.some((other) => /^failover/.test(other.state));
      if (!stillPaused) this.#parts.dispatch.unpause('migration');
      return;
    }
    if (state !== 'success') this.#deleteForeignKeys(job.slots);
    const ending = message === '' ? [] : ['MESSAGE', message];
    const finish = ['CLUSTER', 'SYNCSLOTS', 'FINISH', 'STATE', state, 'NAME', job.name, ...ending];
    this.#parts.propagation.feed(0, finish, REPLICA_TARGET);
  }

  #setEnded(job: Job, state: JobState, message: string): void {
    job.state = state;
    job.message = message;
    job.updatedMs = this.#core.nowMs;
    const why = message === '' ? 'none' : message;
    this.#core.log(
      state === 'failed' ? 'warning' : 'notice',
      `Slot migration ${job.description} finished. State: ${state}, Message: ${why}`,
    );
    if (job.operation === 'IMPORT') this.#saveImports();
  }

  #deleteForeignKeys(slots: Iterable<number>): void {
    const { state } = this.#core;
    deleteKeysInSlots(
      this.#parts,
      [...slots].filter((slot) => state.owner(slot) !== state.myself),
    );
  }

  /** After a crash the node deletes the keys of these slots. */
  #saveImports(): void {
    const { state } = this.#core;
    state.atomicImports = new SlotSet();
    for (const { slots } of this.importing) state.atomicImports.addAll(slots);
    this.#core.saveSoon('synced');
  }
}

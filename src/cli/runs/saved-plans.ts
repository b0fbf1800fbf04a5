/**
 * Saves each plan in a folder of the user before the first change and deletes it when it is done, so that `trib
 * resume` finds it after a crash. The cluster itself shows which steps are done. A newer plan for the same slots
 * replaces an older one.
 */

import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  unlinkSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { nodeById, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { expectSystemError, unlessSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { folderOfTrib } from '../../core/home-folders.ts';
import { startIdOf, stillRuns } from '../../core/platform/processes.ts';
import { tryParseJson } from '../../core/schema.ts';
import { attemptsIn, membersOf } from '../../losses/evidence/records.ts';
import { isSetAside, JournalFolder, type LeftJournal } from '../../move/journal/folder.ts';
import { isFinishedElsewhere } from '../../move/journal/left.ts';
import { lossSchema, type ReportedLoss, storedLoss } from '../../move/journal/losses.ts';
import { leavesJournal } from '../../move/journal/open.ts';
import { UnsavedFolder } from '../../move/journal/unsaved.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan } from '../../plan/plan.ts';
import { plainPlan, type Step } from '../../plan/plan.ts';
import { parsePlan, planData, serialisePlan } from '../../plan/plan-file.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { databasesOfStep, targetDbOfStep } from '../../plan/steps/import-keys.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { formatAddress, sameAddress } from '../../protocol/text/addresses.ts';
import { hasRestarted } from '../../protocol/text/history.ts';
import { removeParts, writeWhole } from '../files/plan-store.ts';
import type { PacedLimits } from './kept-pace.ts';
import { pacedSchema } from './kept-pace.ts';
import { unmovedSlots } from './left-of-plan.ts';

export interface Unfinished {
  readonly file: string;
  readonly plan: Plan;
  /** Unix time in milliseconds; undefined if the file name does not contain it. */
  readonly begunMs?: number | undefined;
  /** Distribution of the other slots when the plan started (see `unmovedSlots`); older versions did not save it. */
  readonly otherSlots?: readonly string[] | undefined;
  readonly failed?: Failed | undefined;
  readonly words?: Words | undefined;
  readonly paced?: PacedLimits | undefined;
}

/** What a command line has asked for, as data that JSON can hold. */
export type Words = readonly unknown[];

/** The last error of a plan that its request continues when it is repeated. */
interface Failed {
  readonly atMs: number;
  readonly losses: readonly ReportedLoss[];
  /** All steps are done and all keys judged: the file stays only for its losses. */
  readonly isOver: boolean;
}

export class SavedPlans {
  /** Undefined for a user without a home folder. */
  readonly dir: string | undefined;

  /** The folder is in XDG_STATE_HOME, by default ~/.local/state. */
  constructor(env: NodeJS.ProcessEnv = process.env) {
    this.dir = folderOfTrib('XDG_STATE_HOME', env);
  }

  /** The default folder for the progress of syncs. */
  get syncDir(): string | undefined {
    return this.dir && join(this.dir, 'sync');
  }

  /** Returns the file, or the reason if it cannot be written. */
  keep(
    plan: Plan,
    topology: Topology | undefined,
    { words, paced }: Pick<Unfinished, 'words' | 'paced'> = {},
  ): { readonly file: string } | { readonly reason: string } {
    if (this.dir === undefined) return { reason: 'neither HOME nor XDG_STATE_HOME is set' };
    const time = new Date(systemClock.nowMs()).toISOString().replaceAll(/[:.]/g, '-');
    const name = `${time}.${process.pid}.${startIdOf(process.pid) ?? ''}.${plan.operation}.json`;
    const file = join(this.dir, name);
    const otherSlots = topology && unmovedSlots(plan, topology);
    try {
      mkdirSync(this.dir, { recursive: true, mode: 0o700 });
      removeParts(this.dir);
      write({ file, plan, otherSlots, words, paced });
    } catch (error) {
      return { reason: reasonOf(error) };
    }
    this.#removeReplaced(file, plan, topology);
    return { file };
  }

  /**
   * Notes that the run of a plan has ended with an error, for a repetition of its request. `isComplete`: all
   * steps are done.
   */
  noteFailure(file: string, losses: readonly ReportedLoss[], isComplete: boolean): void {
    const entry = readable(file);
    if (entry === undefined || !operationTraits[entry.plan.operation].resumesEarlierPlan) return;
    const isOver = losses.length > 0 && isComplete && !this.hasJournalOf(nodesInPlan(entry.plan));
    unlessSystemError(() => write({ ...entry, failed: { atMs: systemClock.nowMs(), losses, isOver } }));
  }

  /** What `trib pace` has set during the runs of a saved plan. */
  pacedIn(file: string | undefined): PacedLimits {
    return (file === undefined ? undefined : readable(file)?.paced) ?? {};
  }

  notePace(file: string | undefined, paced: PacedLimits | undefined): void {
    const entry = file === undefined ? undefined : readable(file);
    if (entry !== undefined) unlessSystemError(() => write({ ...entry, paced }));
  }

  /**
   * The file in which this plan is saved: `file` itself, or the copy that a run with --plan has left.
   */
  fileOf(file: string, { steps }: Plan): string | undefined {
    if (dirname(file) === this.dir) return file;
    return this.ended().find(({ plan }) => isDeepStrictEqual(plan.steps, steps))?.file;
  }

  journalsOf(nodes: readonly { readonly id: string }[]): LeftJournal[] {
    return this.dir === undefined ? [] : new JournalFolder(this.dir).leftFor(nodes);
  }

  /** True if a move among these nodes has ended before its keys were accounted for. */
  hasJournalOf(nodes: readonly { readonly id: string }[]): boolean {
    return this.journalsOf(nodes).length > 0;
  }

  /** True if the cluster has journals, and other tools or machines have finished the moves of them all. */
  areFinishedElsewhere(topology: Topology): boolean {
    const journals = this.journalsOf(topology.nodes);
    return journals.length > 0 && journals.every((left) => isFinishedElsewhere(left, topology));
  }

  /** Throws a TribError ("failed") if the folder cannot be read, because it would pass for an empty one. */
  requireReadable(): void {
    const { dir } = this;
    if (dir === undefined) return;
    try {
      for (const folder of [dir, join(dir, 'unsaved')]) if (isFolder(folder)) readdirSync(folder);
      for (const file of this.#files()) accessSync(file, constants.R_OK);
      if (isFolder(dir)) new JournalFolder(dir).requireReadable();
    } catch (error) {
      expectSystemError(error);
      throw new TribError('failed', `Cannot read the state folder ${dir}: ${reasonOf(error)}.`, {
        unchanged: true,
        hint: 'It may have an unfinished move, with copies of its keys. Resume as the user who began that move, or make the folder yours.',
        cause: error,
      });
    }
  }

  /** The folder with the full texts of long messages, which can name keys. Undefined if it is empty. */
  get listsDir(): string | undefined {
    const dir = this.dir && join(this.dir, 'lists');
    return dir && unlessSystemError(() => readdirSync(dir))?.length ? dir : undefined;
  }

  /** The files for `trib restore`, with the copies of keys that were not put back. */
  setAsideFiles(): string[] {
    return this.keptFiles().filter(isSetAside);
  }

  /** The files with copies of keys that belong to no journal. They may be the only ones, so trib never deletes them. */
  keptFiles(): string[] {
    return this.dir === undefined ? [] : new JournalFolder(this.dir).keptFiles();
  }

  /** True if a master of the plan had not saved when its run stopped, and has restarted since. */
  hasRestartIn(plan: Plan, topology: Topology): boolean {
    const ids = idsOf(nodesInPlan(plan));
    const all = this.dir === undefined ? [] : new UnsavedFolder(this.dir).read(systemClock.nowMs());
    return all.some(({ inventory: { id, runId } }) => {
      const { role, view } = nodeById(topology, id) ?? {};
      return ids.includes(id) && role === 'master' && hasRestarted({ runId }, view);
    });
  }

  hasCopiesOf(nodes: readonly { readonly id: string }[]): boolean {
    return this.journalsOf(nodes).some(({ records }) =>
      attemptsIn(records).some(({ engine }) => engine === 'durable'),
    );
  }

  forgetJournalOf(nodes: readonly { readonly id: string }[]): void {
    if (this.dir === undefined) return;
    new JournalFolder(this.dir).forget(this.journalsOf(nodes));
    new UnsavedFolder(this.dir).remove(nodes);
  }

  /** Returns a repair plan for each cluster that has the journal of a move, but no saved plan that would use it. */
  movesWithoutPlan(): Unfinished[] {
    const moves = this.unfinished().filter(({ plan }) => leavesJournal(plan));
    const covered = new Set(moves.flatMap(({ plan }) => idsOf(nodesInPlan(plan))));
    return (this.dir === undefined ? [] : new JournalFolder(this.dir).left()).flatMap(({ path, records }) => {
      const attempts = attemptsIn(records);
      const members = attempts.flatMap(membersOf);
      if (attempts[0] === undefined || members.some(({ id }) => covered.has(id))) return [];
      for (const { id } of members) covered.add(id);
      return {
        file: path,
        plan: repairOf([attempts[0].source, ...members.slice(1)]),
        begunMs: attempts[0].begunMs,
      };
    });
  }

  /** The same for each master that had not saved when a run stopped. Only its plan can judge it, so these are for `--forget`. */
  unsavedWithoutPlan(): Unfinished[] {
    if (this.dir === undefined) return [];
    const folder = new UnsavedFolder(this.dir);
    const covered = new Set(
      [...this.unfinished(), ...this.movesWithoutPlan()].flatMap(({ plan }) => idsOf(nodesInPlan(plan))),
    );
    return folder
      .read(systemClock.nowMs())
      .filter(({ inventory }) => !covered.has(inventory.id))
      .map(({ inventory, atMs }) => ({
        file: folder.pathOf(inventory),
        plan: repairOf([inventory]),
        begunMs: atMs,
      }));
  }

  /** Removes a plan that is done or replaced. In a read-only folder it stays, and the run still succeeds. */
  remove(file: string): void {
    // `trib resume` compares each plan with the cluster.
    unlessSystemError(() => rmSync(file, { force: true }));
  }

  /** Removes a plan at the user's request. Throws a TribError ("failed"). */
  forget(file: string): void {
    try {
      if (existsSync(file)) unlinkSync(file);
    } catch (error) {
      throw new TribError('failed', `Cannot delete ${file}: ${reasonOf(error)}.`);
    }
  }

  /** Plans without a running process, latest first. */
  ended(): Unfinished[] {
    return this.#files()
      .sort()
      .reverse()
      .flatMap((file) => (isUnderWay(file) ? [] : (readable(file) ?? [])));
  }

  /** The same, without those that stay only for their losses. */
  unfinished(): Unfinished[] {
    return this.ended().filter(({ failed }) => !failed?.isOver);
  }

  hasRunningPlan(): boolean {
    return this.#files().some(isUnderWay);
  }

  /** Files that are damaged, or that another version has written. */
  unreadable(): string[] {
    return this.#files().filter((file) => !isUnderWay(file) && readable(file) === undefined);
  }

  /** Other unfinished plans for the same cluster. */
  others(file: string, plan: Plan, among = this.unfinished()): Unfinished[] {
    const ids = new Set(nodesInPlan(plan).map(({ id }) => id));
    return among.filter(
      (other) => other.file !== file && nodesInPlan(other.plan).some(({ id }) => ids.has(id)),
    );
  }

  /** Removes older plans about the same slots, restarts, setting or copied keys, and older deletions: the new plan supersedes them. */
  #removeReplaced(file: string, plan: Plan, topology: Topology | undefined): void {
    // A repair that finishes the open slots of a plan leaves its other slots to `trib resume`.
    const isFinishing =
      operationTraits[plan.operation].finishesOtherPlans && stepsOf(plan.steps, 'roll-back').length === 0;
    const slots = slotsOfPlan(plan);
    // The saved plans get the present node IDs, because a plan of create --reset has those from before the
    // reset.
    const views = topology === undefined ? [] : viewsOf(topology);
    const ended = this.ended().map((one) => ({ ...one, plan: withNewIds(one.plan, views) }));
    for (const other of this.others(file, plan, ended)) {
      // Keep it: it restores settings that it changed on replicas.
      if (other.plan.steps.some(({ kind }) => kind === 'replica-failover')) continue;
      const isRepeated =
        plan.operation === other.plan.operation && operationTraits[plan.operation].replacesEarlierPlans;
      const isReplaced =
        isRepeated ||
        setAlike(plan, other.plan) ||
        copyAlike(plan, other.plan) ||
        (!(isFinishing && !operationTraits[other.plan.operation].finishesOtherPlans) &&
          [...slotsOfPlan(other.plan)].some((slot) => slots.has(slot)));
      const steps = stepsOf(other.plan.steps, 'keep-rules');
      if (isReplaced && steps.length === 0) this.remove(other.file);
      // It may have the only record of these rules, which must stay usable when its other steps no longer fit.
      else if (steps.length > 0 && (isReplaced || importAlike(plan, other.plan)))
        unlessSystemError(() =>
          writeWhole(other.file, serialisePlan({ ...other.plan, operation: 'fix', steps })),
        );
    }
  }

  #files(): string[] {
    const { dir } = this;
    if (dir === undefined) return [];
    const names = unlessSystemError(() => readdirSync(dir)) ?? [];
    return names.filter((name) => name.endsWith('.json')).map((name) => join(dir, name));
  }
}

/**
 * The plan that `trib resume --yes` takes among those of one cluster: the latest move, or else the latest
 * plan. Undefined if one of several deletes keys, since that may have been stopped because its pattern was
 * wrong.
 */
export function firstToResume<Run extends Pick<Unfinished, 'plan'>>(
  latestFirst: readonly Run[],
): Run | undefined {
  if (latestFirst.length > 1 && latestFirst.some(({ plan }) => plan.operation === 'delete-keys'))
    return undefined;
  return latestFirst.find(({ plan }) => leavesJournal(plan)) ?? latestFirst[0];
}

/** Its steps only name the nodes. The run derives its own. */
function repairOf(nodes: readonly [NodeRef, ...NodeRef[]]): Plan {
  const unknown = { legIds: [], keys: 0, isExact: false, mayBeDeleted: true, ageMs: 0 };
  return plainPlan(
    'fix',
    nodes[0].address,
    nodes.map((node): Step => ({ kind: 'put-back', node, ...unknown })),
  );
}

/** True if the newer plan sets the users, or the same setting on all nodes of the older one. */
function setAlike({ steps: [newer] }: Plan, { steps: [older] }: Plan): boolean {
  if (newer?.kind === 'copy-users') return older?.kind === 'copy-users';
  if (newer?.kind !== 'set-config' || older?.kind !== 'set-config' || newer.name !== older.name) return false;
  return older.targets.every(({ node }) => newer.targets.some((target) => target.node.id === node.id));
}

/** True if both restore or import the same keys. Resuming the older one later would bring deleted keys back. */
function copyAlike(...plans: readonly [Plan, Plan]): boolean {
  const [newer, older] = plans.map(({ steps }) =>
    JSON.stringify([
      ...stepsOf(steps, 'restore-files').map(({ files, selection, ranges }) => [
        files.map(({ sha256 }) => sha256),
        selection?.match,
        selection?.exclude,
        selection?.fromDb,
        selection?.toDb,
        ranges,
      ]),
      ...stepsOf(steps, 'import-keys').map((step) => [
        formatAddress(step.source),
        databasesOfStep(step),
        targetDbOfStep(step, 0),
      ]),
    ]),
  );
  return newer === older && newer !== '[]';
}

function importAlike(...plans: readonly [Plan, Plan]): boolean {
  const [first, second] = plans.map(({ steps }) => stepsOf(steps, 'import-keys')[0]);
  return first !== undefined && second !== undefined && sameAddress(first.source, second.source);
}

/** Throws the errors of the system, such as for a parent that may not be entered. */
function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/** True while the process that wrote the plan runs. */
function isUnderWay(file: string): boolean {
  const [, pid, startId = ''] = basename(file).split('.');
  return stillRuns(Number(pid), startId);
}

/** Throws the errors of the system. */
function write({ file, plan, otherSlots, failed, words, paced }: Unfinished): void {
  const stored = failed && { ...failed, losses: failed.losses.map(storedLoss) };
  writeWhole(
    file,
    `${JSON.stringify({ ...planData(plan), otherSlots, failed: stored, words, paced }, undefined, 2)}\n`,
  );
}

/** Returns undefined for a plan that another version wrote or that was deleted meanwhile. */
function readable(file: string): Unfinished | undefined {
  try {
    const text = readFileSync(file, 'utf8');
    const failed = v.object({ atMs: v.number(), losses: v.array(lossSchema()), isOver: v.boolean() });
    return {
      file,
      plan: parsePlan(text),
      begunMs: begunMsOf(basename(file)),
      otherSlots: tryParseJson(text, v.object({ otherSlots: v.array(v.string()) }))?.otherSlots,
      failed: tryParseJson(text, v.object({ failed }))?.failed,
      words: tryParseJson(text, v.object({ words: v.array(v.unknown()) }))?.words,
      paced: tryParseJson(text, v.object({ paced: pacedSchema() }))?.paced,
    };
  } catch (error) {
    if (!(error instanceof TribError)) expectSystemError(error);
    return undefined;
  }
}

/** "2026-12-18T01-26-19-632Z.11094..." */
function begunMsOf(name: string): number | undefined {
  const time = /^(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d)-(\d{3})Z\./.exec(name);
  if (time === null) return undefined;
  const [, date, hours, minutes, seconds, milliseconds] = time;
  const ms = Date.parse(`${date}T${hours}:${minutes}:${seconds}.${milliseconds}Z`);
  return Number.isNaN(ms) ? undefined : ms;
}

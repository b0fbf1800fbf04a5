/**
 * Saves a cluster to a folder: one RDB file per shard, all at the same time, a description of the nodes, and a
 * manifest. Changes nothing in the cluster.
 *
 * Keys of a slot that moves during the backup could be missing from both files. So a backup requires that no slots
 * move, and checks this again at the end.
 */

import { BackupFolder, type SavedFile } from '../../backup/folder.ts';
import { chooseSources, type ShardSource } from '../../backup/sources.ts';
import { asFailure, ConnectionLost, ifFailed, NotNow } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { readSnapshot } from '../../client/snapshot.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { nameOfNode, slotHolders, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { memoryOf } from '../../cluster/settings/memory.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice, hintText, orWithFlag } from '../../core/advice.ts';
import { allOrStop } from '../../core/all-ended.ts';
import { anySignal } from '../../core/any-signal.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { distinctTexts, joinText, say, type Text, withDetails } from '../../core/text.ts';
import { isDeclined } from '../../engine/approval.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { type Finished, finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import {
  type BackupFile,
  type BackupManifest,
  fileNameOf,
  MANIFEST_FILE,
  NODES_FILE,
  serialiseManifest,
  serialiseNodes,
} from '../../plan/backup-manifest.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { IsSentinel } from '../../survey/ask-node.ts';
import { NotClustered } from '../../survey/outage.ts';

export interface BackupOptions extends SeededOptions {
  /** The folder for the backup, which must be new or empty. */
  readonly dir: string;
  /** Save the available data even if slots are unassigned or moving. */
  readonly partial?: boolean;
}

/** A node that loads data or forks may be silent for long; a failed one closes its connection. */
const silenceMs = 120_000;
const progressEveryMs = 100;
const savesPoorerCopy =
  'A backup has only the keys of the master, and saving them may start that synchronization.';
const ownersChanged = 'Slots changed owners during the backup, so keys may be missing.';

/**
 * Ends with a "finished" event. Throws a TribError: "unsafe" if the cluster cannot be saved completely, "usage" if
 * the folder is in use, "failed" if a shard or the disk fails; the folder is then left empty.
 */
export function backup(options: BackupOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { pool, clock, signal: interruption } = context;
    const createdAt = new Date(clock.nowMs()).toISOString();
    const topology = await surveySettled(context, options.seeds).catch(refuseNonCluster);
    const findings = findProblems(topology);
    yield { type: 'checked', topology, findings };
    const losses = findings.filter(({ kind }) => kind === 'master-lost-data');
    if (losses.length > 0 && options.partial !== true) throw lostData(losses);
    for (const { message } of losses) yield warning(say`${message} ${savesPoorerCopy}`);
    const { shards, missing } = await chooseSources(topology, pool, clock);
    const reasons = [...missing.map(({ reason }) => say`${reason}.`), ...whyNotWhole(topology)];
    if (reasons.length > 0 && options.partial !== true) throw notWhole(reasons);
    const covered = SlotSet.fromRanges(shards.flatMap(({ master }) => master.slots));
    const finished = (outcome: Finished['outcome'], files: readonly BackupFile[]): Finished => ({
      ...finishedWithoutMoves('backup', outcome === 'done', context.elapsedMs()),
      outcome,
      slots: covered.size,
      keys: files.reduce((sum, { keys }) => sum + keys, 0),
    });
    if (options.dryRun) return yield { ...finished('planned', []), ok: true };
    if (await isDeclined('backup', topology, options)) return yield finished('declined', []);
    const folder = await BackupFolder.prepare(options.dir, clock);
    const stop = new AbortController();
    const signal = anySignal(stop.signal, interruption);
    let isSettled = false;
    try {
      const saving = shards.map((shard) => saveShard(shard, folder, { ...context, signal }));
      const files = await allOrStop(saving, () => stop.abort());
      const after = surveySettled(context, [topology.seed, ...options.seeds]);
      if (options.partial === true) yield* warnIfMoved(topology, after);
      else refuseMoved(topology, await after);
      const manifest: BackupManifest = {
        createdAt,
        currentEpoch: Math.max(0, ...topology.nodes.map(({ view }) => view?.currentEpoch ?? 0)),
        missingSlots: formatRanges(covered.complement().ranges(), ','),
        files,
      };
      const errors = findings.filter(({ severity }) => severity === 'error').length;
      await folder.saveText(NODES_FILE, serialiseNodes(topology, errors));
      await folder.saveText(MANIFEST_FILE, serialiseManifest(manifest));
      await folder.complete();
      isSettled = true;
      yield { type: 'backup-made', dir: folder.dir, manifest };
      yield finished('done', files);
    } catch (error) {
      await folder.abandon();
      isSettled = true;
      if (!interruption.aborted) throw error;
      yield finished('interrupted', []);
    } finally {
      // The consumer stopped reading events.
      if (!isSettled) await folder.abandon();
    }
  });
}

function refuseNonCluster(error: unknown): never {
  if (!(error instanceof NotClustered || error instanceof IsSentinel)) throw error;
  const hint = say`trib saves only clusters. To save a single master: ${advice`redis-cli -h HOST -p PORT --rdb FILE`}`;
  throw new TribError(error.code, error.text, { cause: error, hint });
}

/** Reasons why the files of all masters would not contain all data. */
function whyNotWhole(topology: Topology): Text[] {
  const kinds: readonly Finding['kind'][] = [
    'uncovered-slots',
    'open-slots',
    'multiple-owners',
    'disagreement',
  ];
  const holders = new Set(slotHolders(topology).map(({ id }) => id));
  const matters = ({ kind, nodes }: Finding): boolean =>
    kinds.includes(kind) || (kind === 'unreachable' && nodes.some((id) => holders.has(id)));
  const obstacles = findProblems(topology).filter(matters);
  return distinctTexts(obstacles.map(({ message }) => message));
}

function notWhole(reasons: readonly Text[]): TribError {
  return new TribError('unsafe', withDetails('The cluster cannot be saved completely:', reasons), {
    reason: 'cluster-unhealthy',
    hint: orWithFlag(
      say`If slots are moving, wait until that ends. Otherwise see ${advice`trib check`}. To save only the available data, add --partial.`,
      '--partial',
    ),
  });
}

/** A replica without a link sends no snapshot, so its copy cannot be saved instead. */
function lostData(losses: readonly Finding[]): TribError {
  const remedies = hintText(
    losses.flatMap((loss) => loss.remedies ?? []),
    ' ',
  );
  return new TribError('unsafe', joinText([...losses.map(({ message }) => message), savesPoorerCopy], ' '), {
    reason: 'data-at-risk',
    hint: orWithFlag(
      say`Nothing was saved. ${remedies} To save only what the master has, add --partial.`,
      '--partial',
    ),
  });
}

async function saveShard(
  shard: ShardSource,
  folder: BackupFolder,
  { pool, clock, emit, signal }: Context,
): Promise<BackupFile> {
  let { master, from } = shard;
  const file = fileNameOf(master);
  const warn = (message: Text): void => emit(warning(message));
  if (master.view === undefined)
    warn(
      say`${mention(master)} is unreachable, so it is unknown whether its replica ${mention(from)} has its latest writes.`,
    );
  const evictionPolicy = master.view && (await askPolicy(pool.at(master)));
  const startMs = clock.monotonicMs();
  const download = async (): Promise<SavedFile> => {
    emit({ type: 'file-started', file, node: from.address, master: master.address });
    using snapshot = await readSnapshot(pool.at(from, 'snapshot'), { clock, silenceMs, signal });
    let reportedMs = 0;
    const onBytes = (bytes: number): void => {
      const nowMs = clock.monotonicMs();
      if (nowMs - reportedMs < progressEveryMs) return;
      reportedMs = nowMs;
      emit({ type: 'progress', of: file, unit: 'bytes', done: bytes, total: snapshot.sizeBytes ?? null });
    };
    const slots = SlotSet.fromRanges(master.slots);
    for (const { slot } of master.importing) slots.add(slot);
    return await folder.save(file, snapshot.pieces, onBytes, slots);
  };
  // Only once more, because each snapshot costs a fork. A replica may have lost its master, or died.
  const saved = await download().catch((error: unknown) => {
    if (!(error instanceof ConnectionLost || error instanceof NotNow) || signal.aborted) throw error;
    emit({ type: 'retrying', node: from.address, reason: error.text });
    if (master.view !== undefined) from = master;
    return download();
  });
  emit({ type: 'file-saved', file, ...saved, tookMs: Math.round(clock.monotonicMs() - startMs) });
  if (saved.warning !== undefined) warn(`${file}: ${saved.warning}`);
  if (saved.strayKeys !== undefined)
    warn(
      say`${mention(master)} has ${counted(saved.strayKeys, 'key')} of slots that it does not own. Clients do not see such keys, and trib restore leaves them out.`,
    );
  return {
    file,
    ...saved,
    slots: formatRanges(master.slots, ','),
    configEpoch: master.configEpoch,
    ...(evictionPolicy && { evictionPolicy }),
    master: { id: master.id, address: nameOfNode(master) },
    savedFrom: { id: from.id, address: nameOfNode(from) },
  };
}

/** Undefined if the master does not report it. The backup is whole without it. */
async function askPolicy(master: NodeClient): Promise<string | undefined> {
  const info = await master.info('memory').catch(ifFailed(undefined));
  return info && memoryOf(info).knownPolicy;
}

/** A key of a moving slot may have been missing on both masters when they were saved. */
function refuseMoved(before: Topology, after: Topology): void {
  const reasons = whyNotWhole(after);
  if (reasons.length === 0 && ownership(after) === ownership(before)) return;
  throw new TribError('unsafe', `${ownersChanged} The backup was deleted.`, {
    hint: 'Try again when no slots move and no failover is in progress.',
  });
}

/** A partial backup is kept also if the cluster has changed or failed meanwhile. */
async function* warnIfMoved(before: Topology, after: Promise<Topology>): AsyncGenerator<TribEvent, void> {
  const now = await after.catch(asFailure);
  if (now instanceof TribError)
    yield warning(say`It is unknown whether slots changed owners during the backup. ${now.text}`);
  else if (ownership(now) !== ownership(before)) yield warning(ownersChanged);
}

function ownership(topology: Topology): string {
  return slotOwners(topology)
    .map((owner) => owner?.id ?? '')
    .join();
}

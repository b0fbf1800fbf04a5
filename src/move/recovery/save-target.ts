/** Has a target write the keys that it has received to its files. Their source deletes them from its own at its next save. */

import { ReplyError, SaveStopped } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { unlessSeparate } from '../../cluster/checks/data-files.ts';
import { listNodes } from '../../cluster/findings/finding.ts';
import { redisCli } from '../../cluster/remedies/remedy.ts';
import { fsyncPolicyOf, saveSettings } from '../../cluster/settings/persistence.ts';
import { reportingWait, type StepContext, stillWaiting } from '../../context/context.ts';
import { delay } from '../../core/clock.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { Semaphore } from '../../core/semaphore.ts';
import { say, type Text } from '../../core/text.ts';
import { DataWait, type Limit, stallLimit } from '../../data-wait/wait.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { allowanceIn } from '../../protocol/text/data-work.ts';
import { hasAppendOnlyFile, type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { hasOtherChild } from '../../protocol/text/server-replies.ts';
import { untilAppendOnlyFile } from '../../routines/append-only-file.ts';
import { askOtherOwners } from '../../routines/file-owners.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { infoOnceLoaded } from '../../survey/once-loaded.ts';

/** With appendfsync everysec, a server whose disk is idle begins the next fsync within this time. */
const fsyncBeginsMs = 1100;
/** How long to wait for pending fsyncs, except with --durable. A disk that cannot keep up with the clients is never idle. */
const idleDiskWithinMs = 10_000;
const busyPauseMs = 100;
const childFields = ['rdb_bgsave_in_progress', 'aof_rewrite_in_progress'];

const isSilent = 'has shown no progress for over ten minutes, and trib cannot tell whether it will end';
const hints = {
  refused: 'It would lose them in a restart. If it uses snapshots, run BGSAVE there.',
  failed: 'It would lose them in a restart. See its log, and the free space of its disk.',
  silent: 'It would lose them in a restart until that save ends. See its log and its disk.',
  spared: 'It would lose them in a restart. Copy that file, and then run BGSAVE there.',
  shared: `It could lose them in a restart. Give each node its own dir. ${unlessSeparate}.`,
  rewriting: 'It could lose them if it stops before that has ended.',
  unsynced: 'It could lose them in a power failure. See its log and its disk.',
};

export type Saving = 'saved' | 'keeps no files' | 'interrupted';

export class NotSaved extends TribError {
  /** True if the server has not tried to save. */
  readonly isRefused: boolean;
  /** True if it has tried, and that has failed or has stopped making progress. */
  readonly hasFailed: boolean;

  constructor({ address }: NodeClient, reason: Text, kind: keyof typeof hints) {
    super(
      'failed',
      say`${mention(address)} ${kind === 'unsynced' || kind === 'silent' ? 'may not have' : 'has not'} saved the moved keys: ${reason}.`,
      {
        node: formatAddress(address),
        hint: hints[kind],
      },
    );
    this.isRefused = kind === 'refused' || kind === 'spared' || kind === 'shared';
    this.hasFailed = kind === 'failed' || kind === 'silent';
  }
}

/** The error for a failed BGSAVE after which the server refuses writes, because of stop-writes-on-bgsave-error. */
export class WritesStopped extends TribError {
  constructor({ address }: NodeClient) {
    super(
      'failed',
      say`The keys have moved, but ${mention(address)} refuses all writes now (MISCONF), because the BGSAVE that trib ran there has failed.`,
      {
        node: formatAddress(address),
        hint: say`See its log and the free space of its disk. The next BGSAVE that succeeds ends this. To accept writes without a snapshot: ${redisCli({ address }, 'config', 'set', 'stop-writes-on-bgsave-error', 'no')}`,
      },
    );
  }
}

/** Lets the servers of one host write their files in turn. They may share a disk, so none tries after one has stopped its writes. */
export class Disk {
  readonly #turn = new Semaphore();
  #failure: WritesStopped | undefined;

  write(work: () => Promise<boolean>): Promise<boolean> {
    return this.#turn.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      return work().catch((error: unknown) => {
        if (error instanceof WritesStopped) this.#failure = error;
        throw error;
      });
    });
  }
}

/**
 * Makes the target write a snapshot if it has save points and no append only file. If it has that file, waits until it
 * is complete and synced. `keepsSnapshot`: the existing snapshot must not be overwritten. `erasesFiles`: the files of
 * the source are about to be emptied. Throws a NotSaved or another TribError.
 */
export function saveTarget(
  target: NodeClient,
  context: StepContext,
  disk = new Disk(),
  { keepsSnapshot = false, erasesFiles = false } = {},
): Promise<Saving> {
  const write = async (command: 'BGSAVE' | 'BGREWRITEAOF'): Promise<Saving> =>
    (await disk.write(() => writeFile(target, command, context))) ? 'saved' : 'interrupted';
  return context.guards.of(target).saving.run(async (): Promise<Saving> => {
    const [info, settings] = await Promise.all([
      infoOnceLoaded(target, [['INFO', 'persistence']]),
      askSettings(target, saveSettings),
    ]);
    if (context.signal.aborted && infoNumber(info, 'rdb_changes_since_last_save') === 0) return 'saved';
    // A server that hides its save points but has saved before has an RDB file anyway, which a snapshot only updates.
    const hasFile = erasesFiles && settings === undefined && Boolean(infoNumber(info, 'rdb_saves'));
    if (!hasAppendOnlyFile(info))
      return (hasFile && !keepsSnapshot) || needsSnapshot(target, settings, keepsSnapshot)
        ? write('BGSAVE')
        : 'keeps no files';
    const isDurable = context.moveOptions.durable === true;
    const policy = fsyncPolicyOf(settings);
    if (isDurable && policy === 'no') {
      await refuseSharedFile(target, context);
      return write('BGREWRITEAOF');
    }
    if (policy === 'everysec' && !context.signal.aborted) await untilSynced(target, context);
    else await untilRewritten(target, context);
    // Ctrl-C skips the wait for the fsync. The server does it anyway, which suffices except with --durable.
    return isDurable && context.signal.aborted ? 'interrupted' : 'saved';
  });
}

/**
 * True if the target has save points. A server without them gets no snapshot, because it would load that outdated file
 * at any later restart. Throws a NotSaved if the setting is unknown, or the present snapshot must be kept.
 */
function needsSnapshot(
  target: NodeClient,
  settings: ReadonlyMap<string, string> | undefined,
  keepsSnapshot: boolean,
): boolean {
  if (settings === undefined)
    throw new NotSaved(
      target,
      'it denies CONFIG GET, so trib cannot tell whether it keeps snapshots',
      'refused',
    );
  if (!settings.get('save')) return false;
  if (keepsSnapshot)
    throw new NotSaved(target, 'its RDB file may have the only copy of keys that are missing', 'spared');
  return true;
}

/** A rewrite would delete all that other nodes have appended to the file. Throws a NotSaved. */
async function refuseSharedFile(target: NodeClient, context: StepContext): Promise<void> {
  const owners = (await askOtherOwners(target, context)).known('append only file');
  const names = listNodes(owners.map(({ node }) => node));
  if (owners.length > 0)
    throw new NotSaved(target, say`its append only file is also that of ${names}`, 'shared');
}

async function untilSynced(target: NodeClient, context: StepContext): Promise<void> {
  stillWaiting(context, savingText(target));
  // The server holds writes back while an earlier fsync runs.
  await untilDiskIsIdle(target, context);
  await delay(context.clock, fsyncBeginsMs);
  // This request also lets a server with a low `hz` begin its fsync.
  await untilRewritten(target, context);
  await untilDiskIsIdle(target, context);
}

/**
 * Waits for any rewrite of the append only file. There is no file until the first one ends, and no server shows whether
 * a rewrite is the first.
 */
async function untilRewritten(target: NodeClient, context: StepContext): Promise<void> {
  try {
    await untilAppendOnlyFile(target, context);
  } catch (error) {
    if (error instanceof SaveStopped)
      throw new NotSaved(target, `the rewrite of its append only file ${isSilent}`, 'rewriting');
    if (!(error instanceof Interrupted)) throw error;
    if (context.moveOptions.durable !== true)
      throw new NotSaved(target, 'it is still rewriting its append only file', 'rewriting');
  }
}

async function untilDiskIsIdle(target: NodeClient, context: StepContext): Promise<void> {
  // An fsync has no counter.
  const timeoutMs =
    context.moveOptions.durable === true
      ? stallLimit(context).timeoutMs + allowanceIn(await target.info('default'))
      : idleDiskWithinMs;
  const info = await untilIdle(target, ['aof_pending_bio_fsync'], { timeoutMs, from: 'start' }, context);
  if (info?.get('aof_last_write_status') === 'err')
    throw new NotSaved(target, 'it cannot write its append only file', 'failed');
  if (info === undefined && !context.signal.aborted)
    throw new NotSaved(
      target,
      'its disk is too slow to show that it has synced its append only file',
      'unsynced',
    );
}

async function writeFile(
  target: NodeClient,
  command: 'BGSAVE' | 'BGREWRITEAOF',
  context: StepContext,
): Promise<boolean> {
  // Repeat until the server starts a save for this command: one that is already running lacks the latest keys.
  while (!context.signal.aborted) {
    stillWaiting(context, savingText(target));
    const [reply] = await target.pipeline([[command]], { repeatable: true });
    const isBusy = hasOtherChild(reply instanceof ReplyError ? reply.message : String(reply));
    if (reply instanceof ReplyError && !isBusy)
      throw new NotSaved(target, `it refuses ${command} (${reply.message})`, 'refused');
    const after = await untilChildEnds(target, context);
    if (after === undefined) return false;
    if (isBusy) await delay(context.clock, busyPauseMs);
    else if (
      after.get(command === 'BGSAVE' ? 'rdb_last_bgsave_status' : 'aof_last_bgrewrite_status') !== 'err'
    )
      return true;
    else if (command === 'BGSAVE' && (await stopsWrites(target))) throw new WritesStopped(target);
    else throw new NotSaved(target, `${command} failed`, 'failed');
  }
  return false;
}

/**
 * Returns INFO persistence, or undefined after an interruption. Throws a NotSaved if the child process shows
 * no progress for too long.
 */
async function untilChildEnds(target: NodeClient, context: StepContext): Promise<InfoFields | undefined> {
  const info = await untilIdle(target, childFields, stallLimit(context), context);
  if (info !== undefined || context.signal.aborted) return info;
  throw new NotSaved(target, `its save ${isSilent}`, 'silent');
}

async function stopsWrites(target: NodeClient): Promise<boolean> {
  const name = 'stop-writes-on-bgsave-error';
  return (await askSettings(target, [name]))?.get(name) === 'yes';
}

/** Waits until these fields of INFO persistence are 0. Returns that INFO, or undefined after an interruption or the timeout. */
async function untilIdle(
  target: NodeClient,
  fields: readonly string[],
  limit: Limit,
  context: StepContext,
): Promise<InfoFields | undefined> {
  const wait = new DataWait(context, limit, () => [{ node: target, saves: true }]);
  const report = reportingWait(context, savingText(target), wait);
  let info: InfoFields = new Map();
  const left = await wait.poll(async (attempt) => {
    info = await target.info('persistence');
    const busy = fields.find((field) => infoNumber(info, field));
    if (busy !== undefined) report(busy, attempt);
    return busy;
  });
  return left === undefined ? info : undefined;
}

function savingText({ address }: NodeClient): Text {
  return say`${mention(address)} is saving the moved keys`;
}

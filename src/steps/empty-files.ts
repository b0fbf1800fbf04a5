/**
 * Makes a node that was reset write its files again. CLUSTER RESET deletes the keys only from memory: after a restart
 * the node would load them and claim their slots. A file that another node may own stays as it is.
 */

import { asFailure, ifFailed, ReplyError } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import { type FileKind, fileKinds } from '../cluster/checks/data-files.ts';
import { listNodes } from '../cluster/findings/finding.ts';
import { redisCli } from '../cluster/remedies/remedy.ts';
import { type StepContext, uninterruptible } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { say, type Text } from '../core/text.ts';
import { unavoidable } from '../core/unavoidable.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import { note, warning } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { askOtherOwners } from '../routines/file-owners.ts';
import type { Owners } from '../survey/data-files.ts';

const savingFields = ['rdb_bgsave_in_progress', 'aof_rewrite_in_progress', 'aof_rewrite_scheduled'];

/** For a node that leaves. After its reset, its next save point or its shutdown would empty the RDB file of the others. */
export async function stopSharedSnapshots(node: Peer, owners: Owners, context: StepContext): Promise<void> {
  const whose = whoseFile(owners, 'RDB file');
  if (whose === undefined || owners.files?.writes['RDB file'] !== true) return;
  const name = mention(node.address);
  const setting = context.pool.at(node).callOrFail(['CONFIG', 'SET', 'save', ''], { repeatable: true });
  context.emit(
    warning(
      (await setting.catch(ifFailed(undefined))) === undefined
        ? say`trib could not turn off the snapshots of ${name}, whose RDB file ${whose}. Stop it before its next save empties that file: ${redisCli(node, 'shutdown', 'nosave')}`
        : say`trib has turned off the snapshots of ${name} until it restarts, because its RDB file ${whose}.`,
    ),
  );
}

/** A clause; undefined if the file is only the node's. */
function whoseFile(owners: Owners, kind: FileKind): Text | undefined {
  const known = owners.known(kind).map(({ node }) => node);
  if (known.length > 0) return say`is also that of ${listNodes(known)}`;
  const possible = owners.possible(kind);
  if (possible.length === 0) return undefined;
  return say`may also be that of ${listNodes(possible)}`;
}

/** Returns true, and says so, if the file must stay. */
function leavesFile(node: Peer, owners: Owners, kind: FileKind, { emit }: StepContext): boolean {
  const whose = whoseFile(owners, kind);
  if (whose === undefined) return false;
  const { files } = owners;
  const isInUse = [files, ...owners.known(kind)].some((one) => one?.writes[kind] !== false);
  const message = say`The ${kind} of ${mention(node.address)} was not emptied, because ${files?.paths[kind] ?? 'it'} ${whose}. Give the node an empty dir of its own before it starts again. If the nodes have separate volumes, --separate-volumes would empty the file.`;
  emit(isInUse ? warning(message) : note(message));
  return true;
}

/**
 * Empties the data files of a node. Only warns if that fails, since the node has left its shard either way. A node with
 * an append only file has an RDB file too, from its first synchronization or its snapshots.
 */
export async function emptyFiles(node: Peer, context: StepContext, asked?: Owners): Promise<void> {
  const client = context.pool.at(node);
  let info: InfoFields = new Map();
  const untilIdle = () => {
    const wait = new DataWait(uninterruptible(context), joinLimit(context), () => [{ node, saves: true }]);
    return wait.until(
      () => new TribError('timeout', 'it is still saving'),
      async () => {
        wait.showProgress();
        info = await client.info('persistence');
        return savingFields.find((field) => info.get(field) === '1');
      },
    );
  };
  const write = async (command: string): Promise<void> => {
    const [reply] = await client.pipeline([[command]]);
    if (reply instanceof ReplyError) throw new TribError('failed', `it refuses ${command}`);
    if (command === 'SAVE') return;
    await untilIdle();
    if (info.get('aof_last_bgrewrite_status') === 'err') throw new TribError('failed', `${command} failed`);
  };
  const owners = asked ?? (await askOtherOwners(node, context));
  const whyBusy = await untilIdle().then(() => undefined, asFailure);
  for (const kind of info.get('aof_enabled') === '1' ? fileKinds.toReversed() : (['RDB file'] as const)) {
    // The advice for a shared file covers the whole folder.
    if (leavesFile(node, owners, kind, context)) return;
    const failure =
      whyBusy ??
      (await write(kind === 'RDB file' ? 'SAVE' : 'BGREWRITEAOF').then(() => undefined, asFailure));
    if (failure === undefined) continue;
    const message = unavoidable(
      'kept-file',
      say`The ${kind} of ${mention(node.address)} may still have keys: ${withoutFullStop(failure.text)}. Delete that file before the node starts again.`,
    );
    context.emit(warning(message));
  }
}

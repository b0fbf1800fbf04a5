/** Changes settings or users on several nodes, undoes all changes if one fails, and saves them otherwise. */

import { asFailure, type Command, ReplyError, refusal } from '../../client/command.ts';
import { authenticate } from '../../client/login.ts';
import type { Peer } from '../../client/peer.ts';
import { type Context, uninterruptible } from '../../context/context.ts';
import { asState, nothingChanged } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, type Text } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { untilAppendOnlyFile } from '../../routines/append-only-file.ts';
import { tryRewrite } from '../../routines/rewrite-config.ts';

export interface Change {
  readonly node: Peer;
  /** This and `undo` have the same effect if they are repeated. */
  readonly command: Command;
  readonly undo: readonly Command[];
  /** An earlier run has made it. */
  readonly isMade?: boolean;
  /** It can take the rights of a connection that is not logged in, so that logs in again afterwards. */
  readonly logsIn?: boolean;
  /** It starts a fork, which must end before the next node has one. */
  readonly startsAppendOnlyFile?: boolean;
}

/**
 * Returns false if a node has failed and all changes are undone: the plan is over, and has failed. Throws a TribError if
 * some could not be undone. An interruption does not stop it, since the nodes would then differ.
 */
export async function changeAllOrNone(changes: readonly Change[], context: Context): Promise<boolean> {
  const made = changes.filter(({ isMade }) => isMade);
  for (const change of changes.filter(({ isMade }) => !isMade)) {
    const failure = (await send(change.node, [change.command], context)) ?? (await complete(change, context));
    // A command without a reply may have been executed.
    if (failure?.isRefusal !== true) made.push(change);
    if (failure === undefined) continue;
    await undoAll(made, change.node, failure.reason, context);
    return false;
  }
  return true;
}

async function complete(
  { node, logsIn, startsAppendOnlyFile }: Omit<Change, 'command' | 'undo'>,
  context: Context,
) {
  const { pool } = context;
  try {
    if (logsIn) await authenticate(await pool.at(node).connect(), pool.options, pool.options.replyTimeoutMs);
    if (startsAppendOnlyFile) await untilAppendOnlyFile(context.pool.at(node), uninterruptible(context));
    return undefined;
  } catch (error) {
    return { isRefusal: false, reason: asFailure(error).message };
  }
}

/** Reports the failure of `culprit`. Throws a TribError if a change remains. */
export async function undoAll(
  made: readonly Change[],
  culprit: Peer,
  reason: Text,
  context: Context,
): Promise<void> {
  const left = new Set<string>();
  for (const { node, undo } of made.toReversed()) {
    const failure = await send(node, undo, context);
    if (failure !== undefined) left.add(`Not undone: ${failure.reason}`);
  }
  if (left.size > 0)
    throw new TribError('failed', joinText([reason, ...left]), {
      node: formatAddress(culprit.address),
      hint: [asState('The other nodes are as they were.')],
    });
  context.emit({ type: 'replied', node: culprit.address, ok: false, reply: reason });
  context.emit(warning(made.length === 0 ? nothingChanged : 'The changes before this one were undone.'));
}

/** A file that a node is to write. */
export interface Save {
  readonly node: Peer;
  readonly file: 'config' | 'aclfile';
}

/** Tries every node, then throws a TribError if one has failed. */
export async function saveAll(saves: readonly Save[], context: Context): Promise<void> {
  const save = async ({ node, file }: Save): Promise<string | undefined> => {
    if (file === 'aclfile') return (await send(node, [['ACL', 'SAVE']], context))?.reason;
    const client = context.pool.at(node);
    // An earlier run, or somebody else, may have just switched appendonly on.
    return tryRewrite(client, () => untilAppendOnlyFile(client, uninterruptible(context)));
  };
  const reasons = (await Promise.all(saves.map(save))).filter((reason) => reason !== undefined);
  if (reasons.length === 0) return;
  throw new TribError('failed', joinText(reasons), {
    hint: [
      asState('The change is in effect, but a node that could not save it will forget it at a restart.'),
    ],
  });
}

async function send(node: Peer, commands: readonly Command[], { pool, options: { secretValue } }: Context) {
  try {
    const replies = await pool.at(node).pipeline(commands, { repeatable: true });
    const error = replies.find((reply) => reply instanceof ReplyError);
    if (error === undefined) return undefined;
    // Servers repeat the argument that they refuse.
    const text = error.message.replace(/[0-9a-f]{64}/g, '***');
    const masked = new ReplyError(secretValue ? text.replaceAll(secretValue, '***') : text);
    return {
      isRefusal: true,
      reason: refusal(node.address, commands[replies.indexOf(error)] ?? [], masked).message,
    };
  } catch (error) {
    return { isRefusal: false, reason: asFailure(error).message };
  }
}

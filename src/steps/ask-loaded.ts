/** Asks a node for its view, and waits while it loads a data set: a new replica refuses all questions then. */

import type { Peer } from '../client/peer.ts';
import { joinLimits, type StepContext } from '../context/context.ts';
import { TribError } from '../core/errors.ts';
import { retry } from '../core/poll.ts';
import { isLoading } from '../protocol/text/server-replies.ts';
import { askNode } from '../survey/ask-node.ts';

/** Throws a TribError. */
export function askLoadedNode(context: StepContext, node: Peer): ReturnType<typeof askNode> {
  const isTemporary = (error: unknown): error is TribError =>
    error instanceof TribError && isLoading(error.message);
  return retry(() => askNode(context.pool, node), { ...joinLimits(context), isTemporary });
}

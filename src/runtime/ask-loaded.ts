/** Asks a node for its view, and waits while it loads a data set: a new replica refuses all questions then. */
import type { Peer } from '../client/peer.ts';
import { TribError } from '../core/errors.ts';
import { isLoading } from '../protocol/text/server-replies.ts';
import { askNode } from '../survey/ask-node.ts';
import { poll, type StepContext } from './context.ts';

type View = Awaited<ReturnType<typeof askNode>>;

/** Throws a TribError. */
export async function askLoadedNode(context: StepContext, node: Peer): Promise<View> {
  const found: View[] = [];
  await poll(
    context,
    async () => {
      try {
        found.push(await askNode(context.pool, node));
        return undefined;
      } catch (error) {
        if (error instanceof TribError && isLoading(error.message)) return error;
        throw error;
      }
    },
    (error) => error,
  );
  return found[0] as View;
}

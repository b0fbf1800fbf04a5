/** Asks a node for its view, and waits while it loads a data set: a new replica refuses all questions then. */
import { TribError } from '../core/errors.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { isLoading } from '../protocol/text/server-replies.ts';
import { askNode } from '../survey/survey.ts';
import { poll, type StepContext } from './context.ts';

type View = Awaited<ReturnType<typeof askNode>>;

/** Throws a TribError. */
export async function askLoadedNode(context: StepContext, address: Address): Promise<View> {
  const found: View[] = [];
  await poll(
    context,
    async () => {
      try {
        found.push(await askNode(context.pool, address));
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

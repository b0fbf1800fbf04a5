/** Makes a node a replica with CLUSTER REPLICATE, and retries while the node does not know the master yet. */
import { ReplyError, refusal } from '../client/command.ts';
import { type StepContext, waitFor } from '../context/context.ts';
import type { Replicate } from '../plan/plan.ts';
import { isUnknownNode } from '../protocol/text/server-replies.ts';
import { askLoadedNode } from './ask-loaded.ts';

export async function replicate(
  { node, master }: Replicate,
  context: StepContext,
): Promise<'done' | 'already'> {
  const view = await askLoadedNode(context, node);
  if (view.lines.find(({ id }) => id === node.id)?.masterId === master.id) return 'already';
  const command = ['CLUSTER', 'REPLICATE', master.id];
  const giveUp = (reply: ReplyError) => refusal(node.address, command, reply);
  await waitFor(context, giveUp, async () => {
    const [reply] = await context.pool.at(node).pipeline([command], { repeatable: true });
    if (!(reply instanceof ReplyError)) return undefined;
    if (isUnknownNode(reply.message)) return reply;
    throw refusal(node.address, command, reply);
  });
  return 'done';
}

/**
 * Turns a replica into a master without slots. Only CLUSTER RESET SOFT can do this: it keeps the node ID, deletes the
 * copy of the master's data, and makes the node forget the others, with which it then reconnects.
 */

import type { StepOutcome } from '../context/context.ts';
import type { MoveContext } from '../move/context.ts';
import type { Release } from '../plan/steps/release.ts';
import { askNode } from '../survey/ask-node.ts';
import { emptyFiles } from './empty-files.ts';
import { withTimeToFlush } from './flush.ts';
import { join } from './join.ts';
import { untilCopyIsSpare } from './spare-copy.ts';

export async function release({ node, members }: Release, context: MoveContext): Promise<StepOutcome> {
  const view = await askNode(context.pool, node, { memory: true });
  const isReplica = view.lines.find(({ id }) => id === node.id)?.masterId !== undefined;
  if (isReplica) {
    await untilCopyIsSpare(node, view.lines, context);
    await withTimeToFlush(view, context, (options) =>
      context.pool.at(node).callOrFail(['CLUSTER', 'RESET', 'SOFT'], options),
    );
  }
  // An earlier run can have ended while the node still deleted its keys.
  if (isReplica || (view.lines.length === 1 && view.keyCount === 0)) await emptyFiles(node, context);
  const joined = await join({ kind: 'join', node, members }, context);
  return isReplica ? 'done' : joined;
}

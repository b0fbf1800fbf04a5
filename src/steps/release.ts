/**
 * Turns a replica into a master without slots. Only CLUSTER RESET SOFT can do this: it keeps the node ID, deletes the
 * copy of the master's data, and makes the node forget the others, with which it then reconnects.
 */

import type { Outcome } from '../context/context.ts';
import type { MoveContext } from '../move/context.ts';
import type { Release } from '../plan/steps/release.ts';
import { askNode } from '../survey/ask-node.ts';
import { emptyFiles } from './empty-files.ts';
import { join } from './join.ts';
import { untilCopyIsSpare } from './spare-copy.ts';

export async function release({ node, members }: Release, context: MoveContext): Promise<Outcome> {
  const view = await askNode(context.pool, node);
  const isReplica = view.lines.find(({ id }) => id === node.id)?.masterId !== undefined;
  if (isReplica) {
    await untilCopyIsSpare(node, view.lines, context);
    await context.pool.at(node).callOrFail(['CLUSTER', 'RESET', 'SOFT']);
    await emptyFiles(node, context);
  }
  const joined = await join({ kind: 'join', node, members }, context);
  return isReplica ? 'done' : joined;
}

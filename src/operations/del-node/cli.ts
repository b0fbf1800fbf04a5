/** Runs `trib del-node`. */

import { type ChangeFlags, NothingToDo, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { onlyWord } from '../../cli/words.ts';
import { nodesMatching } from '../../cluster/find-node.ts';
import { nameOfNode, type Topology } from '../../cluster/topology.ts';
import { output } from './lines.ts';
import { delNode } from './run.ts';

export interface DelNodeFlags extends ChangeFlags, MoveFlags {
  readonly 'if-exists': boolean;
  readonly drain: boolean;
}

export async function runDelNode(
  words: readonly string[],
  flags: DelNodeFlags,
  openSession: OpenSession,
): Promise<void> {
  const { seeds, rest } = takeSeeds(words);
  const node = onlyWord(rest, 'Missing NODE, the node to remove.', 'del-node HOST:PORT NODE [--drain]');
  const session = await openSession(seeds);
  await runChange(session, { output, flags, question: 'Do you want to remove this node?' }, (options) =>
    delNode({
      ...options,
      seeds,
      ifExists: flags['if-exists'],
      request: (topology) => {
        if (session.dialect !== undefined) endIfRemoved(topology, node);
        return { nodeId: node, drain: flags.drain, options: moveOptionsOf(flags) };
      },
    }),
  );
}

/** redis-cli succeeds if a script repeats the removal through the removed node itself. */
function endIfRemoved(topology: Topology, word: string): void {
  const [node] = nodesMatching(topology, word);
  if (topology.nodes.length === 1 && node?.slotCount === 0)
    throw new NothingToDo('del-node', `${nameOfNode(node)} is not part of a cluster.`);
}

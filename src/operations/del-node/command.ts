/** `trib del-node`: removes a node from a cluster. */

import { boolean } from '@oclif/core/flags';
import { takeCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { moveOptionsOf, movePlanFlags } from '../../cli/flags/move.ts';
import { downtimeFlags, redirectFlags } from '../../cli/flags/shared.ts';
import { nodeIn } from '../../cli/questions/choose-node.ts';
import { NothingToDo } from '../../cli/runner.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { nodesMatching } from '../../cluster/model/find-node.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { delFailedNodes } from './failed.ts';
import { output } from './lines.ts';
import { delNode } from './run.ts';

export class DelNode extends TribCommand {
  static override group = { name: 'nodes', position: 4 } as const;
  static override summary = 'Remove a node from a cluster.';
  static override description =
    'The other nodes forget the node, and the node is reset: it also disconnects its clients and empties its data file. Its replicas are assigned to other masters, those with the fewest replicas first. Its process keeps running, and you can stop it. A node that is down can be removed if it has no slots.\n\nA master with slots is refused. If it has a replica, promote that first with trib failover: no key has to move. --drain moves the slots to the other masters instead. To put a new node in its place, use trib replace-node.\n\nWith --failed in place of NODE, all nodes leave that the cluster has marked as failed, that do not answer and that have no slots. That is refused while a slot is not served or a move is unfinished.\n\nReturns when no other node knows the removed one.';
  static override usage = 'del-node HOST:PORT NODE [--drain]';
  static override examples = [
    '<%= config.bin %> del-node 127.0.0.1:7000 8f30',
    '<%= config.bin %> del-node 127.0.0.1:7000 127.0.0.1:7006 --drain --with-replicas --yes',
    '<%= config.bin %> del-node 127.0.0.1:7000 --failed',
  ];
  static override flags = {
    drain: boolean({ summary: 'First move the slots of the node to the other masters.' }),
    'with-replicas': boolean({ summary: 'Remove the replicas of the master too.' }),
    failed: boolean({ summary: 'Remove all dead nodes.', exclusive: ['drain', 'with-replicas'] }),
    'if-exists': boolean({
      summary: 'Succeed if the node has left already, and finish removing it if needed.',
    }),
    ...redirectFlags,
    ...downtimeFlags,
    ...movePlanFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, given } = await this.read(DelNode);
    const fallbacks = { asks: this.mayAsk(flags), asksForRest: true };
    const { cluster, rest } = await takeCluster(words, flags.failed ? 0 : 1, fallbacks);
    if (flags.failed && rest.length > 0)
      throw new TribError(
        'usage',
        `--failed removes all dead nodes. To remove only ${rest[0]}, leave out --failed.`,
      );
    const session = await this.session(flags, cluster);
    const question = `Do you want to remove ${flags.failed || flags['with-replicas'] ? 'these nodes' : 'this node'}?`;
    if (flags.failed) {
      const request = () => ({ words: ['del-node', 'failed'] });
      return operateOrContinue(session, { output, flags, question, request }, delFailedNodes, {});
    }
    const nodeOf = nodeIn(rest, session, {
      missing: 'Missing NODE, the node to remove.',
      usage: DelNode.usage,
      question: 'Which node do you want to remove?',
      none: 'The cluster has no nodes.',
    });
    const moveOptions = moveOptionsOf(flags, given);
    const request = async (topology: Topology) => ({
      words: ['del-node', await nodeOf(topology), flags.drain, flags['with-replicas']],
      moveOptions,
    });
    await operateOrContinue(session, { output, flags, question, request }, delNode, {
      ifExists: flags['if-exists'],
      request: async (topology) => {
        const nodeId = await nodeOf(topology);
        if (session.dialect !== undefined) endIfRemoved(topology, nodeId);
        return {
          nodeId,
          drain: flags.drain,
          withReplicas: flags['with-replicas'],
          options: moveOptions,
        };
      },
    });
  }
}

/** redis-cli succeeds if a script repeats the removal through the removed node itself. */
function endIfRemoved(topology: Topology, word: string): void {
  const [node] = nodesMatching(topology, word);
  if (topology.nodes.length === 1 && node?.slotCount === 0)
    throw new NothingToDo('del-node', say`${mention(node)} is not part of a cluster.`);
}

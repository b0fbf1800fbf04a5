/** `trib add-node`: adds an empty node to a cluster. */

import { boolean, string } from '@oclif/core/flags';
import { type Fallbacks, impliedCluster, type NamedCluster, takeCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import {
  consentGiven,
  copySetupFlags,
  planFlags,
  volumeFlags,
  waitForNodesFlags,
} from '../../cli/flags/shared.ts';
import { isProfileName } from '../../cli/profiles/word.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { writeHeadline } from '../../cli/session.ts';
import { refuseMore, wrongWords } from '../../cli/usage/words.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { type Endpoint, formatAddress, mention, takeEndpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { addNode } from './run.ts';

export class AddNode extends TribCommand {
  static override group = { name: 'nodes', position: 3 } as const;
  static override summary = 'Add an empty node to a cluster.';
  static override description =
    'The node joins as a master without slots, or with --replica as a replica. It must be empty and not part of a cluster. A new master gets the function libraries of the cluster.\n\nReturns when all nodes know the new node and its role, so the next command can use it at once. A node that was just removed can be added again without waiting. To add a whole shard with its slots, use trib scale.';
  static override usage = 'add-node NEW_HOST:PORT EXISTING_HOST:PORT [--replica] [--master-id NODE]';
  static override examples = [
    '<%= config.bin %> add-node 127.0.0.1:7006 127.0.0.1:7000',
    '<%= config.bin %> add-node 127.0.0.1:7007 127.0.0.1:7000 --replica',
    '<%= config.bin %> add-node 127.0.0.1:7007 127.0.0.1:7000 --replica --master-id 8f30',
  ];
  static override flags = {
    replica: boolean({
      summary: 'Add the node as a replica; without --master-id, of the master with the fewest replicas.',
      aliases: ['slave'],
    }),
    'master-id': string({
      summary: 'Master of the new replica; needs --replica.',
      helpValue: 'NODE',
      aliases: ['primary-id'],
      dependsOn: ['replica'],
    }),
    'if-not-exists': boolean({
      summary: 'Succeed if the node is a member already, and finish adding it if needed.',
    }),
    ...copySetupFlags,
    ...volumeFlags,
    ...waitForNodesFlags,
    ...planFlags,
    yes: consentGiven,
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(AddNode);
    const { newNode, cluster } = await nodesIn(words, {
      nodes: [flags['master-id']],
      asks: this.mayAsk(flags),
    });
    const session = await this.session(flags, cluster, { newNodes: [newNode] });
    const [seed = newNode] = session.cluster.seeds;
    writeHeadline(session, `Adding node ${formatAddress(newNode)} to cluster ${formatAddress(seed)}`);
    // Asks for no approval, as redis-cli: existing data is not touched.
    const request = () => ({
      words: ['add-node', formatAddress(newNode), flags.replica, flags['master-id']],
    });
    await operateOrContinue(session, { output, flags, request }, addNode, {
      newNode,
      ifNotExists: flags['if-not-exists'],
      request: (topology) => {
        // Scripts get redis-cli's message about uncovered slots.
        if (session.isTerminal) refuseLoneNode(topology);
        return { as: flags.replica ? 'replica' : 'master', masterId: flags['master-id'] };
      },
    });
  }
}

/** Throws a TribError ("unsafe") if EXISTING_HOST:PORT is an empty node: usually the addresses are swapped. */
function refuseLoneNode({ nodes, seed }: Topology): void {
  if (nodes.length > 1 || nodes.some(({ slotCount }) => slotCount > 0)) return;
  throw new TribError('unsafe', say`${mention(seed)} is not part of a cluster.`, {
    hint: say`The new node comes first, then a node of the cluster.\nUsage: trib ${AddNode.usage}`,
  });
}

async function nodesIn(
  words: readonly string[],
  fallbacks: Fallbacks,
): Promise<{ newNode: Endpoint; cluster: NamedCluster }> {
  const [first] = words;
  if (first === undefined) throw wrongWords('Missing NEW_HOST:PORT.', AddNode.usage);
  if (isProfileName(first)) throw wrongWords('The new node comes first, then the cluster.', AddNode.usage);
  const { endpoint: newNode, rest } = takeEndpoint(words);
  if (rest.length === 0) {
    const cluster = await impliedCluster(fallbacks);
    if (cluster === undefined)
      throw wrongWords(
        say`Missing EXISTING_HOST:PORT. ${mention(newNode)} was taken as the new node.`,
        AddNode.usage,
      );
    return { newNode, cluster };
  }
  const { cluster, rest: more } = await takeCluster(rest, 0);
  refuseMore(more, AddNode.usage);
  return { newNode, cluster };
}

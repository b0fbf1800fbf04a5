/** Runs `trib add-node`: parses the nodes and starts the operation. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { takeSeeds } from '../../cli/seeds.ts';
import type { OpenSession } from '../../cli/session.ts';
import { refuseMore } from '../../cli/words.ts';
import type { Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { type Endpoint, formatAddress, takeEndpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { addNode } from './run.ts';

export interface AddNodeFlags extends ChangeFlags {
  readonly 'if-not-exists': boolean;
  readonly replica: boolean;
  readonly 'master-id'?: string | undefined;
}

const usage = 'add-node NEW_HOST:PORT EXISTING_HOST:PORT [--replica] [--master-id NODE]';

export async function runAddNode(
  words: readonly string[],
  flags: AddNodeFlags,
  openSession: OpenSession,
): Promise<void> {
  const { newNode, seeds } = nodesIn(words);
  const session = await openSession([newNode, ...seeds]);
  const [seed = newNode] = seeds;
  if (session.mode === 'human' && !session.isTerminal) {
    const line = `>>> Adding node ${formatAddress(newNode)} to cluster ${formatAddress(seed)}`;
    session.write(`${session.paint('bold', line)}\n`);
  }
  await runChange(
    session,
    // Never asks, as redis-cli: existing data is not touched.
    { output, flags: { ...flags, yes: true }, question: 'Do you want to add this node?' },
    (options) =>
      addNode({
        ...options,
        newNode,
        ifNotExists: flags['if-not-exists'],
        seeds,
        request: (topology) => {
          // Scripts get redis-cli's message about uncovered slots.
          if (session.isTerminal) refuseLoneNode(topology);
          return {
            as: flags.replica ? 'replica' : 'master',
            masterId: flags['master-id'],
          };
        },
      }),
  );
}

/** Throws a TribError ("unsafe") if EXISTING_HOST:PORT is an empty node: usually the addresses are swapped. */
function refuseLoneNode({ nodes, seed }: Topology): void {
  if (nodes.length > 1 || nodes.some(({ slotCount }) => slotCount > 0)) return;
  throw new TribError('unsafe', `${formatAddress(seed)} is not part of a cluster.`, {
    hint: `The new node comes first, then a node of the cluster.\nUsage: trib ${usage}`,
  });
}

function nodesIn(words: readonly string[]): {
  readonly newNode: Endpoint;
  readonly seeds: readonly Endpoint[];
} {
  if (words.length === 0)
    throw new TribError('usage', 'Missing NEW_HOST:PORT.', { hint: `Usage: trib ${usage}` });
  const { endpoint: newNode, rest } = takeEndpoint(words);
  if (rest.length === 0) {
    throw new TribError('usage', 'Missing EXISTING_HOST:PORT.', {
      hint: `Usage: trib ${usage}`,
    });
  }
  const { seeds, rest: more } = takeSeeds(rest);
  refuseMore(more, usage);
  return { newNode, seeds };
}

/** Offers the nodes of a cluster in a list, on a terminal. */

import { type ClusterNode, inOrder, nameOfId, type Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { shortId } from '../../core/short-id.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Session } from '../session.ts';
import { onlyWord } from '../usage/words.ts';
import { ShownNames, withShortNames } from '../views/shown-names.ts';
import { askForOne, type Choice } from './prompts.ts';

export function nodeChoices(topology: Topology, fits: (node: ClusterNode) => boolean): Choice[] {
  const names = new ShownNames();
  names.learn(topology);
  return inOrder(topology)
    .filter(fits)
    .map((node) => {
      const { id, role, masterId = '', slotCount, view } = node;
      const what =
        role === 'master'
          ? `master of ${counted(slotCount, 'slot')}`
          : say`replica of ${mention(nameOfId(topology, masterId))}`;
      const short = withShortNames(mention(node), names);
      return {
        short,
        name: `${short}  ${shortId(id)}  ${withShortNames(what, names)}${view === undefined ? ', unreachable' : ''}`,
        value: id,
      };
    });
}

/** An argument that names one node. */
export interface NodeArgument {
  /** The error without the argument, where the command cannot ask. */
  readonly missing: string;
  readonly usage: string;
  readonly question: string;
  /** Which nodes are offered; by default all. */
  readonly fits?: (node: ClusterNode) => boolean;
  /** The error if no node fits. */
  readonly none: string;
}

/** Checks the arguments at once. The result returns the given node, or asks for one. Both throw a TribError ("usage"). */
export function nodeIn(
  words: readonly string[],
  session: Session,
  { missing, usage, question, fits = () => true, none }: NodeArgument,
): (topology: Topology) => Promise<string> {
  let given =
    words.length === 0 && session.canAsk ? undefined : onlyWord(words, missing, usage, session.cluster);
  return async (topology) => {
    if (given !== undefined) return given;
    const choices = nodeChoices(topology, fits);
    if (choices.length === 0) throw new TribError('usage', none);
    given = await askForOne(question, choices);
    return given;
  };
}

/** Offers the nodes of a cluster in a list, on a terminal. */
import { type ClusterNode, inOrder, nameOfId, nameOfNode, type Topology } from '../cluster/topology.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { shortId } from '../core/short-id.ts';
import { Asker, type Choice } from './ask.ts';
import type { Session } from './session.ts';

export function nodeChoices(topology: Topology, fits: (node: ClusterNode) => boolean): Choice[] {
  return inOrder(topology)
    .filter(fits)
    .map((node) => {
      const { id, role, masterId = '', slotCount, view } = node;
      const what =
        role === 'master'
          ? `master of ${counted(slotCount, 'slot')}`
          : `replica of ${nameOfId(topology, masterId)}`;
      return {
        name: `${nameOfNode(node)}  ${shortId(id)}  ${what}${view === undefined ? ', unreachable' : ''}`,
        value: id,
      };
    });
}

/** Returns the ID. Throws a TribError ("usage") with the text `none` if there is no choice. */
export function chooseNode(
  session: Session,
  question: string,
  choices: readonly Choice[],
  none: string,
): Promise<string> {
  if (choices.length === 0) throw new TribError('usage', none);
  return new Asker(session).one(question, choices);
}

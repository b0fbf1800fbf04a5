/** Plans the step that makes all nodes list a member at one address. */

import * as v from 'valibot';
import { addressMismatches } from '../../cluster/addresses/listed-addresses.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import { lineIn, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, on, refTo, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface Readdress {
  readonly kind: 'readdress';
  readonly node: NodeRef;
  readonly ip: string;
  /** The nodes that list another address, or any other member if only the node itself does. */
  readonly members: readonly NodeRef[];
}

export const readdressKind: StepKind<Readdress> = {
  schema: ({ node, nodes }) => ({ node, ip: v.pipe(v.string(), v.ip()), members: nodes }),
  describe: ({ node, ip }) =>
    say`make all nodes list ${mention(node)} at the address ${ip}; a node that is in another network follows`,
  needs: ({ node, members }) => [node, ...members],
  rights: ({ members }) => on(members, 'cluster|meet'),
  ...changesNoShard,
  // A MEET to an outdated address could add a node of another cluster.
  whyNot: ({ node, ip }, topology) =>
    viewsOf(topology).some((view) => lineIn(view, node.id)?.ip === ip)
      ? []
      : [say`No node lists ${mention(node)} at ${ip} any more.`],
};

export function readdressSteps(topology: Topology): Readdress[] {
  return addressMismatches(topology)
    .filter(({ fault }) => fault === undefined)
    .map(({ node, ip, strays }) => {
      const others = topology.nodes.filter((other) => other.id !== node.id && isUp(other));
      const wrong = others.filter(({ id }) => strays.some((view) => view.id === id));
      const members = wrong.length > 0 ? wrong : others.slice(0, 1);
      return { kind: 'readdress', node: refTo(node), ip, members: members.map(refTo) };
    });
}

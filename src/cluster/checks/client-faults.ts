/** Finds nodes to which clients cannot be redirected, by comparing what the nodes announce for clients. Pure. */

import { groupBy } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { Network } from '../addresses/endpoints.ts';
import type { PathFault } from '../addresses/paths.ts';
import { lineIn, type NodeView } from '../model/topology.ts';

export interface Announcer {
  readonly view: NodeView;
  /** Undefined if its settings were not queried. */
  readonly network: Network | undefined;
}

/** By ID. A node redirects by its own cluster-preferred-endpoint-type, with the hostname that the other announces. */
export function clientFaults(nodes: readonly Announcer[]): Map<string, PathFault> {
  const usesHostnames = nodes.some(({ network }) => network?.clientHostname);
  const addressOf = ({ view, network }: Announcer): Address => {
    const { ip = '', hostname = '', port = 0 } = lineIn(view, view.id) ?? {};
    return { host: usesHostnames ? hostname : ip || (network?.clientIps[0] ?? ''), port };
  };
  const byAddress = groupBy(nodes, (node) => formatAddress(addressOf(node)));
  const setting = usesHostnames ? 'cluster-announce-hostname' : 'cluster-announce-client-ipv4 or -ipv6';
  const faultOf = (node: Announcer): PathFault | undefined => {
    const [name, address] = [mention(node.view), addressOf(node)];
    if (!usesHostnames && !node.network?.clientIps.includes(address.host)) return undefined;
    if (address.host === '')
      return {
        cause: say`other nodes redirect to hostnames, and ${name} has none`,
        remedy: `Set its ${setting}`,
      };
    const twin = byAddress.get(formatAddress(address))?.find((other) => other !== node);
    return (
      twin && {
        cause: say`${name} and ${mention(twin.view)} both announce ${mention(address)}`,
        remedy: `Give each its own ${setting}`,
      }
    );
  };
  return new Map(
    nodes.flatMap((node) => {
      const fault = faultOf(node);
      return fault ? [[node.view.id, fault]] : [];
    }),
  );
}

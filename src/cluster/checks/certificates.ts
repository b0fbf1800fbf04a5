/** Finds TLS certificates that will expire soon. Pure. */

import { advice, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Validity } from '../../protocol/text/validity.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import { type ClusterNode, inOrder, type Topology } from '../model/topology.ts';
import { inspect, redisCli, seedsOf } from '../remedies/remedy.ts';

const warningMs = 14 * 24 * 3600 * 1000;
/** Certificates that last only days are renewed late on purpose. */
const warningShare = 1 / 5;

export function validityAt({ view, expiredCertificate }: ClusterNode): Validity | undefined {
  return view?.certificate ?? expiredCertificate;
}

/**
 * Returns warnings for the certificates of nodes, and of each authority, that have expired or are about to.
 */
export function findExpiringCertificates(topology: Topology, nowMs: number): Finding[] {
  const ending = inOrder(topology).filter((node) => {
    const { fromMs = 0, untilMs = Number.POSITIVE_INFINITY } = validityAt(node) ?? {};
    return untilMs - nowMs < Math.min(warningMs, (untilMs - fromMs) * warningShare);
  });
  const groups = groupBy(ending, (node) => `${endOf(node) <= nowMs} ${validityAt(node)?.authority}`);
  return Array.from(groups.values(), (nodes) => {
    const authority = validityAt(nodes[0])?.authority;
    const message = describe(nodes, endOf(nodes[0]) <= nowMs, authority);
    const remedies = authority === undefined ? renewals(topology, nodes) : [renewalOfAuthority];
    return {
      ...finding('expiring-certificate', 'warning', message, nodes),
      remedies,
      cure: remedies,
    };
  });
}

const renewalOfAuthority = inspect(
  'Renew the certificate of the authority, and give it to all clients and nodes. A node reads its files anew when you set tls-ca-cert-file or tls-cert-file again',
);

function renewals(topology: Topology, nodes: readonly ClusterNode[]): Remedy[] {
  if (nodes.some(({ view }) => view === undefined))
    return nodes.map((node) =>
      inspect(
        say`Renew the files of ${mention(node)}, and set its tls-cert-file again`,
        redisCli(node, '--insecure', 'config', 'set', 'tls-cert-file', 'FILE'),
      ),
    );
  return [
    inspect(
      'Renew the files, and set tls-cert-file again on each node. If all nodes use the same path',
      advice`trib call ${seedsOf(topology)} config set tls-cert-file FILE`,
    ),
  ];
}

function endOf(node: ClusterNode): number {
  return validityAt(node)?.untilMs ?? Number.POSITIVE_INFINITY;
}

function describe(nodes: readonly ClusterNode[], hasExpired: boolean, authority: string | undefined): Text {
  const end = `${new Date(Math.min(...nodes.map(endOf))).toISOString().slice(0, 16).replace('T', ' at ')} UTC`;
  const ends = `${hasExpired ? 'expired' : 'expires'} on ${end}`;
  if (authority !== undefined)
    return say`The TLS certificate of the authority "${authority}" ${ends}. No connection to ${listNodes(nodes)} can be verified without it.`;
  return nodes.length === 1
    ? say`The TLS certificate of ${listNodes(nodes)} ${ends}.`
    : say`The TLS certificates of ${listNodes(nodes)} ${hasExpired ? 'have expired' : 'expire soon'}, the first on ${end}.`;
}

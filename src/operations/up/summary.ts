/** What pipes and terminals both show about a local cluster. */

import type { Topology } from '../../cluster/model/topology.ts';
import type { Text } from '../../core/text.ts';
import { lastValue } from '../../local/directives.ts';
import { LOOPBACK } from '../../local/listening.ts';
import type { LocalCluster, LocalNode } from '../../local/state.ts';
import { addressOf, sentinelsIn } from '../../local/state.ts';
import { tlsFilesOf } from '../../local/tls.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { Group } from '../../sentinel/group.ts';

export interface UpSummary {
  readonly dir: string;
  readonly cluster: LocalCluster;
  readonly topology: Topology;
  /** For a master with Sentinels, in place of the topology. */
  readonly group: Group | undefined;
  readonly tookMs: number;
  /** How to stop the cluster: a command line or Ctrl-C. */
  readonly down: Text;
}

/** Flags that redis-cli and trib need to connect. */
export function accessWords(dir: string, { password, tls, directives = [] }: LocalCluster): string[] {
  const files = tls && tlsFilesOf(dir, tls);
  const needsCertificate = lastValue(directives, 'tls-auth-clients')?.toLowerCase() === 'yes';
  return [
    ...(password === undefined ? [] : ['--askpass']),
    ...(password?.user === undefined ? [] : ['--user', password.user]),
    ...(files === undefined ? [] : ['--tls', '--cacert', files.cacert]),
    ...(files && needsCertificate ? ['--cert', files.cert, '--key', files.key] : []),
  ];
}

export function pidAt(address: string, nodes: readonly LocalNode[]): string {
  return String(nodes.find(({ port }) => address.endsWith(`:${port}`))?.pid ?? '');
}

export function endedText({ port, pid }: LocalNode): string {
  return `The node on port ${port} (process ${pid}) is not running.`;
}

/** The node that clients ask first: its address for trib, and its flags for redis-cli. */
export function entryOf({ nodes }: LocalCluster): { address: string; cliWords: string[] } {
  const { host, port } = addressOf(sentinelsIn(nodes)[0] ?? nodes[0] ?? { port: 0 });
  return {
    address: formatAddress({ host, port }),
    cliWords: [...(host === LOOPBACK ? [] : ['-h', host]), '-p', String(port)],
  };
}

export function plainAddressesOf({ nodes }: LocalCluster): string[] {
  return nodes.flatMap(({ host, plainPort }) =>
    plainPort === undefined ? [] : formatAddress(addressOf({ host, port: plainPort })),
  );
}

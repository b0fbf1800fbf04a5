/** Presents a server without cluster mode as one master with all slots, whose node ID is its run ID. */

import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { type InfoFields, infoNumber } from '../protocol/text/info.ts';
import { isSentinelInfo } from '../protocol/text/server-replies.ts';

/** The server is a replica, or another process than before. trib follows no such change. */
export class NotTheMaster extends TribError {}

/**
 * Returns the CLUSTER NODES that such a master would have. `info` needs the sections server and replication.
 * Throws a TribError unless the server is a master without cluster mode.
 */
export function nodesOfStandalone(address: Address, info: InfoFields): string {
  const node = formatAddress(address);
  if (isSentinelInfo(info))
    throw new TribError('usage', say`${mention(node)} is a Sentinel, not a server with keys.`, {
      hint: 'With --standalone, name the master itself.',
    });
  if ((info.get('redis_mode') ?? info.get('server_mode')) === 'cluster')
    throw new TribError('usage', say`${mention(node)} is a node of a cluster.`, {
      hint: 'Leave out --standalone.',
    });
  if (info.get('role') === 'slave') {
    const master = { host: info.get('master_host') ?? '', port: infoNumber(info, 'master_port') ?? 0 };
    throw new NotTheMaster('unsafe', say`The target ${mention(node)} is a replica of ${mention(master)}.`, {
      node,
      hint: 'Run the command with the master as its target. trib follows no failover of a single server.',
    });
  }
  const id = runIdOf(info) ?? '';
  if (!/^[0-9a-f]{40}$/.test(id))
    throw new TribError(
      'unsafe',
      say`${mention(node)} reports no run ID in INFO, so trib would not notice a restart.`,
      {
        reason: 'incompatible',
      },
    );
  return `${id} ${node}@${address.port} myself,master - 0 0 0 connected 0-${SLOT_COUNT - 1}\n`;
}

/** Returns the error for a new run ID. Unlike a node of a cluster, such a server keeps no ID in a restart. */
export function standaloneReplaced(address: Address): TribError {
  const node = formatAddress(address);
  return new NotTheMaster(
    'unsafe',
    say`The target ${mention(node)} has restarted, or is another server now.`,
    {
      node,
      hint: 'Run the restore or sync again. A sync then needs --replace-target if the server has kept keys.',
    },
  );
}

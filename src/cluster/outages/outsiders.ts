/** Reports the servers that answer at a given address, but are no members of the cluster. Pure. */

import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { mention, sameAddress } from '../../protocol/text/addresses.ts';
import type { Finding } from '../findings/finding.ts';
import { hasLostItsAddress, isAlone, isUp } from '../model/node-state.ts';
import type { ClusterNode, Topology } from '../model/topology.ts';
import { nameOfNode, replicasOf, slotHolders } from '../model/topology.ts';
import { saveRemedy } from '../remedies/for-findings.ts';
import { inspect, seedsOf } from '../remedies/remedy.ts';
import { cause, reportCopy } from './cause-finding.ts';
import { keysOf } from './copies.ts';
import type { Recovery } from './recovery.ts';

/** True if a master without a replica has lost its address, or fewer than three masters are left to elect one. */
function lacksShard(topology: Topology): boolean {
  const holders = slotHolders(topology);
  const isLost = (master: ClusterNode): boolean =>
    hasLostItsAddress(topology, master) && replicasOf(topology, master.id).length === 0;
  return (
    holders.some(isLost) ||
    (holders.length < 3 &&
      topology.nodes.some((node) => hasLostItsAddress(topology, node) && node.role === 'master'))
  );
}

/**
 * Returns the outsiders that may be a lost master which has restarted with the nodes.conf of an earlier cluster. Such a
 * node has keys, and either the operator has named it, or it reaches none of the other nodes in that file.
 */
export function withOutdatedFile({ outsiders = [], listed = [] }: Topology): ClusterNode[] {
  return outsiders.filter((node) => {
    const isCutOff = node.view?.lines.every(
      ({ id, linkState }) => id === node.id || linkState !== 'connected',
    );
    const isNamed = listed.some((address) => sameAddress(address, node.address));
    return keysOf(node) > 0 && !isAlone(node) && (isCutOff || isNamed);
  });
}

export function outdatedFileRemedy(topology: Topology, node: ClusterNode): Remedy {
  const name = mention(node);
  return inspect(
    say`If ${name} is that master, stop it, move only its nodes.conf away, and start it again. Then bring it back with its keys`,
    advice`trib fix ${seedsOf(topology, [node])}`,
  );
}

function newShardRemedy(topology: Topology, node: ClusterNode): Remedy {
  return inspect(
    'To make it a shard again, resolve the errors first, then add it',
    advice`trib scale ${seedsOf(topology)} --add ${nameOfNode(node)} --replicas 0`,
  );
}

export function outsiderFindings(topology: Topology, { outages }: Recovery): Finding[] {
  return (topology.outsiders ?? [])
    .filter((node) => isUp(node) && !outages.some(({ copies }) => copies.includes(node)))
    .map((node) => {
      const what = isAlone(node) ? 'is not a member of this cluster' : 'is a member of another cluster';
      const message = say`${mention(node)} ${what}. It has ${counted(keysOf(node), 'key')}.`;
      const isUsed = keysOf(node) > 0 || node.slotCount > 0;
      const add: Remedy = {
        action: 'inspect',
        text: `To make it a replica, resolve the errors first${isUsed ? ', restart it without its data and nodes.conf' : ''}, then add it`,
        command: advice`trib add-node ${nameOfNode(node)} ${seedsOf(topology)} --replica`,
        ...(keysOf(node) > 0 && { discards: `its ${counted(keysOf(node), 'key')}` }),
        several: {
          text: 'To make them replicas, resolve the errors first, then add each',
          command: advice`trib add-node NEW_HOST:PORT ${seedsOf(topology)} --replica`,
        },
      };
      const ways =
        isUsed || !lacksShard(topology) ? [add] : [newShardRemedy(topology, node), asAlternative(add)];
      const remedies = isAlone(node) ? [...(keysOf(node) > 0 ? [saveRemedy(node)] : []), ...ways] : [];
      return {
        ...cause('outsider', message, [node], remedies),
        ...(isAlone(node) &&
          !isUsed && { several: { noun: 'empty nodes', predicate: 'are not members of this cluster' } }),
        severity: 'warning',
        copies: [reportCopy(node)],
      };
    });
}

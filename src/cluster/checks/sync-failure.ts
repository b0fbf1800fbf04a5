/** Tells why a replica does not finish its synchronization, from the settings and counters of both servers. Pure. */

import { asAlternative, type Remedy } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { usesFormerAddress, usesFormerPort } from '../addresses/listed-addresses.ts';
import { clientPortRemedy, pathEndOf, replicationFault } from '../addresses/paths.ts';
import { isUp } from '../model/node-state.ts';
import { connectMs } from '../model/readiness.ts';
import { type ClusterNode, nodeById, replicasOf, type Topology } from '../model/topology.ts';
import { inspect, raiseReplicaBuffer, redisCli, waitRemedy } from '../remedies/remedy.ts';
import { lacksPasswordOf } from './drift.ts';

/** Counters run since the start of a server, so a few attempts prove nothing. */
const minAttempts = 3;

const diskStates = ['rdb_last_bgsave_status', 'aof_last_write_status', 'aof_last_bgrewrite_status'];

/** The default of repl-timeout. */
export const usualSyncSeconds = 60;

/** True if the replica awaits or receives a full synchronization, and nothing suggests that earlier ones have failed. */
export function isGettingCopy(topology: Topology, replica: ClusterNode): boolean {
  const master = nodeById(topology, replica.masterId ?? '');
  if (master?.view === undefined || replica.view?.masterLinkUp !== false) return false;
  const { syncing, downSeconds = 0 } = replica.view.replication;
  const waiting = replicasOf(topology, master.id).filter(
    ({ view }) => view?.masterLinkUp === false && !view.replication.syncing,
  );
  // The copy that the master prepares may be for another replica.
  const isUnderWay = syncing || (master.view.replication.copies ?? 0) >= waiting.length;
  return isUnderWay && downSeconds <= usualSyncSeconds && !knownReason(topology, replica, master);
}

export function syncRemedies(topology: Topology, replica: ClusterNode): Remedy[] {
  const master = nodeById(topology, replica.masterId ?? '');
  const reason = master && knownReason(topology, replica, master);
  if (reason !== undefined) return [reason];
  const source = master && unreachedAt(replica, master);
  if (source !== undefined)
    return [
      inspect(
        say`It has not reached its master at ${mention(source)}. ${clientPortRemedy}, and see the log of the replica`,
      ),
      asAlternative(
        waitRemedy(
          topology,
          'If either node has only just started or changed its role, wait',
          '--for',
          'replicas',
        ),
      ),
    ];
  return [
    waitRemedy(topology, 'Wait for it', '--for', 'replicas'),
    asAlternative(inspect('If this persists, see the log of the replica')),
  ];
}

/** The address that a replica tries without success, although its master serves. */
function unreachedAt({ view }: ClusterNode, master: ClusterNode): Address | undefined {
  if (view === undefined || !isUp(master) || master.view?.replication.isCopying) return undefined;
  const { syncing, source, downSeconds = 0 } = view.replication;
  const isRecent = downSeconds >= 0 && downSeconds * 1000 < connectMs;
  return syncing || isRecent ? undefined : source;
}

function triesFormerAddress(replica: ClusterNode, master: ClusterNode): boolean {
  const { view } = replica;
  if (view === undefined) return false;
  const [own, ofMaster] = [pathEndOf(replica)?.network, pathEndOf(master)?.network];
  return (
    usesFormerAddress(view) ||
    (own !== undefined && ofMaster !== undefined && usesFormerPort(view, own, ofMaster))
  );
}

function knownReason(topology: Topology, replica: ClusterNode, master: ClusterNode): Remedy | undefined {
  if (triesFormerAddress(replica, master))
    return inspect(
      'It tries a former address of its master. If the master has all its data, let the replica copy it from the new one',
      redisCli(replica, 'cluster', 'replicate', master.id),
    );
  const [from, to] = [pathEndOf(replica), pathEndOf(master)];
  const fault = from && to && replicationFault(from, to);
  if (fault !== undefined) return inspect(say`It cannot connect: ${fault.cause}. ${fault.remedy}`);
  const info = master.view?.info ?? new Map<string, string>();
  const settings = replica.view?.settings;
  const login = redisCli(replica, 'config', 'set', 'masterauth', 'PASSWORD');
  if (lacksPasswordOf(replica, master))
    return inspect('Its masterauth is not the password of its master. Set it', login);
  if (info.get('rdb_last_bgsave_status') === 'err')
    return inspect('The last snapshot of its master failed. Check the log, disk and memory of the master');
  const syncs = infoNumber(info, 'sync_full') ?? 0;
  // Servers before Redis 7.4 lack this counter.
  const drops = infoNumber(info, 'client_output_buffer_limit_disconnections');
  const raise = raiseReplicaBuffer(master);
  const started = `Its master has started ${syncs} full synchronizations`;
  if (syncs >= minAttempts && diskStates.some((field) => replica.view?.info?.get(field) === 'err'))
    return inspect(
      `${started}, and the replica cannot write its files. See its log and the free space of its disk`,
    );
  if (syncs >= minAttempts && (drops ?? 0) >= minAttempts - 1)
    return inspect(`${started} and closed ${drops} connections at the output buffer limit. Raise it`, raise);
  // A replica that has received only the newline of each second is at its first attempt. Backups count as others.
  const isFirst =
    drops !== undefined && Number(replica.view?.info?.get('total_net_repl_input_bytes')) < usualSyncSeconds;
  if (!isFirst && syncs >= minAttempts * replicasOf(topology, master.id).length) {
    // INFO does not show that a replica has failed to store a snapshot which it received.
    const limits = drops === undefined ? 'repl-timeout and client-output-buffer-limit' : 'repl-timeout';
    return inspect(
      `${started}. If that number grows, check the log, free disk space and memory of the replica, and then ${limits}`,
    );
  }
  const isRefused =
    replica.view?.replication.syncing === false &&
    !master.view?.replication.isCopying &&
    info.has('errorstat_WRONGPASS') &&
    settings?.get('masterauth') !== '';
  return isRefused
    ? inspect('Its master has refused logins. Check masteruser and masterauth', login)
    : undefined;
}

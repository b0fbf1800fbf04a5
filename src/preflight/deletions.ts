/**
 * A source logs and replicates the removal of moved keys as a command. It uses the original name even if
 * rename-command has removed it, and then cannot load its own append only file. Pure.
 */
import { replicasOf, type Topology } from '../cluster/model/topology.ts';
import { infoNumber } from '../protocol/text/info.ts';
import { serverHas, versionOf } from '../protocol/text/server-replies.ts';
import type { Flow, Server } from './facts.ts';

/** The commands that the source of a flow may write to its append only file or its replicas. */
export function propagatedDeletions({ step, way, source, keys }: Flow, topology: Topology): string[] {
  if (source === undefined || keys === 0 || !propagates(source, topology)) return [];
  if (way === 'atomic') return afterAtomicMigration(source);
  return way === 'migrate' || (step.kind === 'import-keys' && !step.copy) ? ['del'] : [];
}

/** A replica that is disconnected now gets the commands from the backlog. */
function propagates({ id, info }: Server, topology: Topology): boolean {
  return (
    info.get('aof_enabled') === '1' ||
    (infoNumber(info, 'connected_slaves') ?? 0) > 0 ||
    replicasOf(topology, id).length > 0
  );
}

function afterAtomicMigration({ info, deletesLazily }: Server): string[] {
  if (serverHas(info, 'migrates-without-fork')) return ['del'];
  if (versionOf(info).brand === 'redis') return ['trimslots'];
  if (deletesLazily === undefined) return ['del', 'unlink'];
  return [deletesLazily ? 'unlink' : 'del'];
}

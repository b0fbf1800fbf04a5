/**
 * Finds replicas that the preflight would not promote, or not attach to their master. An election has no preflight,
 * so a check warns of them. Pure.
 */

import type { Remedy } from '../../core/advice.ts';
import { byteCount } from '../../core/byte-count.ts';
import { listOf } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { addedModules, lackingModules, namesOfModules } from '../../protocol/modules/loaded.ts';
import { familyOfVersion, LAST_SHARED_VERSION, readsRdbVersion } from '../../protocol/rdb/version.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { rdbVersionOf } from '../../protocol/text/releases.ts';
import { nameOfServer, serverHas, versionFrom } from '../../protocol/text/server-replies.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { isUp } from '../model/node-state.ts';
import type { NodeView, Topology } from '../model/topology.ts';
import { nodeById } from '../model/topology.ts';
import { inspect, seedsOf } from '../remedies/remedy.ts';
import { effectOfLimit, hasLowerLimit, memoryOf } from '../settings/memory.ts';
import { saveDoubtOf, writeRefusalsOf } from './refused-writes.ts';

interface Flaw {
  /** Completes "Replica X". */
  readonly predicate: Text;
  readonly remedy: Remedy;
}

/** Only for a survey with settings. */
export function findUnfitReplicas(topology: Topology): Finding[] {
  return topology.nodes.filter(isUp).flatMap((node) => {
    const { view, masterId } = node;
    if (view?.info === undefined || masterId === undefined) return [];
    const master = nodeById(topology, masterId)?.view;
    const flaws = [
      ...ofDisk(view.info, view, seedsOf(topology)),
      ...(master?.info === undefined
        ? []
        : [...ofRoom(view.info, master.info), ...ofModules(view, master), ...ofFormat(view, master)]),
    ];
    return flaws.map(({ predicate, remedy }) => ({
      ...finding('unfit-replica', 'warning', say`Replica ${mention(node)} ${predicate}.`, [node]),
      remedies: [remedy],
    }));
  });
}

function ofDisk(info: InfoFields, { settings, address }: NodeView, seed: string): Flaw[] {
  const crashes = serverHas(info, 'stops-at-disk-errors')
    ? 'can crash at the next write of its master, and '
    : '';
  const flaws = writeRefusalsOf(info, settings ?? new Map(), address, seed)
    .filter(({ code }) => code === 'MISCONF')
    .map(({ reason, remedy }) => ({
      predicate: `${crashes}would refuse writes as a master: ${reason}`,
      remedy,
    }));
  const doubt = saveDoubtOf(info, settings);
  return doubt
    ? [...flaws, { predicate: `may refuse writes as a master: ${doubt.reason}`, remedy: doubt.remedy }]
    : flaws;
}

function ofRoom(replica: InfoFields, master: InfoFields): Flaw[] {
  const memory = memoryOf(replica);
  if (memory.usedBytes <= memory.limitBytes || !hasLowerLimit(replica, master)) return [];
  const predicate = `would ${effectOfLimit(memory)} as a master: it uses ${byteCount(memory.usedBytes)}, but its maxmemory is ${byteCount(memory.limitBytes)}`;
  return [{ predicate, remedy: inspect('Give it the maxmemory of its master') }];
}

function ofModules({ modules = [] }: NodeView, master: NodeView): Flaw[] {
  const names = namesOfModules(lackingModules(addedModules(master.modules ?? []), modules));
  if (names.length === 0) return [];
  const predicate = say`lacks the ${listOf('module', names)} of its master ${mention(master)}, and may exit when it gets such data`;
  return [{ predicate, remedy: inspect('Load the same modules on both') }];
}

/** By the table of releases, so that no command is needed. */
function ofFormat(replica: NodeView, master: NodeView): Flaw[] {
  if (serverHas(replica, 'converts-formats') || serverHas(master, 'converts-formats')) return [];
  const written = rdbVersionOf(versionFrom(master));
  // Valkey writes an older format for a replica that needs it.
  const oldest = familyOfVersion(written) === 'valkey' ? LAST_SHARED_VERSION : written;
  if (readsRdbVersion(rdbVersionOf(versionFrom(replica)), oldest)) return [];
  const predicate = say`runs ${nameOfServer(replica)}, which cannot read the snapshots of its master ${mention(master)} (${nameOfServer(master)})`;
  return [
    {
      predicate,
      remedy: inspect('Give it the version of its master before it needs a full synchronization'),
    },
  ];
}

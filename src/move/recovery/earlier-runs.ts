/** Counts the copies that an earlier run has left for targets which have failed since. Changes nothing. */

import { basename } from 'node:path';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { masterNow } from '../../plan/shards.ts';
import type { PutBack } from '../../plan/steps/recovery.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { readBatches } from '../journal/batches.ts';
import type { EvidenceFolder, LeftEvidence } from '../journal/folder.ts';

export async function putBackSteps(
  left: readonly LeftEvidence[],
  folder: EvidenceFolder | undefined,
  topology: Topology,
  nowMs: number,
): Promise<PutBack[]> {
  const steps: PutBack[] = [];
  for (const record of left.flatMap(({ records }) => records)) {
    if (record.type !== 'leg') continue;
    const { id, source, target, targetReplicas } = record.leg;
    const now = masterNow(target, topology, [{ master: target, replicas: targetReplicas }]);
    const path = folder?.copiesFor([target]).find((one) => one.includes(id));
    if (path === undefined || nodeById(topology, now.id)?.view?.runId === target.runId) continue;
    let keys = 0;
    for await (const batch of readBatches([path], new SlotSet().complement())) keys += batch.keys.length;
    const ageMs = Math.max(0, nowMs - Number.parseInt(basename(path), 10));
    steps.push({ kind: 'put-back', source, target: now, keys, ageMs });
  }
  return steps;
}

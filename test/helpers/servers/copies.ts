/** Compares the full synchronizations and forks of servers with those that a plan has named. */
import { expect } from 'vitest';
import { infoNumber, parseInfo } from '../../../src/protocol/text/info.ts';
import { type LiveCluster, textsOf } from './clusters.ts';
import { until } from './servers.ts';

export interface CopyCounter {
  /** Call it before a node restarts, which resets its statistics. */
  sample(): Promise<void>;
  /** `output`: what the command has printed, as text or JSON. */
  expect(fullSyncs: number, output: string): Promise<void>;
}

export async function countCopies(live: LiveCluster): Promise<CopyCounter> {
  const byRunId = new Map<string | undefined, ReturnType<typeof parseInfo>>();
  const sample = (): Promise<unknown> =>
    until(async () => {
      const infos = (await textsOf(live, 'INFO')).map((text) => parseInfo(text));
      for (const info of infos) byRunId.set(info.get('run_id'), info);
      return infos.every((info) => info.get('master_link_status') !== 'down');
    }, 'the links of all replicas');
  const total = async (): Promise<[fullSyncs: number, forks: number]> => {
    await sample();
    // A master may have been asked just before its replica connected.
    await sample();
    const sum = (field: string): number =>
      [...byRunId.values()].reduce((count, info) => count + (infoNumber(info, field) ?? 0), 0);
    return [sum('sync_full'), sum('total_forks')];
  };
  const [syncsBefore, forksBefore] = await total();
  return {
    sample: async () => void (await total()),
    async expect(fullSyncs, output) {
      const named = (noun: string): number =>
        Number(
          new RegExp(`(?:The plan c|C)auses (?:up to |at least )?(\\d+) ${noun}`).exec(output)?.[1] ?? 0,
        );
      const [syncs, forks] = await total();
      expect({ named: named('full sync'), served: syncs - syncsBefore }).toEqual({
        named: fullSyncs,
        served: fullSyncs,
      });
      // Replicas that connect together share a fork.
      expect(forks - forksBefore).toBeLessThanOrEqual(fullSyncs + named('fork'));
    },
  };
}

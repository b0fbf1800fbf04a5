/** What the tests of check.*test.ts share. */
import { afterAll, beforeAll } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import type { Redis7 } from '../helpers/servers/engines.ts';

/** Removes the colours of redis-cli. */
export function plain(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: matches colour codes
  return text.replace(/\x1b\[[0-9;]*m/g, '');
}
export let live: LiveCluster;
export let seed: string;

export const on = async (index: number, ...command: (string | number)[]): Promise<string> => {
  const connection = await RawConnection.open(live.ports[index] ?? 0);
  const text = await connection.text(...command);
  connection.close();
  return text;
};

export function useSetUp(redis7: Redis7): void {
  beforeAll(async () => {
    // The transcripts have the replicas where trib create puts them.
    live = await startCluster(6, { ...redis7, processes: true, replicas: 1 });
    seed = live.addresses[0] ?? '';
    await on(0, 'SET', '{06S}', 'value');
  });
  afterAll(() => live?.stop());
}

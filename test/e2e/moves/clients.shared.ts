/** What the tests of clients-on-bundled.servers.test.ts and clients.servers.test.ts share. */
import { afterAll, beforeAll, expect } from 'vitest';
import { cleanly, trib } from '../../helpers/programs/run.ts';
import { type Servers, startServers, until } from '../../helpers/servers/servers.ts';

// The clients as shown in their documentation, without special settings.
let servers: Servers;
let seed: string;
export let port: number;

export interface StringClient {
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
}

/** Writes and reads back continuously while slots move in both directions. Returns the number of keys written. */
export async function throughReshard(client: StringClient, name: string): Promise<number> {
  let moving = true;
  let written = 0;
  const work = async (): Promise<void> => {
    for (let round = 0; moving; round++) {
      const key = `${name}:${written++ % 3000}`;
      await client.set(key, String(round));
      expect(await client.get(key)).toBe(String(round));
    }
  };
  const working = work();
  await until(() => written > 200, 'traffic');
  const [first = '', second = ''] = servers.addresses;
  for (const [source, target] of [
    [first, second],
    [second, first],
  ] as const) {
    await cleanly(trib(['reshard', seed, '--from', source, '--to', target, '--slots', '1500', '--yes']));
  }
  moving = false;
  await working;
  return written;
}

export function useSetUp(): void {
  beforeAll(async () => {
    servers = await startServers(['bundled', 'bundled', 'bundled']);
    seed = servers.addresses[0] ?? '';
    port = servers.nodes[0]?.port ?? 0;
    await cleanly(trib(['create', ...servers.addresses, '--yes']));
  });
  afterAll(() => servers?.stop());
}

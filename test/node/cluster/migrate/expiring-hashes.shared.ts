/** What the tests of expiring-hashes.*test.ts share. */
import { afterEach } from 'vitest';
import { hashesWithTimes, LATER, run } from '../../../helpers/data/expiring-hashes.ts';
import type { TestEngine } from '../../../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../../../helpers/servers/standalone.ts';

let running: Standalone[] = [];

export async function start(engine: TestEngine, ...directives: string[]): Promise<Standalone> {
  const server = await startStandalone(engine, directives);
  running.push(server);
  return server;
}

export const keys = ['plain', 'small', 'large', 'expires', 'string'];

export async function fill({ client }: Standalone): Promise<void> {
  await run(client, [...hashesWithTimes, ['HSET', 'plain', 'a', 1], ['SET', 'string', 'x', 'PXAT', LATER]]);
}

export const migrate = ({ client }: Standalone, { port }: Standalone): Promise<string> =>
  client.text('MIGRATE', '127.0.0.1', port, '', 0, 5000, 'KEYS', ...keys);

export function useSetUp(): void {
  afterEach(async () => {
    for (const server of running) await server.stop();
    running = [];
  });
}

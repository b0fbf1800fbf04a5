/** What the tests of vector-sets.*test.ts share. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { type Standalone, type StandaloneEngine, startStandalone } from '../../helpers/servers/standalone.ts';

export let dir = '';
const running: Standalone[] = [];

export async function start(engine: StandaloneEngine, ...directives: string[]): Promise<Standalone> {
  const server = await startStandalone(engine, ['--repl-diskless-sync-delay', '0', ...directives]);
  running.push(server);
  await until(async () => (await server.info('loading')) === '0', 'the end of the loading');
  return server;
}

export async function stop(server: Standalone): Promise<void> {
  running.splice(running.indexOf(server), 1);
  // SHUTDOWN closes the connection instead of replying.
  await server.client.call('SHUTDOWN', 'NOSAVE').catch(() => undefined);
  await server.stop();
}

export function useSetUp(): void {
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'trib-vectors-'));
  });
  afterEach(async () => {
    for (const server of running.splice(0)) await server.stop();
    rmSync(dir, { recursive: true, force: true });
  });
}

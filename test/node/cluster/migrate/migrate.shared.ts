/** What the tests of migrate.*test.ts share. */
import { afterEach } from 'vitest';
import type { RawReply } from '../../../helpers/clients/raw-connection.ts';
import {
  type Standalone,
  type StandaloneEngine,
  startStandalone,
} from '../../../helpers/servers/standalone.ts';

export const closers: (() => unknown)[] = [];

export async function start(engine: StandaloneEngine, ...directives: string[]): Promise<Standalone> {
  const server = await startStandalone(engine, directives);
  closers.push(() => server.stop());
  return server;
}

export const messageOf = (reply: RawReply): string =>
  reply instanceof Error ? reply.message : String(reply);

export function useSetUp(): void {
  afterEach(async () => {
    for (const close of closers.splice(0).reverse()) await close();
  });
}

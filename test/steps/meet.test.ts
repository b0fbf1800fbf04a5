/** Checks which addresses nodes receive for each other if the operator uses host names. */

import { afterEach, expect, it, vi } from 'vitest';
import { defaultClientOptions } from '../../src/client/node-client.ts';
import { ClientPool } from '../../src/client/pool.ts';
import { systemClock } from '../../src/core/clock.ts';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { introduce } from '../../src/steps/meet/run.ts';
import { targetForSource } from '../../src/transfer/migrate/target-for-source.ts';
import { type ScriptedServer, scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { stepContext } from '../helpers/fakes/step-context.ts';

/** As on many machines, the nodes do not listen on the first address of localhost. */
vi.mock('node:dns/promises', () => ({ lookup: async () => ({ address: '::1', family: 6 }) }));

const servers: ScriptedServer[] = [];
let pool = new ClientPool(defaultClientOptions, systemClock);
afterEach(async () => {
  pool.close();
  pool = new ClientPool(defaultClientOptions, systemClock);
  for (const server of servers.splice(0)) await server.stop();
});

const start = async (): Promise<number> => {
  const server = await scriptedServer(([name, part]) => {
    if (part === 'NODES') return bulk('');
    return name === 'CONFIG' ? '*0\r\n' : '+OK\r\n';
  });
  servers.push(server);
  return server.address.port;
};

it.each(['localhost', '0.0.0.0'])('MEET and MIGRATE use the address at which %s answers', async (host) => {
  const [first, second] = [await start(), await start()];
  const ref = (port: number) => ({ id: '', address: { host, port }, busPort: port + 10_000 });
  await introduce([[ref(first), ref(second)]], stepContext(pool));
  expect(servers[0]?.requests).toEqual(['INFO server', `CLUSTER MEET 127.0.0.1 ${second}`]);
  const [source, target] = [first, second].map((port) => pool.at(ref(port)));
  if (source === undefined || target === undefined) throw new Error('no clients');
  expect(await targetForSource(source, target, undefined)).toEqual({ host: '127.0.0.1', port: second });
});

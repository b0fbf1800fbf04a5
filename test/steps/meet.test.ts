/** Checks which addresses nodes receive for each other if the operator uses host names. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { meet } from '../../src/steps/meet/run.ts';
import { targetForSource } from '../../src/transfer/migrate/target-for-source.ts';
import { type ScriptedServer, scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { stepContext, testPool } from '../helpers/fakes/step-context.ts';

/** As on many machines, the nodes do not listen on the first address of localhost. */
vi.mock('node:dns/promises', () => ({ lookup: async () => ({ address: '::1', family: 6 }) }));

const start = async (id: string): Promise<ScriptedServer> => {
  const server = await scriptedServer(([name, part]) => {
    if (part === 'NODES') return bulk('');
    return name === 'CONFIG' ? '*0\r\n' : '+OK\r\n';
  }, id);
  onTestFinished(server.stop);
  return server;
};

it.each(['localhost', '0.0.0.0'])('MEET and MIGRATE use the address at which %s answers', async (host) => {
  const [first, second] = [await start('first'), await start('second')];
  const pool = testPool();
  const ref = ({ port }: ScriptedServer) => ({
    id: port === first.port ? 'first' : 'second',
    address: { host, port },
    busPort: port + 10_000,
  });
  await meet({ kind: 'meet', nodes: [ref(second), ref(first)] }, stepContext(pool));
  expect(first.requests.at(-1)).toBe(`CLUSTER MEET 127.0.0.1 ${second.port}`);
  const [source, target] = [pool.at(ref(first)), pool.at(ref(second))];
  expect(await targetForSource(source, target, undefined)).toMatchObject({
    host: '127.0.0.1',
    port: second.port,
  });
});

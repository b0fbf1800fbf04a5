/** Calls the library as plain JavaScript may. */
import { expect, it } from 'vitest';
import * as trib from '../../src/index.ts';
import { parseAddress } from '../../src/protocol/text/addresses.ts';
import { startCluster } from '../../src/testing/index.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

const run = async (name: string, options?: unknown) => eventsOf(Reflect.get(trib, name)(options));
const refusal = (text: string) => ({ code: 'usage', message: expect.stringContaining(text) });

it('every operation asks for its options', async () => {
  for (const [name, value] of Object.entries(trib)) {
    if (typeof value !== 'function' || /^[A-Z]|Plan$|^startNode$/.test(name)) continue;
    await expect(run(name), name).rejects.toMatchObject(refusal('The options must be an object.'));
    await expect(run(name, {}), name).rejects.toMatchObject(refusal('in the options is missing'));
  }
});

it('names a wrong option or member of a request', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const [newNode] = cluster.addresses;
  for (const [name, options, text] of [
    ['reshard', { request: { slots: 1 } }, '"request" in the options must be a function'],
    ['reshard', { request: () => ({ slots: 1 }) }, '"targetId" in the request is missing'],
    ['drain', { request: () => {} }, 'must return an object'],
    ['failover', {}, '"request" in the options is missing'],
    ['rebalance', { request: { by: 'size' } }, 'one of slots, keys'],
    ['rebalance', { request: { weights: [2] } }, '"weights"'],
    ['addNode', { newNode: '127.0.0.1:7003' }, '{ host, port }'],
    ['addNode', { newNode, request: { as: 'slave' } }, 'one of master, replica'],
    ['deleteKeys', { match: ['*'], dryRun: 'true' }, '"dryRun" in the options must be true or false'],
    ['rebalance', { request: { options: { pipeline: 0 } } }, 'above 0'],
    ['fix', { moveOptions: { engine: 'fast' } }, '"engine"'],
    ['check', { tls: false }, 'left out'],
    ['configSet', { name: 'hz', value: 20 }, 'a string'],
    ['call', { command: 'PING' }, 'an array'],
    ['check', { credentials: 'sesame' }, '"credentials"'],
    ['wait', { for: ['ok'], timeoutMs: '5s' }, 'a number'],
  ] as const)
    await expect(run(name, { seeds: cluster.addresses, ...options })).rejects.toMatchObject(refusal(text));
});

it('addNode and rebalance have the defaults of their commands', async () => {
  await using cluster = await startCluster({ masters: 3, spares: 1 });
  const seeds = cluster.addresses.slice(0, 1);
  const spare = `${cluster.spares[0]?.address}`;
  expect((await eventsOf(trib.addNode({ seeds, newNode: parseAddress(spare) }))).at(-1)).toMatchObject({
    ok: true,
  });
  expect((await eventsOf(trib.rebalance({ seeds }))).at(-1)).toMatchObject({ ok: true, slots: 0 });
  const request = { useEmptyMasters: true, weights: { [spare]: 0.001 }, options: { pipeline: 5 } };
  expect((await eventsOf(trib.rebalance({ seeds, request }))).at(-1)).toMatchObject({
    ok: true,
    slots: expect.closeTo(5, -1),
  });
});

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

const operations = Object.entries(trib)
  .filter(([name, value]) => typeof value === 'function' && !/^[A-Z]|Plan$|^startNode$/.test(name))
  .map(([name]) => name);

it('every operation asks for its options', async () => {
  for (const name of operations) {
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
    ['reshard', { from: 'all', slots: 1 }, '"to" in the options is missing'],
    ['reshard', { to: 'a', slots: 1 }, '"from" in the options is missing'],
    ['reshard', { from: 'all', to: 'a', slots: '1-5' }, '"slots" in the options must be a whole number'],
    ['reshard', { range: '1-5', to: 'a', slots: 1 }, '"slots" in the options must be left out with "range"'],
    ['reshard', { range: '5-1', to: 'a' }, 'ascending range'],
    ['drain', { request: () => {} }, 'must return an object'],
    ['failover', {}, '"request" in the options is missing'],
    ['rebalance', { request: { by: 'size' } }, 'one of slots, keys'],
    ['drain', {}, 'unless "node" is given'],
    ['wait', { timeout: 'soon' }, '"timeout" in the options must be a number of milliseconds'],
    ['rebalance', { request: { weights: [2] } }, '"weights"'],
    ['addNode', { newNode: ['127.0.0.1:7003'] }, '{ host, port }'],
    ['addNode', { newNode, request: { as: 'slave' } }, 'one of master, replica'],
    ['deleteKeys', { match: ['*'], dryRun: 'true' }, '"dryRun" in the options must be true or false'],
    ['rebalance', { request: { options: { pipeline: 0 } } }, 'above 0'],
    ['fix', { moveOptions: { engine: 'fast' } }, '"engine"'],
    ['check', { tls: false }, 'left out'],
    ['configSet', { name: 'hz', value: 20 }, 'a string'],
    ['call', { command: 'PING' }, 'an array'],
    ['check', { credentials: 'sesame' }, '"credentials"'],
    ['wait', { for: ['ok'], timeoutMs: '5s' }, 'a number'],
    ['create', { nodes: [{ host: 'a' }] }, '"nodes" in the options must be an array of addresses'],
    ['restart', { allowDowntime: 'false' }, '"allowDowntime" in the options must be true or false'],
    ['importKeys', { source: newNode, match: 'a*' }, 'cannot choose its keys with "match"'],
    ['check', { judge: () => 'error' }, 'Unknown options: "judge"'],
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

it('every operation refuses a misspelled dryRun', async () => {
  for (const name of operations)
    await expect(run(name, { dryrun: true }), name).rejects.toMatchObject(refusal('Write "dryRun"'));
});

it('deletes no key if dryRun is misspelled', async () => {
  await using cluster = await startCluster({ masters: 3 });
  await cluster.masterOf('a').call('SET', 'a', '1');
  const options = { seeds: cluster.addresses, match: ['*'] };
  for (const typo of [
    'dryrun',
    'dry_run',
    'dry-run',
    'DryRun',
    'dry',
    'dryRnu',
    'dryRn',
    'isDryRun',
    'simulate',
  ]) {
    const refused = refusal(`"${typo}"`);
    await expect(run('deleteKeys', { ...options, [typo]: true })).rejects.toMatchObject(refused);
    const inheriting = Object.assign(Object.create({ [typo]: true }), options);
    await expect(run('deleteKeys', inheriting)).rejects.toMatchObject(refused);
  }
  expect(await cluster.masterOf('a').call('EXISTS', 'a')).toBe(1);
});

it('accepts two spellings of dryRun that agree, and refuses one inside moveOptions', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const [from, to] = cluster.nodes.map(({ port }) => port);
  const move = { seeds: cluster.addresses, from, to, slots: 1 };
  const events = await run('reshard', { ...move, dryRun: true, 'dry-run': true });
  expect(events.at(-1)).toMatchObject({ outcome: 'planned' });
  for (const wrong of [{ dryRun: false, dryrun: true }, { moveOptions: { dryRun: true } }])
    await expect(run('reshard', { ...move, ...wrong })).rejects.toMatchObject(refusal('"dryRun"'));
});

it('refuses other unknown options, without showing their values', async () => {
  await expect(
    run('check', { seeds: '127.0.0.1:1', credentails: 'sesame', form: 1, zzz: 1 }),
  ).rejects.toThrow(
    /^Unknown options: "credentails" \(did you mean "credentials"\?\), "form" \(did you mean "from"\?\), "zzz"\.$/,
  );
});

it('refuses unknown names in moveOptions, and no others', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const [from, to] = cluster.nodes.map(({ port }) => port);
  const reshard = (moveOptions: object) =>
    run('reshard', { seeds: cluster.addresses, from, to, slots: 1, dryRun: true, moveOptions });
  await reshard({ keysPerSecond: 20 });
  await expect(reshard({ rate: 20 })).rejects.toThrow(/Unknown moveOptions: rate\. .*keysPerSecond/);
});

it('accepts known options, and the methods of a class', async () => {
  await using cluster = await startCluster({ masters: 3 });
  class Options {
    readonly seeds = cluster.addresses;
    readonly dryRun = true;
    readonly journalDir = undefined;
    describe(): string {
      return this.seeds.join();
    }
  }
  expect((await run('check', new Options())).at(-1)).toMatchObject({ ok: true });
});

it('reshard takes from, to, slots and range as the command does', async () => {
  await using cluster = await startCluster({ masters: 3 });
  const [a, b, c] = cluster.masters;
  if (a === undefined || b === undefined || c === undefined) throw new Error('A master is missing.');
  const seeds = cluster.addresses;
  for (const [move, slots] of [
    [{ from: a.address, to: b.id, slots: 2 }, 2],
    [{ from: [a.port, `${c.port}`], to: b.port, slots: 3, moveOptions: { pipeline: 5 } }, 3],
    [{ from: `${a.id.slice(0, 12)}, ${c.address}`, to: b.address, slots: 3 }, 3],
    [{ from: 'all', to: b.address, slots: 3 }, 3],
    [{ range: '100-102,200', to: c.address }, 4],
  ] as const) {
    const events = await eventsOf(trib.reshard({ seeds, ...move }));
    expect(events.at(-1)).toMatchObject({ ok: true, slots });
    const pipeline = 'moveOptions' in move ? 5 : undefined;
    expect(events.find((event) => event.type === 'planned')?.plan).toMatchObject({ options: { pipeline } });
  }
  await eventsOf(trib.reshard({ seeds, range: '300', to: c.address, dryRun: true }));
  expect(b.slots[0]).toMatchObject({ first: 0 });
  expect(c.slots.filter(({ first }) => first < 5461)).toEqual([
    { first: 100, last: 102 },
    { first: 200, last: 200 },
  ]);
});

it.each([undefined, { password: 'wrong-secret' }])(
  'advises its own option for the login %j',
  async (credentials) => {
    await using cluster = await startCluster({ masters: 1, password: 'right-secret' });
    const error = await run('check', { seeds: cluster.addresses, credentials }).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: 'auth', hint: expect.stringContaining('the option credentials') });
    expect(error.hint).not.toMatch(/REDISCLI_AUTH|--/);
  },
);

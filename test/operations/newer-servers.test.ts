/** ACL roles, unknown ACL lines and types, and protected keys, on bundled nodes behind proxies that add them. */

import { expect, it, onTestFinished } from 'vitest';
import { fallBackToMigrate } from '../../src/move/atomic/run.ts';
import { parseInfo } from '../../src/protocol/text/info.ts';
import { NewerServer } from '../helpers/fakes/newer-server.ts';
import { plain } from '../helpers/programs/plain.ts';
import { expectFailure, expectOutput, trib } from '../helpers/programs/run.ts';
import { startCluster, textAt } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

/** Two members and an empty node. */
async function start() {
  const live = await startCluster(2, { engine: 'bundled', spares: 1 });
  onTestFinished(live.stop);
  const asNewer = async (index: number) => {
    const proxy = await NewerServer.inFrontOf({ port: live.ports[index] ?? 0 });
    onTestFinished(() => proxy[Symbol.dispose]());
    await live.call(index, 'CONFIG', 'SET', 'cluster-announce-port', proxy.port);
    return {
      proxy,
      address: `127.0.0.1:${proxy.port}`,
      list: () => textAt(proxy.port, 'ACL', 'LIST'),
      async acl(...lines: string[]) {
        for (const line of lines) await textAt(proxy.port, 'ACL', ...line.split(' '));
      },
    };
  };
  const [a, b, spare] = [await asNewer(0), await asNewer(1), await asNewer(2)];
  for (const [index, { address }] of [b, a].entries())
    await until(async () => String(await live.linesOf(index)).includes(address), 'the ports to spread');
  const sync = (...flags: string[]) =>
    trib(['acl', 'sync', a.address, '--from', a.address, '--yes', ...flags]);
  return { a, b, spare, sync, diff: () => trib(['acl', 'diff', a.address]) };
}

it('acl diff and check see a role that differs, beside a user of its name', async () => {
  const { a, b, diff } = await start();
  await a.acl('SETROLE app ~* +get', 'SETROLE ops +info', 'SETUSER app on >pw role=app,ops');
  await b.acl('SETROLE app ~* +get', 'SETROLE ops +info', 'SETUSER app on >pw role=ops,app');
  expectOutput(await diff(), 0, 'the same on 2 nodes');
  await b.acl('SETROLE app +set');
  expectOutput(await diff(), 1, /^role app\n.*\n {2}differs in commands.*\n.*1 ACL line differs/);
  expect((await trib(['check', a.address])).stdout).toContain('ACL user app: different');
});

it('unknown ACL lines are compared, but neither shown nor copied', async () => {
  const { b, diff, sync } = await start();
  b.proxy.aclLines = ['quota secret'];
  const ran = await diff();
  expectOutput(ran, 1, 'lines that begin with quota');
  expect(ran.stdout).not.toContain('secret');
  expectOutput(await sync(), 0, /"quota" lines .* does not copy them/);
});

it('acl sync sets roles before their users, and deletes them afterwards', async () => {
  const { a, b, sync } = await start();
  await a.acl('SETROLE new +info', 'SETROLE reader ~a:* +get', 'SETUSER app on >pw role=new,reader');
  await b.acl('SETROLE reader ~* &* +@all (+set)', 'SETROLE old +get', 'SETUSER gone role=old');
  expectOutput(await sync('--dry-run'), 0, 'lacks the role old');
  expectOutput(await sync('--prune'), 0, 'add role new; replace role reader; remove role old; add user app');
  expect(await b.list()).toBe(await a.list());
});

it('acl sync undoes its roles if a user is refused', async () => {
  const { a, b, sync } = await start();
  await a.acl('SETROLE new +info', 'SETROLE reader +get');
  await b.acl('SETROLE reader ~* +set');
  a.proxy.aclLines = ['user app on novel-rule'];
  const before = await b.list();
  expectOutput(await sync(), 1, 'undone');
  expect(await b.list()).toBe(before);
});

it('acl sync refuses a role without the rights that replicas have from it', async () => {
  const { a, b, sync } = await start();
  for (const node of [a, b]) await node.acl('SETROLE copy +psync', 'SETUSER default -psync role=copy');
  await a.acl('SETROLE copy -psync');
  expectFailure(await sync(), 5, 'Replicas could no longer replicate');
});

it('a dry run refuses to copy roles to a release without them', async () => {
  const { a, b, spare, sync } = await start();
  for (const { proxy } of [a, b]) proxy.posesAsRedis = true;
  for (const node of [a, b]) await node.acl('SETROLE reader +get');
  expectFailure(
    await trib(['add-node', spare.address, a.address, '--copy-setup', '--dry-run']),
    5,
    'has no roles',
  );
  await b.acl('DELROLE reader');
  b.proxy.posesAsRedis = false;
  expectFailure(await sync('--dry-run'), 5, 'has no roles');
});

it('a move that falls back to MIGRATE warns of protected keys', async () => {
  const events: unknown[] = [];
  const pool = { at: () => ({ info: async () => parseInfo('blessed_keys:2') }) };
  const context = { pool, atomic: { mayFallBack: true }, emit: (event: unknown) => events.push(event) };
  const source = { id: 'a', address: { host: 'a', port: 1 } };
  await fallBackToMigrate(
    { failure: { allowsMigrate: true } } as never,
    { source } as never,
    context as never,
  );
  expect(plain(events[1])).toMatchObject({
    severity: 'warning',
    message: expect.stringContaining('protects 2 keys'),
  });
});

it('add-node names the roles that a new node lacks, and copies them on request', async () => {
  const { a, b, spare } = await start();
  for (const node of [a, b]) await node.acl('SETROLE reader ~* +get', 'SETUSER app on >pw role=reader');
  const add = ['add-node', spare.address, a.address, '--yes'];
  expectOutput(await trib([...add, '--dry-run']), 0, 'in the ACL role reader');
  expectOutput(await trib([...add, '--copy-setup']), 0, '"quota" lines');
  expect(await spare.list()).toBe(await a.list());
});

it('MIGRATE, verify and sync say that they leave out the protection from eviction', async () => {
  const { a, b } = await start();
  a.proxy.blessedKeys = 2;
  const move = ['reshard', a.address, '--range', '0', '--to', b.address, '--dry-run', '--engine'];
  expectOutput(await trib([...move, 'migrate']), 0, 'protects 2 keys from eviction');
  expectOutput(await trib([...move, 'atomic']), 0, /^(?!.*from eviction)/s);
  await textAt(a.proxy.port, 'SET', '{06S}', 'in slot 0');
  for (const { proxy } of [a, b]) await textAt(proxy.port, 'CONFIG', 'SET', 'save', '3600 1');
  expectOutput(await trib([...move, 'auto']), 0, /from eviction.*--no-durable keeps it/);
  await textAt(a.proxy.port, 'DEL', '{06S}');
  await using other = await startCluster(1, { engine: 'bundled' });
  expectOutput(
    await trib(['verify', other.seed, '--from', a.address]),
    0,
    /Not compared: .* 2 keys on the source/,
  );
  expectOutput(await trib(['sync', other.seed, '--from', a.address, '--dry-run']), 0, 'protects 2 keys');
});

it('MIGRATE needs --allow-eviction if the target could evict protected keys', async () => {
  const { a, b } = await start();
  await textAt(b.proxy.port, 'CONFIG', 'SET', 'maxmemory', '1gb', 'maxmemory-policy', 'allkeys-lru');
  const move = ['reshard', a.address, '--range', '0', '--to', b.address, '--dry-run', '--engine', 'migrate'];
  expectOutput(await trib(move), 0, /^(?!.*from eviction)/s);
  a.proxy.blessedKeys = 2;
  expectFailure(await trib(move), 5, /protects 2 keys.*--allow-eviction/s);
  expectOutput(await trib([...move, '--allow-eviction']), 0, 'protects 2 keys');
});

it('keys and locate show a type that trib does not know', async () => {
  const { a } = await start();
  await textAt(a.proxy.port, 'SET', 'new:type{b}', 'value');
  expectOutput(await trib(['keys', a.address, '--biggest', '1']), 0, 'novelty');
  expectOutput(await trib(['locate', a.address, 'new:type{b}']), 0, 'novelty');
  for (const type of ['bitmap', 'pathhash'])
    expect((await trib(['keys', a.address, '--type', type])).stderr).not.toContain('--type takes');
});

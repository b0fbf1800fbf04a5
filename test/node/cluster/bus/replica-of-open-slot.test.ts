import { afterAll, beforeAll, expect, it } from 'vitest';
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

const [SOURCE, TARGET, REPLICA] = [0, 1, 2];
let cluster: MixedCluster;

beforeAll(async () => {
  cluster = await MixedCluster.start(['bundled', 'bundled', 'bundled']);
  await cluster.shareSlots(SOURCE, TARGET);
  for (const other of [TARGET, REPLICA]) await cluster.member(other).meet(cluster.member(SOURCE));
  await cluster.untilJoined();
  const id = await cluster.member(SOURCE).id();
  await until(
    async () => String(await cluster.member(REPLICA).call('CLUSTER', 'REPLICATE', id)) === 'OK',
    'the replica to accept its master',
  );
  await cluster.untilAgreed();
});
afterAll(() => cluster?.stop());

it('a replica redirects reads of keys that may have moved to the target of a migration', async () => {
  const source = cluster.member(SOURCE);
  const target = cluster.member(TARGET);
  const replica = cluster.member(REPLICA);
  // The first master has the lower half of the slots.
  const key = ['a', 'b', 'c', 'd', 'e'].find((name) => keySlot(`{${name}}`) < 8192) as string;
  const slot = keySlot(`{${key}}`);
  await source.text('SET', `{${key}}here`, 'x');
  await source.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', await target.id());
  await until(
    async () => (await replica.text('CLUSTER', 'NODES')).includes(`[${slot}->-`),
    'the open slot on the replica',
  );
  expect(await replica.text('READONLY')).toBe('OK');
  expect(await replica.text('GET', `{${key}}here`)).toBe('x');
  expect(String(await replica.call('GET', `{${key}}moved`))).toContain(
    `ASK ${slot} 127.0.0.1:${target.port}`,
  );
  expect(String(await replica.call('MGET', `{${key}}here`, `{${key}}moved`))).toContain('TRYAGAIN');
});

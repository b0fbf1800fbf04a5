import { expect, it } from 'vitest';
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';

it('a replica redirects reads of keys that may have moved to the target of a migration', async () => {
  await using cluster = await MixedCluster.start(['bundled', 'bundled', 'bundled']);
  const [source, target, replica] = cluster.pick(0, 1, 2);
  await cluster.join(0, 1);
  await replica.replicate(source);
  await cluster.untilAgreed();
  // The first master has the lower half of the slots.
  const key = ['a', 'b', 'c', 'd', 'e'].find((name) => keySlot(`{${name}}`) < 8192) as string;
  const slot = keySlot(`{${key}}`);
  await source.text('SET', `{${key}}here`, 'x');
  await source.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', await target.id());
  await replica.untilLists(`[${slot}->-`);
  expect(await replica.text('READONLY')).toBe('OK');
  expect(await replica.text('GET', `{${key}}here`)).toBe('x');
  expect(String(await replica.call('GET', `{${key}}moved`))).toContain(
    `ASK ${slot} 127.0.0.1:${target.port}`,
  );
  expect(String(await replica.call('MGET', `{${key}}here`, `{${key}}moved`))).toContain('TRYAGAIN');
});
